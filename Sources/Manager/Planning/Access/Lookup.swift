import DockerAPI
package import Model
import Store

extension Snapshot {
    /// The object of this id, of this name, or the only one whose id begins so; in this order, as Docker looks.
    ///
    /// - Parameter isShown: the others are as if they were not there.
    /// - Throws: `Refusal` where there is none, or where there are several.
    package func find<Object: ClusterObject>(
        _ type: Object.Type, _ reference: String, kind: String, isShown: (Object) -> Bool = { _ in true }
    ) throws -> Object {
        if let object = get(type, reference), isShown(object) { return object }
        let named = named(type, reference).filter(isShown)
        if named.count == 1 { return named[0] }
        let candidates =
            named.isEmpty && !reference.isEmpty
            ? withIDPrefix(type, reference, limit: .max).filter(isShown) : named
        switch candidates.count {
        case 1: return candidates[0]
        case 0: throw Refusal(.notFound, "\(kind) \(reference) not found", reason: ErrorReason(missing: kind))
        default:
            throw Refusal(
                .invalid,
                "\(kind) \(reference) is ambiguous (\(candidates.count) matches found). Use more characters of its ID")
        }
    }

    /// A node by ID, by name or by the beginning of its ID.
    ///
    /// - Parameter prefersLive: whether a name of several nodes means the only one that is not down, as after `leave` and `join`.
    package func findNode(_ reference: String, prefersLive: Bool = true, isShown: (Node) -> Bool = { _ in true }) throws
        -> Node
    {
        if let node = get(Node.self, reference), isShown(node) { return node }
        // The name that a user gave one node may be the host name of another.
        let hosts = all(Node.self).filter {
            ($0.description.hostname == reference || $0.spec.name == reference) && isShown($0)
        }
        guard hosts.count > 1 else {
            return try hosts.first ?? find(Node.self, reference, kind: "node", isShown: isShown)
        }
        let live = hosts.filter { $0.status.state != .down }
        if prefersLive, live.count == 1 { return live[0] }
        let choices = hosts.prefix(5).map { "\($0.id) (\($0.status.state.rawValue))" }.joined(separator: ", ")
        throw Refusal(
            .invalid, "node \(reference) is ambiguous (\(hosts.count) matches found). Use its ID instead: \(choices)")
    }
}
