import APIClient
import HTTP
import Model

/// Shows the settings of the proxy.
enum ProxyInspect: Command {
    static let syntax = Syntax(
        path: ["proxy", "inspect"], summary: "Show the settings of the reverse proxy, and the nodes on which it runs")

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try session.show([try await session.engine.fetch(JSONValue.self, ["cluster", "proxy"])])
    }
}
