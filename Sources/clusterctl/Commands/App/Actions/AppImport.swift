import APIClient
import Compose
import Model
import Platform
import Stacks

/// Copies a stack's data into a provider, and connects the stack to it.
enum AppImport: Command {
    static let syntax = Syntax(
        path: ["app", "import"],
        summary: "Move the database of a stack into another stack, which may run a newer version",
        positionals: AppConnect.positionals,
        options: [
            .value("from", "NAME", "A service of STACK, or the provider that STACK is connected to"),
            .value("from-file", "FILE", "A file with the URL of the source database, or - for standard input"),
        ] + ClientStack.options + [
            .flag("replace", "Delete the existing data of the database in PROVIDER"),
            .flag("plan", "Only check the source, and estimate how long STACK will be stopped"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ],
        notes: [
            "It stops the services of STACK, copies and compares the data, connects STACK, and starts it again. The source keeps its data.",
            "If the copy fails, STACK starts again with its source.",
        ],
        examples: [
            .init("clusterctl app import postgres shop --from db", "Move the data of the service shop_db"),
            .init("clusterctl app import pg18 shop --from pg17", "Upgrade to another major version"),
        ])

    private struct Estimate: Decodable {
        let seconds: UInt32

        enum CodingKeys: String, CodingKey { case seconds = "Seconds" }
    }

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.flag("from") != arguments.flag("from-file") else {
            throw arguments.usage("give one of --from and --from-file")
        }
        let client = try await ClientStack(arguments.positionals[1], session)
        let provider = try await Provider(arguments.positionals[0], with: .importData, session)
        guard arguments.value("from") != provider.stack else { throw arguments.usage("--from names PROVIDER itself") }
        let services = try await session.engine.services(inStack: client.name).filter { !$0.spec.isOneTimeCommand }
        guard try await !session.engine.releases(of: client.name).isEmpty || services.isEmpty else {
            throw try await StackReleases.lack(of: client.name, session)
        }
        let current = try await client.connection(to: provider.stack, arguments)
        // The stack may have written there, for example after an import whose client was interrupted.
        guard
            !arguments.flag("replace")
                || !client.connections.contains(where: {
                    $0.provider == provider.stack && $0.name == current.name
                })
        else {
            throw Failure(
                "\(client.name) uses the database \(current.name) of \(provider.stack), which --replace would delete",
                hint: "If you want that, run 'clusterctl app disconnect \(provider.stack) \(client.name)' first.")
        }
        let source = try await ImportSource(arguments, of: current, session)
        var request = provider.request(for: current)
        request["Source"] = .object(source.description)
        request["Replace"] = .bool(arguments.flag("replace"))
        request["Step"] = .string("check")
        let output = try await provider.runInNewTask(.importData, request, joining: source.networks)
        guard let estimate = try? JSON.decode(Estimate.self, from: output) else {
            throw Failure("\(Provider.Action.importData.rawValue) of \(provider.stack) printed no estimate")
        }
        session.console.line(
            "Writes will stop for about \(estimate.seconds) s, and for the time that \(client.name) needs to start")
        guard !arguments.flag("plan") else { return }
        try await arguments.confirm("Stop \(client.name) and move its data to \(provider.stack)?", in: session)
        let connection = try await provider.connect(current)
        try await client.confirmVariables(of: connection, arguments)
        request["Step"] = .string("copy")
        request["Variables"] = .object(connection.values.mapValues(JSONValue.string))
        let writers = services.filter { $0.id != source.service?.id && !$0.spec.isStopped }
        do {
            try await run(StackStop.self, on: writers, of: client.name, session)
            _ = try await provider.runInNewTask(.importData, request, joining: source.networks)
        } catch {
            try? await run(StackStart.self, on: writers, of: client.name, session)
            throw error
        }
        try await finish(connection, source, arguments, session)
    }

    private static func finish(
        _ connection: StackConnection, _ source: ImportSource, _ arguments: Arguments, _ session: Session
    ) async throws {
        let stack = connection.client
        do {
            // A release starts a stack that is stopped as a whole, in the order of its dependencies.
            try await run(StackStop.self, on: [source.service].compactMap(\.self), of: stack, session)
            try await ClientStack(stack, session).add(connection, arguments)
        } catch {
            session.console.warn(
                "The data is copied, but \(stack) does not use it yet. Correct the cause, run 'clusterctl stack start \(stack)', "
                    + "and repeat this command with --replace")
            throw error
        }
        session.console.line("\(stack) uses \(connection.provider) now. The source keeps its data until you remove it")
    }

    /// Runs `stack stop` or `stack start`, unless there are no services.
    private static func run(_ command: any Command.Type, on services: [Service], of stack: String, _ session: Session)
        async throws
    {
        guard !services.isEmpty else { return }
        var arguments = Arguments(path: command.syntax.path)
        arguments.positionals = [stack] + services.compactMap(\.name)
        try await command.run(arguments, in: session)
    }
}
