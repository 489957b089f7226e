import APIClient
import NetworkPolicy
import Platform

/// Says whether network policies allow a connection.
enum NetworkExplain: Command {
    static let syntax = Syntax(
        path: ["network", "explain"], summary: "Show whether a connection is allowed, and by which rule",
        positionals: [
            .init("FROM", "A service, container=NAME, proxy, or an address"),
            .init("TO:PORT", "A service, container=NAME or an address, with the port: shop_db:5432, 192.0.2.1:53/udp"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query = [("from", arguments.positionals[0]), ("to", arguments.positionals[1])]
        let answer = try await session.engine.fetch(
            Fetched<PolicyExplanation>.self, ["cluster", "network", "explain"], query: query)
        guard case .table = session.format else { return try session.show([answer.raw]) }
        session.console.line(answer.value.isAllowed ? "allowed" : "denied")
        for reason in answer.value.reasons { session.console.line("  " + Terminal.harmless(reason)) }
    }
}
