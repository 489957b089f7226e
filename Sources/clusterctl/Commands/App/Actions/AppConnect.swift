import APIClient
import Compose
import Platform

/// Connects a stack to a provider.
enum AppConnect: Command {
    static let positionals: [Syntax.Positional] = [
        .init("PROVIDER", "The stack with the database"), .init("STACK", "The stack that uses it"),
    ]
    static let syntax = Syntax(
        path: ["app", "connect"], summary: "Connect a stack to a database in another stack, with the URL as a secret",
        positionals: positionals,
        options: ClientStack.options + [.flag("yes", short: "y", "Replace variables of the same name without asking")],
        notes: [
            "The services join the provider's network. The connection persists across deployments and pushes, and may be made before the first deployment.",
            "The command can be repeated. It keeps an existing database.",
        ], examples: [.init("clusterctl app connect postgres shop", "Give the stack shop a DATABASE_URL")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let client = try await ClientStack(arguments.positionals[1], session)
        let provider = try await Provider(arguments.positionals[0], with: .connect, session)
        let wanted = try await client.connection(to: provider.stack, arguments)
        guard wanted.provider == provider.stack else {
            throw Failure(
                "\(client.name) has \(wanted.variable ?? "") from \(wanted.provider)",
                hint:
                    "Run 'clusterctl app switch \(wanted.provider) \(provider.stack) \(client.name)', or use --variable for a second connection."
            )
        }
        let connection = try await provider.connect(wanted)
        try await client.confirmVariables(of: connection, arguments)
        try await client.add(connection, arguments)
        session.console.line(
            "\(client.name) is connected to \(provider.stack), with \(connection.variables.joined(separator: ", "))")
        let parts = connection.parts.keys.sorted().map { "${\($0)}" }
        if !parts.isEmpty { session.console.line("Its Compose files can also read \(parts.joined(separator: ", "))") }
    }
}
