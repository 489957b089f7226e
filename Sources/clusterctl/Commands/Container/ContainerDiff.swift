import APIClient
import HTTP

/// Lists files that a container has changed.
enum ContainerDiff: Command {
    static let syntax = Syntax(
        path: ["container", "diff"], summary: "List the files that a container added (A), changed (C) or deleted (D)",
        positionals: [.init("CONTAINER", "Container name or ID, or a task such as web.1")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let changes = try await session.engine.fetch(
            JSONValue.self, ["containers", arguments.positionals[0], "changes"])
        let letters = ["C", "A", "D"]
        for change in changes.array ?? [] {
            let kind = Int(clamping: change["Kind"]?.integer ?? 0)
            session.console.line(
                "\(letters.indices.contains(kind) ? letters[kind] : "?") \(change["Path"]?.text ?? "")")
        }
    }
}
