import APIClient
import HTTP
import Model

/// Restores a volume from a backup.
enum BackupRestore: Command {
    static let nodeOption = Syntax.Option.value(
        "node", "HOST", "The node that had the volume, if several had one of that name")

    static let syntax = Syntax(
        path: ["backup", "restore"], summary: "Restore a volume from a backup",
        positionals: [
            .init("VOLUME", "Volume name", .optional),
            .init("NODE", "The node that gets it (default its own, or one that fits)", .optional),
        ],
        options: [
            BackupArguments.backup, nodeOption, .value("as", "NAME", "Restore into a new volume, and stop no task"),
            .value("stack", "STACK", "With --as: restore all its data as a second, isolated stack"),
            .flag("empty", "On another node, start the tasks without those of their volumes that have no backup"),
            .flag("yes", short: "y", "Replace the volume without a question"),
            .flag("detach", short: "d", "Do not wait"),
            .flag("cancel", "End a restore that is under way"),
        ],
        notes: [
            "The files are fetched while the tasks run. Then the tasks restart with them. The former data is set aside, or kept as a snapshot.",
            "On another node, the other volumes of these tasks are restored too.",
        ],
        examples: [
            .init("clusterctl backup restore shop_data", "Go back to the newest backup"),
            .init("clusterctl backup restore shop_data --as trial", "Look at it first"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        if let stack = arguments.value("stack"), let name = arguments.value("as"), arguments.positionals.isEmpty {
            return try await SecondStack.restore(stack, as: name, arguments, in: session)
        }
        guard let name = arguments.positionals.first, arguments.value("stack") == nil else {
            throw arguments.usage("give a volume, or --stack with --as")
        }
        if arguments.flag("cancel") {
            let cancelled = try await OperationWait.cancel("recovery", of: arguments.value("as") ?? name, in: session)
            guard !cancelled.isEmpty else { throw Failure("the volume \(name) is not being restored") }
            return session.console.line("the restore of \(name) is cancelled")
        }
        let backup = try await session.volumeBackup(named: name, arguments)
        var request = OperationRequest(target: arguments.positionals.dropFirst().first)
        (request.name, request.allowsEmpty, request.isPlan) = (arguments.value("as"), arguments.flag("empty"), true)
        func send() async throws -> [OperationSummary] {
            try await session.engine.fetch(
                [OperationSummary].self, ["cluster", "volume-backups", backup.id, "restore"], method: .post,
                json: request)
        }
        guard let plan = try await send().first else { return }
        session.console.line("\(plan.plan), from the backup of \(backup.title)")
        if !plan.source.isEmpty {
            let warning = plan.source == plan.target ? "" : "If \(plan.source) is lost, turn it off first. "
            try await arguments.confirm("\(warning)Go back to this backup?", in: session)
        }
        request.isPlan = nil
        let begun = try await send()
        if !arguments.flag("detach") { try await OperationWait.run(begun, in: session) }
    }
}
