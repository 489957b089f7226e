import APIClient
import HTTP

/// Discards the history of keys.
enum KeyValueCompact: Command {
    static let syntax = Syntax(
        path: ["kv", "compact"], summary: "Discard the history of keys up to a revision. Current values stay",
        positionals: [.init("REVISION", "Last revision to discard")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let text = arguments.positionals[0]
        guard let revision = UInt64(text), revision > 0 else {
            throw arguments.usage("REVISION must be a whole number 1 or more, not '\(text)'")
        }
        _ = try await session.engine.open(
            .put, ["operator", "kv", "compact"], query: [("revision", text)], api: KeyValueStore.api)
        session.console.line(text)
    }
}
