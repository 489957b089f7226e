import APIClient
import Compose
import Platform

/// Connects a stack to a provider.
enum AppConnect: Command {
    static let positionals: [Syntax.Positional] = [
        .init("PROVIDER", "The stack with the database"), .init("STACK", "The stack that uses it"),
    ]
    static let syntax = Syntax(
        path: ["app", "connect"], summary: "Give a stack a database of another stack, and its address as a secret",
        positionals: positionals,
        options: ClientStack.options + [.flag("yes", short: "y", "Replace variables of the same name without asking")],
        notes: [
            "The services join the provider's network. The connection stays through deployments and pushes, and may precede the first one.",
            "The command can be repeated. It keeps a database that exists.",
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
    }
}
