import APIClient
import HTTP
import Platform
import Stacks

/// Builds and deploys the commit of a stack once more.
enum StackRebuild: Command {
    static let syntax = Syntax(
        path: ["stack", "rebuild"], summary: "Build and deploy the commit of a pushed stack again",
        positionals: [StackFileArguments.optionalName], options: GitDeploy.freshOptions + [Hazards.option])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        try await run(
            arguments.positionals[0],
            query: arguments.query(flags: syntax.options.map(\.name)), session)
    }

    /// Has the manager deploy the commit, and prints its output.
    ///
    /// - Parameter undo: what the manager does with the variables after a failure.
    static func run(_ stack: String, query: [(String, String?)], undo: VariableUndo? = nil, _ session: Session)
        async throws
    {
        let response = try await session.engine.open(
            .post, ["git", stack, "rebuild"], query: query, body: HTTPBody(try undo.map { try JSON.encode($0) } ?? []))
        var lines = LineSplitter()
        for try await piece in response.body {
            let text = lines.feed(piece).map { String(decoding: $0, as: UTF8.self) + "\n" }.joined()
            if !text.isEmpty { session.console.write(Terminal.harmlessLines(text)) }
        }
        guard lines.rest.elementsEqual(GitHost.successMark.utf8) else {
            throw Failure(
                "\(stack) was not deployed", hint: "Run 'clusterctl stack releases \(stack)' to see which release runs."
            )
        }
    }
}

extension Arguments {
    /// The query that passes those of these flags on that are given.
    func query(flags: [String]) -> [(String, String?)] { flags.filter(flag).map { ($0, "1") } }
}
