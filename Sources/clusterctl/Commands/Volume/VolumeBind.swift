import APIClient
import HTTP
import Model

/// Chooses the node whose volumes a task uses.
enum VolumeBind: Command {
    static let syntax = Syntax(
        path: ["volume", "bind"], summary: "Choose which node's copy of its volumes a task uses",
        positionals: [
            .init("TASK", "Task such as db.1, or a service with one replica"),
            .init("NODE", "Node name, ID or ID prefix"),
        ],
        options: [.flag("empty", "Create the volumes that the node does not have, without data")],
        notes: [
            "No data is copied or deleted. A task that runs on another node stops there.",
            "Services of a stack that share the volumes move with it.",
            "'clusterctl volume ls --cluster' shows the copies.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let task = arguments.positionals[0]
        let volumes = try await session.engine.fetch(
            [VolumeSummary].self, ["cluster", "volumes", "bind"], method: .post,
            json: VolumeChoice(task: task, node: arguments.positionals[1], allowsEmpty: arguments.flag("empty")))
        for volume in volumes {
            session.console.line("\(volume.slots.joined(separator: ", ")) will use \(volume.text)")
        }
    }
}

extension VolumeSummary {
    /// `the volume db on host2 (1.2GB)`
    var text: String { "the volume \(name) on \(node)" + (size.map { " (\(ByteSize.decimal($0)))" } ?? "") }
}
