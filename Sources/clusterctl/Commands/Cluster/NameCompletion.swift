import APIClient
import Compose
import HTTP
import Model
import Platform

/// Prints the names that fit at the end of an unfinished command line, one a line. The completion scripts run it. Where no name of an
/// object is wanted it fails, and they offer files.
enum NameCompletion: Command {
    static let word = "__complete"
    static let syntax = Syntax(path: [word], summary: "Print names for a completion script", trailing: "WORD...")

    private enum Limits {
        /// Longest wait for an answer after a key press.
        static let answer: Duration = .seconds(2)
        static let names = 1000
    }

    /// The arguments of this command for a line, whose last word is the one to complete: it asks the daemon that the line names.
    static func arguments(for line: [String]) -> [String] {
        CompletionTarget.connectionOptions(in: line) + ["--"] + line
    }

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard let typed = arguments.trailing.last, let target = CompletionTarget(arguments.trailing) else {
            throw ProgramExit(status: Failure.Exit.failed)
        }
        let names = await withTaskGroup(of: [String].self) { group in
            // Without an answer there is nothing to complete, and an error would be printed into the user's line.
            group.addTask { (try? await Self.names(target.kind, typed, session)) ?? [] }
            group.addTask {
                try? await Task.sleep(for: Limits.answer)
                return []
            }
            defer { group.cancelAll() }
            return await group.next() ?? []
        }
        for name in names.filter({ $0.hasPrefix(bytes: typed) && isPlain($0) }).sorted().prefix(Limits.names) {
            session.console.line(name + target.ending)
        }
    }

    /// Shells insert names as they are: one with a space or a `;` would be several words, or another command.
    static func isPlain(_ name: String) -> Bool {
        name.utf8.allSatisfy { $0.isAlphanumeric || "-_./:@+,%".utf8.contains($0) }
            && name.utf8.first != UInt8(ascii: "-")
    }

    private static func names(_ kind: CompletionTarget.Kind, _ typed: String, _ session: Session) async throws
        -> [String]
    {
        func list(_ path: String, _ query: [(String, String?)] = []) async throws -> [JSONValue] {
            try await session.engine.fetch([JSONValue].self, [path], query: query)
        }
        switch kind {
        case .service, .secret, .config:
            return try await list(kind.rawValue + "s").compactMap { $0["Spec"]?["Name"]?.text }
        case .stack:
            return Set(try await list("services").compactMap { $0["Spec"]?["Labels"]?[Stack.nameLabel]?.text }).sorted()
        case .node: return Array(try await session.engine.nodeNames().values) + ["self"]
        case .network: return try await list("networks").compactMap { $0["Name"]?.text }
        case .image: return try await list("images/json").flatMap { $0["RepoTags"]?.array ?? [] }.compactMap(\.text)
        case .volume:
            let answer = try await session.engine.fetch(JSONValue.self, ["volumes"])
            return (answer["Volumes"]?.array ?? []).compactMap { $0["Name"]?.text }
        case .container:
            return try await list("containers/json", [("all", "1")]).flatMap { $0["Names"]?.array ?? [] }
                .compactMap { $0.text.map { String($0.after(bytes: "/") ?? $0[...]) } }
        case .task: return try await list("tasks").compactMap { $0["ID"]?.text }
        case .key: return try await session.keyValueStore.keys(typed, [("separator", "/")])
        case .catalogService:
            let answer = try await DiscoveryQuery.services.answer(from: session.engine)
            return Array(try HTTPJSON.decode([String: JSONValue].self, from: answer.body).keys)
        case .catalogNode:
            let answer = try await DiscoveryQuery.nodes.answer(from: session.engine)
            return try HTTPJSON.decode([JSONValue].self, from: answer.body).compactMap { $0["Node"]?.text }
        case .context: return try Contexts.load(session.environment).contexts.keys + [Contexts.local]
        }
    }
}
