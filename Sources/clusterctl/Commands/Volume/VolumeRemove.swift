import APIClient
import HTTP
import Model

/// Removes volumes.
enum VolumeRemove: Command {
    static let syntax = Syntax(
        path: ["volume", "rm"], summary: "Remove volumes that no container uses",
        positionals: [
            .init(
                "VOLUME", "Volume name, or the path of a directory, whose files are kept unless it was set aside", .many
            )
        ],
        options: [
            .flag(
                "force", short: "f",
                "Ignore volumes that do not exist. Forget a CSI volume whose removal has failed, and leave its data"),
            .value("node", "NODE", "Remove them on another node of the cluster"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let isForced = arguments.flag("force")
        let query: [(String, String?)] = isForced ? [("force", "1")] : []
        try await session.forEach(arguments.positionals) { name in
            // Only the managers know folders.
            let isLocal = arguments.value("node") == nil && !NodeVolume.isFolder(name)
            // With force, the node reports success for a volume that it does not have.
            if isForced, isLocal, await isAbsent(name, session), let advice = await otherPlace(of: name, session) {
                return session.console.warn(advice)
            }
            do {
                let path = isLocal ? ["volumes", name] : ["cluster", "volumes", name]
                try await session.engine.call(.delete, path, query: query + arguments.nodeQuery)
            } catch let error as EngineError where error.isNotFound {
                if !isForced, isLocal, let advice = await otherPlace(of: name, session) { throw Failure(advice) }
                if !isForced { throw error }
            }
            session.console.line(name)
        }
    }

    private static func isAbsent(_ name: String, _ session: Session) async -> Bool {
        do { _ = try await session.engine.fetch(JSONValue.self, ["volumes", name]) } catch {
            return (error as? EngineError)?.isNotFound ?? false
        }
        return false
    }

    /// Says which other nodes have the volume; nil if none has, or if this node is no manager.
    static func otherPlace(of name: String, _ session: Session, advice: String? = nil) async -> String? {
        guard let all = try? await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"]) else {
            return nil
        }
        // The managers may still list a volume that this node has just removed.
        let own = try? await session.engine.fetch(SystemInfo.self, ["info"]).swarm.nodeID
        let nodes = all.filter { $0.name == name && !$0.nodeID.isEmpty && $0.nodeID != own }.map(\.node).sorted()
        guard let first = nodes.first else { return nil }
        return "the volume \(name) is not on this node, but on \(nodes.joined(separator: ", ")). "
            + (advice ?? "Remove it with 'clusterctl volume rm --node \(nodes.count == 1 ? first : "NODE") \(name)'")
    }
}
