import APIClient
import HTTP

/// Shows details of volumes.
enum VolumeInspect: Command {
    static let syntax = Syntax(
        path: ["volume", "inspect"], summary: "Show details of volumes on this node as JSON",
        positionals: [.init("VOLUME", "Volume name", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var volumes: [JSONValue] = []
        for name in arguments.positionals {
            volumes.append(try await session.engine.fetch(JSONValue.self, ["volumes", name]))
        }
        try session.show(volumes)
    }
}
