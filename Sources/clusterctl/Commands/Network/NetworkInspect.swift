import APIClient
import HTTP
import Model

/// Shows details of networks.
enum NetworkInspect: Command {
    static let syntax = Syntax(
        path: ["network", "inspect"], summary: "Show details of networks as JSON",
        positionals: [.init("NETWORK", "Network name, ID or ID prefix", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var networks: [JSONValue] = []
        for name in arguments.positionals {
            networks.append(try await session.engine.fetch(JSONValue.self, ["networks", name]))
        }
        try session.show(networks)
    }
}
