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
            .flag("force", "Import even if a service of STACK would still have the address of the source"),
            .flag("plan", "Only check the source, and estimate how long STACK will be stopped"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ],
        notes: [
            "It stops the services of STACK, copies and compares the data, connects STACK, and starts it again. The source keeps its data.",
            "If the copy or the start fails, STACK returns to its source, unless it has already written to PROVIDER.",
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
        guard arguments.value("from")?.contains(where: ":@=".contains) != true else {
            throw arguments.usage(
                "--from takes a name, not a URL. Put the URL in a file for --from-file, which keeps its password out of the shell's history"
            )
        }
        let client = try await ClientStack(arguments.positionals[1], session)
        let provider = try await Provider(arguments.positionals[0], with: .importData, session)
        guard arguments.value("from") != provider.stack else { throw arguments.usage("--from names PROVIDER itself") }
        let services = try await session.engine.services(inStack: client.name).filter { !$0.spec.isOneTimeCommand }
        guard try await !session.engine.releases(of: client.name).isEmpty || services.isEmpty else {
            throw try await StackReleases.lack(of: client.name, session)
        }
        var current = try await client.connection(to: provider.stack, arguments)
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
        if let key = source.service?.spec.nameInStack {
            current.excluded = Set((current.excluded ?? []) + [key]).sorted()
        }
        if !arguments.flag("force"), !services.isEmpty {
            try await ImportCheck(source: source, connection: current, session: session)
                .beforeCopy(to: provider, among: client.connections)
        }
        var request = provider.request(for: current)
        request["Source"] = .object(source.description)
        request["Replace"] = .bool(arguments.flag("replace"))
        request["Step"] = .string("check")
        let output = try await provider.runInNewTask(.importData, request, joining: source.networks)
        guard let estimate = try? JSON.decode(Estimate.self, from: output) else {
            throw Failure("\(Provider.Action.importData.label) of \(provider.stack) printed no estimate")
        }
        session.console.line(
            "Writes will stop for about \(estimate.seconds) s, and for the time that \(client.name) needs to start")
        guard !arguments.flag("plan") else { return }
        try await arguments.confirm("Stop \(client.name) and move its data to \(provider.stack)?", in: session)
        let connection = try await provider.connect(current)
        try await client.confirmVariables(of: connection, arguments)
        let writers = services.filter { $0.id != source.service?.id && !$0.spec.isStopped }
        try await ImportMove(
            client: client, provider: provider, source: source, connection: connection, request: request,
            writers: writers, session: session
        ).run(arguments)
        if !arguments.flag("force"), !services.isEmpty {
            try await ImportCheck(source: source, connection: connection, session: session).afterRelease()
        }
        session.console.line("\(client.name) uses \(provider.stack) now. The source keeps its data until you remove it")
    }
}
