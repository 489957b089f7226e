import APIClient
import HTTP

/// Commands that make one call for each container, and print its name as docker does.
enum ContainerCall {
    static let containers = Syntax.Positional("CONTAINER", "Container name or ID, or a task such as web.1", .many)

    static func run(
        _ verb: String, _ arguments: Arguments, in session: Session, query: [(String, String?)] = []
    ) async throws {
        try await session.forEach(arguments.positionals) { name in
            try await session.engine.call(.post, ["containers", name, verb], query: query)
            session.console.line(name)
        }
    }

    /// How long containers may take to stop.
    static func grace(_ arguments: Arguments) throws(UsageError) -> [(String, String?)] {
        try arguments.integer("time", in: -1...(.max)).map { [("t", "\($0)")] } ?? []
    }

    static let time = Syntax.Option.value(
        "time", short: "t", "SECONDS", "Time between the stop signal and SIGKILL, -1 for no limit (default 10)")
}
