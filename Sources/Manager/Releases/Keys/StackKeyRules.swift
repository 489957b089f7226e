import Access
import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Store

/// Checks the limits that a service sets for its stack's keys, and that it gets no keys of somebody else's service.
enum StackKeyRules {
    /// - Throws: `Refusal` for an invalid label.
    static func check(_ spec: ServiceSpec) throws(Refusal) {
        guard let absolute = spec.excludedKeys.first(where: { $0.hasPrefix(bytes: "/") || KeyOwner(key: $0) != nil })
        else { return }
        throw Refusal(
            .invalid,
            "the label \(Label.excludeKeys) takes prefixes below that of the stack, such as 'locks/', not '\(absolute.prefix(80))'"
        )
    }

    /// - Throws: `Refusal` if the caller lacks a permission.
    static func check(_ spec: ServiceSpec, after former: ServiceSpec?, in view: AccessView) throws {
        let isSameOwner = spec.keyOwner == former?.keyOwner
        let old = DiscoveryLimits(labels: isSameOwner ? former?.labels : nil)
        let new = DiscoveryLimits(labels: spec.labels)
        for kind in DiscoveryLimits.Kind.allCases where new[kind] > max(old[kind], kind.standard) {
            try view.check(.admin, .service, with: spec.labels, for: "a \(kind.label) above \(kind.standard)")
        }
        if !isSameOwner, let owner = spec.keyOwner { try checkExistingKeys(of: owner, in: view) }
    }

    /// Refuses to take a free name that has keys already, unless the caller may write them. A stack's record or services protect its keys.
    static func checkExistingKeys(of owner: KeyOwner, in view: AccessView) throws {
        guard view.policy?.allows(.write, .key, key: owner.prefix, isSingle: false) == false,
            view.snapshot.keyCount(of: owner) > 0
        else { return }
        if case .stack(let name) = owner {
            let isTaken =
                view.snapshot.get(StackSettings.self, name) != nil || !view.snapshot.services(of: name).isEmpty
            if isTaken || !view.stackKeyRules(for: owner.prefix).isEmpty { return }
        }
        throw Refusal(
            .forbidden,
            "Permission denied: the \(owner) has keys already, which the caller may not write. Choose another name, or ask an "
                + "administrator to run 'clusterctl kv rm --recurse \(owner.prefix)'")
    }
}
