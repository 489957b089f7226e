import APIClient
import HTTP

/// Ends silences.
enum AlertUnsilence: Command {
    static let syntax = Syntax(
        path: ["alert", "unsilence"], summary: "Remove silences before they expire",
        positionals: [.init("MATCH", "The silence, as 'clusterctl alert silence' lists it", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { match in
            try await session.engine.call(.delete, ["cluster", "alerts", "silences"], query: [("match", match)])
            session.console.line(match)
        }
    }
}
