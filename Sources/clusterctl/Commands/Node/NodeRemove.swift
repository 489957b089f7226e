import APIClient
import HTTP
import Model

/// Removes nodes from the cluster.
enum NodeRemove: Command {
    static let syntax = Syntax(
        path: ["node", "rm"], summary: "Remove nodes that are down from the cluster",
        positionals: [.init("NODE", "Node name, ID or ID prefix", .many)],
        options: [
            .flag(
                "force", short: "f", "Remove a node even if it is up or a manager, and give up the data in its volumes")
        ],
        notes: ["Without --force, tasks whose volumes are on the node keep waiting until its host joins again."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let isForced = arguments.flag("force")
        try await session.forEach(arguments.positionals) { name in
            let volumes = await boundVolumes(on: name, session)
            try await session.engine.call(.delete, ["nodes", name], query: isForced ? [("force", "1")] : [])
            session.console.line(name)
            for volume in volumes { session.console.warn(warning(volume, isForced: isForced)) }
        }
    }

    /// None if the managers are of an earlier version, or the caller may not list volumes.
    private static func boundVolumes(on name: String, _ session: Session) async -> [VolumeSummary] {
        guard let node = try? await NodeInspect.load(name, session).value else { return [] }
        let volumes = try? await session.engine.fetch(
            [VolumeSummary].self, ["cluster", "volumes"], query: [("node", node.id)])
        return (volumes ?? []).filter { !$0.slots.isEmpty }
    }

    static func warning(_ volume: VolumeSummary, isForced: Bool) -> String {
        let tasks = volume.slots.joined(separator: ", ")
        return isForced
            ? "\(tasks) gave up \(volume.text)"
            : "\(volume.text) stays bound to \(tasks), in case the host joins again. 'clusterctl volume release' gives the data up"
    }
}
