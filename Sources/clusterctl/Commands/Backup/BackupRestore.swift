import APIClient
import HTTP
import Model
import Platform
import Stacks

/// Restores a volume, or all data of a stack or a service, from a backup.
enum BackupRestore: Command {
    static let nodeOption = Syntax.Option.value(
        "node", "HOST", "The node that had the volume, if several had one of that name")
    static let asIsOption = Syntax.Option.flag(
        "as-is", "Start databases without loading their dumps, even if they are empty or their files are inconsistent")

    static let syntax = Syntax(
        path: ["backup", "restore"], summary: "Restore a volume, a service or a stack from a backup",
        positionals: [
            .init("VOLUME", BackupArguments.volume, .optional),
            .init("NODE", "Destination node (default the original node, or another suitable one)", .optional),
        ],
        options: BackupArguments.scope + [
            BackupArguments.backup, nodeOption, asIsOption,
            .value(
                "as", "NAME", "Restore into a new volume, or with --stack as a second, isolated stack. No task stops"),
            .flag("empty", "On another node, start the tasks without the volumes that have no backup"),
            .flag(
                "keep-data",
                "For a removed stack: restore only the stack, and leave its volumes and keys as they are"),
            .flag("plan", "Show what would be restored, without changing anything"),
            .flag("yes", short: "y", "Replace the volume without confirmation"),
            .flag("detach", short: "d", "Do not wait"),
            .flag("cancel", "Cancel a running restore"),
        ],
        notes: [
            "The files are fetched while the tasks run. Then the tasks restart with them. The previous data is set aside, or kept as a snapshot.",
            "On another node, the other volumes of these tasks are restored too.",
            "A service with the label martlet.backup.load loads its dump before it gets requests.",
            "--stack and --service take the newest backup that has all of their data.",
            "--stack also restores the stack's keys. If they differ, the services that use them stop for the whole restore, and the command waits even with --detach.",
            "A removed stack is restored completely, with its variables, keys, secrets and images.",
        ],
        examples: [
            .init("clusterctl backup restore shop_data", "Restore the latest backup"),
            .init(
                "clusterctl backup restore shop_data --as trial", "Restore into a new volume, to inspect the data first"
            ),
            .init("clusterctl backup restore --stack shop", "Restore all data of the stack from one backup"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let scope = try BackupScope(arguments)
        await session.warnIfHalfDeployed(arguments.value("stack"))
        if let stack = arguments.value("stack"), let name = arguments.value("as"), arguments.positionals.isEmpty {
            guard !arguments.flag("plan") else { throw arguments.usage("--plan cannot be used with --stack and --as") }
            return try await SecondStack.restore(stack, as: name, arguments, in: session)
        }
        if let title = scope.title { return try await restore(scope, called: title, arguments, in: session) }
        guard let name = arguments.positionals.first else { throw arguments.usage("give VOLUME, --stack or --service") }
        if arguments.flag("cancel") {
            let known = try await targets(of: session.volumeBackups(named: name, in: nil).map(\.value), in: session)
            let names = arguments.value("as").map { [$0] } ?? known + [name]
            return try await cancel(names, called: "the volume \(name)", in: session)
        }
        let backup = try await session.volumeBackup(named: name, arguments)
        if let wanted = arguments.value("backup"), wanted != backup.backupID,
            try await !session.backups().backups.contains(where: { $0.pin == wanted && $0.id == backup.backupID })
        {
            session.console.warn(of: [
                "the backup \(wanted) does not contain \(name). The earlier \(backup.backupID) is used"
            ])
        }
        var request = OperationRequest(target: arguments.positionals.dropFirst().first)
        request.name = arguments.value("as")
        if case let place = NodeVolume.isFolder(name) ? FolderPath.normalized(name) : name, !backup.isCalled(place) {
            request.volume = place
        }
        try await run(
            request, at: [backup.id, "restore"], from: "the backup of \(backup.title)", arguments, in: session)
    }

    private static func restore(_ scope: BackupScope, called title: String, _ arguments: Arguments, in session: Session)
        async throws
    {
        guard arguments.positionals.isEmpty, !arguments.flag("as"), !arguments.flag("node") else {
            throw arguments.usage("VOLUME, NODE and --node are for single volumes, and --as is for a volume or a stack")
        }
        guard !arguments.flag("cancel") else {
            let rows = try await session.volumeBackups(named: nil, in: nil, of: scope)
            return try await cancel(targets(of: rows.map(\.value), in: session), called: title, in: session)
        }
        var keys: StackKeyRestore?
        if let stack = scope.stack {
            let services = try await session.engine.services(inStack: stack)
            if services.isEmpty, try await RemovedStack(name: stack, arguments: arguments, session: session).restore() {
                return
            }
            if services.contains(where: \.spec.usesDiscovery) { keys = StackKeyRestore(stack: stack) }
        }
        guard !arguments.flag("keep-data") else { throw arguments.usage("--keep-data is for a stack that was removed") }
        try await run(OperationRequest(), at: ["restore"], scope: scope, keys: keys, arguments, in: session)
    }

    /// Shows the plan, asks before data is replaced, and restores from the backup that the plan has named.
    static func run(
        _ wanted: OperationRequest, at path: [String], scope: BackupScope = BackupScope(), from origin: String? = nil,
        keys: StackKeyRestore? = nil, _ arguments: Arguments, in session: Session
    ) async throws {
        func send(isPlan: Bool, backupID: String?) async throws -> [OperationSummary] {
            var request = wanted
            request.allowsEmpty = arguments.flag("empty")
            request.startsAsIs = arguments.flag("as-is") ? true : nil
            request.isPlan = isPlan ? true : nil
            return try await session.engine.fetch(
                [OperationSummary].self, ["cluster", "volume-backups"] + path,
                query: scope.query + (backupID.map { [("backup", $0)] } ?? []), method: .post, json: request)
        }
        var plans: [OperationSummary] = []
        var missingVolumes: EngineError?
        do { plans = try await send(isPlan: true, backupID: arguments.value("backup")) } catch let error as EngineError
            where error.isNotFound && keys != nil
        {
            missingVolumes = error
        }
        for plan in plans {
            session.console.line(
                Terminal.harmless("\(plan.plan), from \(origin ?? "the backup \(plan.backupID ?? "")")"))
            for slot in plan.loads ?? [] { session.console.line(Terminal.harmless("load the dump of \(slot)")) }
            session.console.warn(of: plan.warnings)
        }
        let changedKeys = try await keys?.plan(from: plans.first?.backupID ?? arguments.value("backup"), in: session)
        if let missingVolumes {
            // The plan of the keys has found a backup of the stack.
            let isAboutBackup: Bool = ["there is no backup", "the backup "].contains {
                missingVolumes.message.hasPrefix(bytes: $0)
            }
            let reason: String = isAboutBackup ? "the backup has no keys of this stack" : missingVolumes.message
            session.console.line(Terminal.harmless("no volume is restored: \(reason)"))
            if changedKeys == nil { session.console.line("the keys are the same as in the backup") }
        }
        guard !arguments.flag("plan") else { return }
        let replacing = plans.filter { !$0.source.isEmpty }
        let isLoading = plans.contains { $0.loads != nil }
        if !replacing.isEmpty || isLoading || changedKeys != nil {
            let lost = Set(replacing.filter { $0.source != $0.target }.map(\.source)).sorted()
            let warning = lost.map { "If \($0) is lost, turn it off first. " }.joined()
            try await arguments.confirm("\(warning)Restore this backup?", in: session)
        }
        var begun: [OperationSummary] = []
        func restoreVolumes(waits: Bool) async throws {
            guard !plans.isEmpty else { return }
            begun = try await send(isPlan: false, backupID: plans.first?.backupID)
            if waits { try await OperationWait.run(begun, in: session) }
        }
        if let changedKeys {
            try await KeyUsers(stack: changedKeys.stack, session: session).whileStopped(
                volumes: {
                    // A stopped service can count as renamed, and its backup would then go to another volume.
                    let current = plans.isEmpty ? [] : try await send(isPlan: true, backupID: plans.first?.backupID)
                    guard current.map(\.volumes) == plans.map(\.volumes), current.map(\.loads) == plans.map(\.loads)
                    else {
                        throw Failure(
                            "the plan has changed while the services stopped, so nothing was restored",
                            hint:
                                "Run 'clusterctl stack stop \(changedKeys.stack)', and repeat the command to see the new plan."
                        )
                    }
                    try await restoreVolumes(waits: true)
                }, keys: { try await changedKeys.run(in: session) })
        } else {
            try await restoreVolumes(waits: !arguments.flag("detach"))
        }
        guard !arguments.flag("detach") else { return }
        try await LoadWait.run(for: begun.flatMap { $0.loads ?? [] }, in: session)
    }

    /// The names of the volumes that these backups may be restored to: their own, and those that their slots use now.
    private static func targets(of rows: [VolumeBackup], in session: Session) async throws -> [String] {
        let slots = Set(rows.flatMap(\.slots))
        let operations = try await OperationWait.list(in: session).filter { $0.slots.contains(where: slots.contains) }
        return rows.map(\.volume.shortName) + operations.flatMap(\.volumes)
    }

    private static func cancel(_ volumes: [String], called title: String, in session: Session) async throws {
        var count = 0
        for name in Set(volumes).sorted() {
            count += try await OperationWait.cancel("recovery", of: name, in: session).count
        }
        guard count > 0 else { throw Failure("\(title) is not being restored") }
        session.console.line("the restore of \(title) is cancelled")
    }
}
