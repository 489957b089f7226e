import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Replaces the data of a staging stack by a copy of production's.
///
/// The stack's record says that a refresh has begun, and the managers allow no route until it is cleared. So the command can be
/// interrupted at any point, and repeated.
struct StagingRefresh: Command {
    static let syntax = Syntax(
        path: ["staging", "refresh"],
        summary: "Replace the data of a staging stack by a copy of production's, and anonymize it",
        positionals: [StagingStack.positional],
        options: [
            .value(
                "anonymize", "SERVICE",
                "Run COMMAND with the image and settings of this service before anything is served"),
            .flag("no-anonymize", "Serve the data as it is, and forget the command"),
            StagingStack.shareOption,
            .flag("plan", "Show where the data would come from, without changing anything"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
            .value("timeout", "DURATION", "How long to wait for each step (default 5m)"),
        ] + StagingStack.options.filter { ["auth", "allow"].contains($0.name) }, trailing: "COMMAND ARG...",
        notes: [
            "Volumes with snapshots are copied as they are now, and others from the newest backup. Production keeps running, and is never written to.",
            "All routes must be protected. The stack serves nothing until the command has succeeded. If it fails or is interrupted, repeat it.",
            "Later refreshes run the same COMMAND, and share the same names.",
        ],
        examples: [
            .init(
                "clusterctl staging refresh --auth testers --share DB_PASSWORD --anonymize web -- ./manage.py anonymize",
                "The first refresh"),
            .init("clusterctl staging refresh --yes", "Later ones"),
        ])

    private static let interval: Duration = .milliseconds(100)

    private let stack: StagingStack
    private let production: ProductionStack
    private let arguments: Arguments
    private let timeout: Duration
    private let id = Identifier.randomHex(bytes: 8)

    private var name: String { stack.name }
    private var session: Session { stack.session }

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.flag("anonymize") == !arguments.trailing.isEmpty else {
            throw arguments.usage("--anonymize SERVICE and -- COMMAND belong together")
        }
        guard !arguments.flag("anonymize") || !arguments.flag("no-anonymize") else {
            throw arguments.usage("give only one of --anonymize and --no-anonymize")
        }
        let stack = try await StagingStack(arguments, session)
        try await StagingRefresh(
            stack: stack, production: try await ProductionStack(stack.staging.production, session),
            arguments: arguments,
            timeout: try ConvergenceWait.timeout(arguments) ?? StackRelease.defaultTimeout
        ).run()
    }

    private func run() async throws {
        if !arguments.flag("plan") { try await session.awaitReleases(of: name, arguments) }
        var settings = stack.settings.stack
        try edit(&settings)
        let databases = try await DatabaseCopy.all(from: production, to: settings, session)
        try await showPlan(for: settings, databases)
        guard !arguments.flag("plan") else { return }
        try await arguments.confirm("Delete all data of \(name), and copy that of \(production.name)?", in: session)
        do {
            try await removeServices()
            try await session.engine.editSettings(of: name) { settings in
                try edit(&settings)
                settings.staging?.refreshID = id
            }
            try await removeData()
            for database in databases { try await database.run() }
            try await deploy()
            if let anonymizer = settings.staging?.anonymizer { try await anonymize(with: anonymizer) }
            try await open()
        } catch {
            session.console.warn(
                "The refresh is incomplete. Repeat 'clusterctl staging refresh \(name)'")
            throw error
        }
        session.console.line("\(name) has the data of \(production.name)")
        try await session.showAddresses(of: name)
    }

    /// Applies the command's options, and the current values of the shared variables.
    private func edit(_ settings: inout StackSettings) throws {
        guard var staging = settings.staging else { throw Failure("\(name) was removed in the meantime") }
        try StagingStack.apply(arguments, to: &staging)
        if let service = arguments.value("anonymize") {
            staging.anonymizer = .init(service: service, command: arguments.trailing)
        }
        if arguments.flag("no-anonymize") { staging.anonymizer = nil }
        settings.staging = staging
        settings.variables.merge(try production.variables(sharedBy: staging)) { $1 }
    }

    /// Has the managers check everything that can be known before the data is deleted.
    private func showPlan(for settings: StackSettings, _ databases: [DatabaseCopy]) async throws {
        var final = settings
        final.staging?.hasData = true
        final.staging?.refreshID = nil
        let release = try await release(with: final)
        let (staging, console) = (final.staging ?? stack.staging, session.console)
        if let service = staging.anonymizer?.service, !release.stack.services.contains(where: { $0.key == service }) {
            throw Failure("\(name) has no service \(service) to run the command in")
        }
        let plan = try await session.engine.fetch(
            RefreshPlan.self, ["cluster", "stacks", name, "refresh", "plan"], method: .post, json: release)
        for line in plan.lines + databases.map(\.plan) { console.line(Terminal.harmless(line)) }
        console.warn(of: plan.warnings)
        console.line(
            Terminal.harmless(
                staging.anonymizer.map {
                    "\($0.service) anonymizes the data with: \($0.command.joined(separator: " "))"
                }
                    ?? "the data is not anonymized"))
        if staging.allowsOutbound {
            console.warn(of: ["\(name) has outbound access, so it can contact the people in the data"])
        }
        if staging.shared.isEmpty, !plan.lines.isEmpty {
            console.warn(of: [
                "the copied data keeps its passwords. --share NAME gives \(name) one of production's variables"
            ])
        }
    }

    /// The definition in force as a whole, with these settings. An edit would leave out the services that do not exist.
    private func release(with record: StackSettings) async throws -> ReleaseSpec {
        let isPushed = try await session.engine.releases(of: name).basis?.source != nil
        let isChanged = record.variables != stack.settings.stack.variables || !stack.settings.pendingVariables.isEmpty
        var release: ReleaseSpec
        do {
            release = try await session.engine.edit(of: name, reason: "refresh") { settings in
                settings.stack = record
                settings.appliesVariables = isChanged && !isPushed
            }
        } catch let error as ComposeError { throw Failure("\(error)") }
        release.isEdit = false
        release.keepsChanges = nil
        release.stack.rollsBack = false
        release.timeoutNanoseconds = try arguments.nanoseconds("timeout") ?? release.timeoutNanoseconds
        return release
    }

    private func removeServices() async throws {
        let services = try await session.engine.services(inStack: name)
        try await DependentsFirst(stack: name, deadline: session.time.monotonic + timeout, session: session).run(
            services
        ) { service in
            try await session.engine.call(.delete, ["services", service.id])
            session.console.line("service \(service.name ?? service.id) removed")
        }
    }

    /// Removes the stack's volumes and keys. The managers copy only what does not exist.
    private func removeData() async throws {
        func volumes() async throws -> [VolumeSummary] {
            try await VolumeRemoval.list(in: session).filter {
                $0.labels?[Stack.nameLabel] == name && !NodeVolume.isFolder($0.name)
            }
        }
        try await VolumeRemoval.remove(
            try await volumes(), within: timeout, retry: "staging refresh \(name)", in: session)
        try await session.engine.call(.delete, ["cluster", "stacks", name, "keys"])
        var left: VolumeSummary?
        try await session.wait(every: Self.interval, within: timeout) {
            left = try await volumes().first
            return left == nil
        }
        if let left { throw Failure("\(left.node) still has the volume \(left.name)") }
    }

    /// Deploys the stack with the images that it had. The leader fills the volumes first, and migrations run on the copy.
    private func deploy() async throws {
        let settings = try await session.engine.settings(of: name)
        guard let basis = try await session.engine.basis(of: name) else {
            throw Failure("\(name) was removed in the meantime")
        }
        // Only a manager can read a commit with other variables.
        if basis.release.source != nil, !settings.pendingVariables.isEmpty {
            return try await StackRebuild.run(name, query: [("reason", "env"), ("yes", "1")], session)
        }
        var release = try await release(with: settings.stack)
        release.stack.keepRecords(of: basis.spec.stack.services.map(\.spec))
        // One of them would tell the user to run this command.
        release.stack.omissions = []
        var deployment = StackDeployment(release, files: .none, arguments)
        deployment.isAgreed = true
        for image in basis.spec.images.values.map({ PinnedImage($0.name) }) {
            deployment.knownDigests[image.familiarName] = image.digest
        }
        try await deployment.run(in: session)
    }

    private func anonymize(with anonymizer: StackSettings.Staging.Anonymizer) async throws {
        var run = Arguments(path: StackRun.syntax.path)
        run.positionals = [name, anonymizer.service]
        run.trailing = anonymizer.command
        run.values["no-tty"] = [""]
        run.values["timeout"] = arguments.values["timeout"]
        var session = session
        session.input.isTerminal = false
        session.input.pieces = ThreadedPieces(named: "input") { _ in }
        do { try await StackRun.run(run, in: session) } catch let exit as ProgramExit {
            throw Failure("the command that anonymizes the data has failed with status \(exit.status)")
        }
    }

    /// Gives the stack its routes, its schedules and its outbound access back.
    private func open() async throws {
        try await session.engine.editSettings(of: name) { settings in
            // The data of a later refresh may not be anonymized yet.
            guard settings.staging?.refreshID == id else { throw Failure("another refresh of \(name) has begun") }
            settings.staging?.refreshID = nil
        }
        var agreed = arguments
        agreed.values["yes"] = [""]
        try await StackRevision(stack: name, arguments: agreed, session: session).run(reason: "refresh") { _ in }
    }
}
