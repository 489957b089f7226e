import APIClient
import Compose
import Platform
import Stacks

/// Removes the connections of a stack to a provider.
enum AppDisconnect: Command {
    static let syntax = Syntax(
        path: ["app", "disconnect"], summary: "Disconnect a stack from a database, and keep its data",
        positionals: AppConnect.positionals,
        options: [
            .value("variable", "NAME", "Only the connection with this variable (default all)"),
            .flag("keep-login", "Leave the database's user enabled, for other stacks that share it"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ], notes: ["The services lose the variables and the network. 'clusterctl app connect' restores them."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals[0]
        let client = try await ClientStack(arguments.positionals[1], session)
        let variable = arguments.value("variable")
        let connections = client.connections.filter { $0.provider == stack && variable ?? $0.variable == $0.variable }
        guard !connections.isEmpty else { throw Failure("\(client.name) is not connected to \(stack)") }
        try await arguments.confirm("Disconnect \(client.name) from \(stack)?", in: session)
        let logins = arguments.flag("keep-login") ? [] : connections.filter { $0.variable != nil }
        // The provider may have been removed.
        var provider: Provider?
        if !logins.isEmpty, try await !session.engine.services(inStack: stack).isEmpty {
            provider = try await Provider(stack, with: .disconnect, session)
        }
        for connection in logins { try await provider?.disconnect(connection) }
        do { try await client.remove(connections, arguments) } catch {
            // A stack that keeps its connection needs its login.
            let kept = try await ClientStack(client.name, session).connections
            for connection in logins where kept.contains(connection) { _ = try await provider?.connect(connection) }
            throw error
        }
        session.console.line("\(client.name) is disconnected from \(stack). Its data stays")
    }
}
