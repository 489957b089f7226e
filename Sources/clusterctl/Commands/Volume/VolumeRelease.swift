import APIClient
import HTTP
import Model

/// Gives up the data of tasks.
enum VolumeRelease: Command {
    static let syntax = Syntax(
        path: ["volume", "release"], summary: "Release a task from its volumes, so that it can start on another node",
        positionals: [.init("TASK", "Task such as db.1, or a service with one replica", .many)],
        notes: [
            "The task stops and starts on any available node, with empty volumes unless that node has some of the same names.",
            "Services of a stack that share the volumes release them too.",
            "The volumes are not deleted. 'clusterctl volume bind' brings the task back to them.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { task in
            let volumes = try await session.engine.fetch(
                [VolumeSummary].self, ["cluster", "volumes", "release"], method: .post, json: VolumeChoice(task: task))
            for volume in volumes {
                session.console.line(
                    "\(volume.slots.isEmpty ? task : volume.slots.joined(separator: ", ")) gave up \(volume.text)")
            }
        }
    }
}
