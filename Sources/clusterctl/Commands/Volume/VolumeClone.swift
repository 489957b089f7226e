import APIClient
import HTTP
import Model

/// Creates a volume from a snapshot of another one.
enum VolumeClone: Command {
    static let syntax = Syntax(
        path: ["volume", "clone"], summary: "Create a volume from a snapshot, on the same node",
        positionals: [.init("VOLUME", "A volume of the driver martlet"), .init("NAME", "The name of the new volume")],
        options: [
            OperationWait.nodeOption, .value("snapshot", "SNAPSHOT", "Snapshot name or ID (default the current state)"),
        ],
        notes: ["The clone uses disk space only for changed data. It has no standby copies."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let request = SnapshotRequest(name: arguments.positionals[1], snapshot: arguments.value("snapshot"))
        try await session.engine.call(
            .post, ["cluster", "volumes", arguments.positionals[0], "clone"], query: arguments.nodeQuery, json: request)
        session.console.line(arguments.positionals[1])
    }
}
