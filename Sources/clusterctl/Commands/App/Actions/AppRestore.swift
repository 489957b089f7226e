import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Installs a provider's template again, with variables that make it start from the provider's archive.
enum AppRestore: Command {
    static let syntax = Syntax(
        path: ["app", "restore"], summary: "Restore a database from its archive into a new stack",
        positionals: [.init("STACK", "The stack whose archive is read. It can be running or down")],
        options: [
            .value("as", "STACK", "Name of the new stack"),
            .value(
                "time", "WHEN",
                "Restore up to a time, such as 10m (ago) or 2026-11-23T18:00:05Z (default the end of the archive)"),
            .repeated("set", "NAME=VALUE", "Variable that differs from that of STACK"),
            .flag("force", "Try a time before the reported beginning of the archive, such as one before a gap"),
            .value("timeout", "DURATION", "How long to wait (default 1h)"),
            .flag("yes", short: "y", "Allow the ports and the access to nodes that the template requires"),
        ], notes: ["No application uses the new stack until you run 'clusterctl app switch'."],
        examples: [
            .init(
                "clusterctl app restore postgres --as restored --time 10m", "Restore the data as it was ten minutes ago"
            )
        ])

    /// Begins the names of the variables that describe the source.
    private static let prefix = "RESTORE_"

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = given
        arguments.values["timeout"] = [given.value("timeout") ?? "1h"]
        guard let name = arguments.value("as") else { throw arguments.usage("missing option --as STACK") }
        try StackFileArguments.checkName(name)
        let time = try time(arguments, now: session.now)
        let source = try await Application(installedAs: arguments.positionals[0], session)
        let provider = try await Provider(source.name, with: .restore, session)
        if !arguments.flag("force") { try await checkArchive(of: provider, reaches: time, session) }
        let settings = try await session.engine.settings(of: name)
        var variables = try await variables(of: source, provider, for: name, at: time, session)
        let releases = try await session.engine.releases(of: name)
        if releases.areAttempts(toInstall: source.template) {
            let stored = settings.stack.variables
            guard ["STACK", "TIME"].allSatisfy({ stored[prefix + $0] == variables[prefix + $0] }) else {
                let former = stored[prefix + "TIME"]?.value ?? ""
                throw Failure(
                    "\(name) was started with another source or time" + (former.isEmpty ? "" : " (\(former))"),
                    hint: "Choose another name, or remove it with 'clusterctl stack rm --volumes \(name)'.")
            }
            variables = stored
            // A restore that is still running must not start again.
            if let last = releases.last, last.state == .failed {
                variables[prefix + "ATTEMPT"] = .init("\(last.number + 1)", isSecret: false)
            }
        } else {
            try await checkIsUnused(name, session)
        }
        var application = try Application(source.template, settings, arguments, copying: variables, session)
        application.origin = source.origin
        if source.settings.override?.isEmpty == false {
            session.console.warn(of: ["\(name) does not get the override of \(source.name)"])
        }
        session.console.line("Restoring \(source.name) up to \(time?.description ?? "the end of its archive")")
        session.console.line("'clusterctl stack ps \(name)' shows its state meanwhile")
        try await application.withDefinition { [application, arguments] definition in
            try await arguments.agree(to: application.requests(of: definition.stack), in: session)
            let deployment = try await application.deployment(
                of: definition, reason: StackRelease.appRestoreReason + source.name, arguments, session)
            try await application.run(deployment, session)
        }
        // While the new stack is on the source's network, the source cannot be removed.
        let restored = try await ClientStack(name, session)
        if !restored.connections.isEmpty { try await restored.remove(restored.connections, arguments) }
        session.console.line(
            "\(name) is ready. Run 'clusterctl app switch \(source.name) \(name)' to move the applications to it")
    }

    /// In whole seconds; nil without `--time`.
    private static func time(_ arguments: Arguments, now: Timestamp) throws -> Timestamp? {
        guard let text = arguments.value("time") else { return nil }
        let instant = try LogQuery.instant(text, now: now, arguments, option: "time")
        guard instant <= now, instant.seconds > 0 else { throw arguments.invalid("time", text, "in the past") }
        return Timestamp(seconds: instant.seconds)
    }

    /// Refuses a time before the reported beginning of the archive. Without a report, the new stack finds that out itself.
    private static func checkArchive(of provider: Provider, reaches time: Timestamp?, _ session: Session) async throws {
        // A token may lack the permission to list backups.
        guard let time, let archives = (try? await session.backups())?.archives,
            let since = archives.first(where: { $0.service == provider.service.name })?.since, time < since
        else { return }
        throw Failure(
            "cannot restore \(provider.stack) to \(time): the archive begins at \(since)",
            hint: "Choose a later time. 'clusterctl backup ls' shows the range. --force tries a time before a gap.")
    }

    /// The source's variables, without those that describe its own restore or that the template must generate again.
    private static func variables(
        of source: Application, _ provider: Provider, for name: String, at time: Timestamp?, _ session: Session
    )
        async throws -> [String: StackSettings.Variable]
    {
        var variables = source.project.variables.filter { !$0.key.hasPrefix(bytes: prefix) }
        for renewed in (provider[.restore] ?? "").split(byte: ",").map({ String($0).trimmed }) {
            let previous = variables.removeValue(forKey: renewed)
            variables[prefix + renewed] = previous
        }
        variables[prefix + "STACK"] = .init(source.name, isSecret: false)
        variables[prefix + "TIME"] = .init(time?.description ?? "", isSecret: false)
        variables[StackConnection.listVariable] = nil
        let services = try await session.engine.services(inStack: source.name)
        if services.contains(where: { $0.spec.labels?[Provider.Action.restoreNetwork.label] == "true" }) {
            var connection = StackConnection(client: name, provider: source.name, name: name, variable: nil)
            connection.network = try await provider.network()
            variables[StackConnection.listVariable] = .init(try StackConnection.text(of: [connection]), isSecret: false)
        }
        return variables
    }

    /// With the volumes of an earlier stack, the new one would start on their data and restore nothing.
    private static func checkIsUnused(_ name: String, _ session: Session) async throws {
        let volumes = try await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])
        guard try await session.engine.services(inStack: name).isEmpty,
            !volumes.contains(where: { $0.labels?[StackLabel.name] == name })
        else { throw Failure("the stack \(name) or its volumes exist", hint: "Choose another name with --as.") }
    }
}
