import APIClient
import Compose
import Model
import Platform
import Stacks

/// Moves the clients of one provider to another, such as its restored copy.
enum AppSwitch: Command {
    static let syntax = Syntax(
        path: ["app", "switch"], summary: "Switch connected stacks to another database, such as a restored one",
        positionals: [
            .init("FROM", "The stack with the current database"), .init("TO", "The stack with the new database"),
            .init("STACK", "The stacks to switch (default all deployed ones that are connected)", .any),
        ],
        options: [
            .flag("yes", short: "y", "Do not ask for confirmation"),
            .flag("force", "Switch although FROM may still run on a node that is down"),
        ],
        notes: [
            "FROM locks the stacks out before any of them gets the new address, so they never write to both. No data is copied.",
            "If the command is interrupted, repeat it. To switch back, swap FROM and TO.",
        ], examples: [.init("clusterctl app switch postgres restored", "Switch all applications")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (source, named) = (arguments.positionals[0], Array(arguments.positionals.dropFirst(2)))
        let target = try await Provider(arguments.positionals[1], with: .connect, session)
        guard source != target.stack else { throw arguments.usage("FROM and TO must differ") }
        let stacks = Set(named.isEmpty ? try await clients(of: source, session) : named).sorted()
        guard !stacks.isEmpty else { return session.console.line("No deployed stack is connected to \(source)") }
        var former: [StackConnection] = []
        for stack in stacks {
            // An interrupted switch may have stored a connection without deploying it.
            let own = try await ClientStack(stack, session).connections.filter {
                $0.variable != nil && [source, target.stack].contains($0.provider)
            }
            guard !own.isEmpty else { throw Failure("\(stack) is not connected to \(source)") }
            former += own
        }
        let list = stacks.joined(separator: ", ")
        var empty: [String] = []
        for connection in former where try await target.lacksData(of: connection) {
            session.console.warn(of: [
                "\(target.stack) has no database \(connection.name), so \(connection.client) would start with an empty one. "
                    + "To leave it with \(source), name only the other stacks"
            ])
            empty.append(connection.client)
        }
        let loss = empty.isEmpty ? "" : ", with an empty database for \(empty.joined(separator: ", "))"
        try await arguments.confirm(
            "Switch \(list) to \(target.stack)\(loss)? Data that only \(source) has is not copied.", in: session)
        var new: [StackConnection] = []
        for connection in former { new.append(try await target.connect(connection)) }
        try await fence(former.filter { $0.provider == source }, at: source, mayStop: named.isEmpty, arguments, session)
        for connection in new {
            do { try await ClientStack(connection.client, session).add(connection, arguments) } catch {
                session.console.warn(
                    "\(source) rejects connections from \(connection.client) now. Repeat this command, or "
                        + "switch back with 'clusterctl app connect \(source) \(connection.client)'")
                throw error
            }
        }
        session.console.line("Switched \(list) to \(target.stack). \(source) keeps its data")
    }

    /// The stacks whose services have a variable from a provider.
    private static func clients(of provider: String, _ session: Session) async throws -> [String] {
        try await session.engine.fetch([Service].self, ["services"]).map(\.spec)
            .filter { $0.connectedVariables.contains { $0.provider == provider } }.compactMap(\.stack)
    }

    /// Makes sure that the previous provider accepts no further write of these clients, not even after their rollback.
    ///
    /// - Parameter mayStop: whether a provider that cannot run the action is stopped, so that it does not return later.
    private static func fence(
        _ connections: [StackConnection], at stack: String, mayStop: Bool, _ arguments: Arguments, _ session: Session
    ) async throws {
        let services = try await session.engine.services(inStack: stack)
        guard !connections.isEmpty, !services.isEmpty else { return }
        let provider = try await Provider(stack, with: .disconnect, session)
        if try await provider.leader() != nil {
            for connection in connections { try await provider.disconnect(connection) }
            return
        }
        guard mayStop || provider.service.spec.isStopped else {
            throw Failure(
                "\(stack) has no running leader, so it cannot lock these stacks out",
                hint: "Run 'clusterctl stack stop \(stack)' first, or wait for its leader.")
        }
        if !arguments.flag("force"), let node = try await provider.unreachableNodes().first {
            throw Failure(
                "\(stack) may still run on \(node), which is down, and accept writes of the tasks there",
                hint: "Wait for the node, or switch it off and repeat the command with --force.")
        }
        var stop = Arguments(path: StackStop.syntax.path)
        stop.positionals = [stack]
        stop.values["detach"] = arguments.values["force"]
        try await StackStop.run(stop, in: session)
    }
}
