import APIClient
import HTTP
import Platform

/// Removing what nothing uses: the question before, the call, and what it freed.
enum Pruning {
    static let options: [Syntax.Option] = [
        .flag("force", short: "f", "Do not ask for confirmation"),
        .repeated(
            "filter", "KEY=VALUE",
            "Remove only objects that match, such as label=team=red, or until=24h (not for volumes)"),
    ]

    /// - Throws: `Failure` where the user does not agree, or cannot be asked.
    static func confirm(_ question: String, _ arguments: Arguments, _ session: Session) async throws {
        guard !arguments.flag("force") else { return }
        guard session.input.isTerminal else {
            throw Failure("nothing was removed", hint: "Use --force to remove without confirmation.")
        }
        guard try await session.agrees(to: question) else { throw Failure("nothing was removed") }
    }

    /// Calls a prune route and returns what was removed, and the bytes that this freed.
    static func run(
        _ path: String, removed member: String, _ arguments: Arguments, _ session: Session,
        filters more: [String: [String]] = [:]
    ) async throws -> (removed: [String], bytes: Int64) {
        var filters = more
        for word in arguments.values("filter") {
            let (name, value) = word.split(at: "=")
            filters[name, default: []].append(value ?? "")
        }
        let text = JSONValue.object(filters.mapValues { .list($0) }).compact
        let answer = try await session.engine.fetch(
            JSONValue.self, [path, "prune"], query: filters.isEmpty ? [] : [("filters", text)], method: .post)
        let removed = (answer[member]?.array ?? []).map { $0.text ?? $0["Deleted"]?.text ?? $0["Untagged"]?.text ?? "" }
        return (removed, answer["SpaceReclaimed"]?.integer ?? 0)
    }

    static func show(_ removed: [String], _ kind: String, to session: Session) {
        guard !removed.isEmpty else { return }
        session.console.line("Deleted \(kind):")
        for name in removed { session.console.line(name) }
        session.console.line("")
    }
}
