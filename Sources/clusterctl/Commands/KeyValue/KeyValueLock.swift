import APIClient
import Platform

/// Runs a command while it holds a lock.
enum KeyValueLock: Command {
    private static let defaultTTL = Duration.seconds(15)

    static let syntax = Syntax(
        path: ["kv", "lock"], summary: "Run a command while holding a lock",
        positionals: [.init("PREFIX", "Name of the lock. Its keys begin with PREFIX/.lock")],
        options: [
            .value("n", short: "n", "NUMBER", "Let this many commands run at a time (default 1)"),
            .flag("try", "Fail at once if the lock is not free"),
            .value("timeout", "DURATION", "Fail if the lock is not free within this time, such as 30s"),
            .value(
                "ttl", "DURATION",
                "Stop the command if no manager responds for this time, from 10s to 50s (default 15s)"),
        ], trailing: "COMMAND ARG...",
        notes: [
            "The exit status is that of COMMAND. It is 125 if the lock was not free or was lost, 126 if COMMAND cannot be "
                + "executed and 127 if it does not exist.",
            "If the lock is lost, COMMAND and all programs that it started get the signal TERM, and KILL 5 seconds later. Only "
                + "after that can another command get the lock.",
            "$\(LockedCommand.Variable.revision) gives COMMAND a fencing token, a number that is higher for "
                + "each later holder of the lock. $\(LockedCommand.Variable.slot) says which of the NUMBER "
                + "slots it holds.",
        ],
        examples: [
            .init("clusterctl kv lock jobs/backup --try -- backup.sh", "Run a backup, unless one is running elsewhere"),
            .init("clusterctl kv lock jobs/resize -n 3 -- resize.sh", "Run at most three of these at a time"),
        ])
    static let endsAsProgram = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard !arguments.trailing.isEmpty else { throw arguments.usage("missing COMMAND. Put it after '--'") }
        let prefix = arguments.positionals[0]
        let limit = try arguments.integer("n", in: 1...LockKeys.greatestLimit) ?? 1
        let keys = LockKeys(prefix: prefix, limit: limit)
        guard !keys.prefix.isEmpty, !prefix.hasPrefix(bytes: "/") else {
            throw arguments.usage("PREFIX must be the beginning of a key such as jobs/backup, not '\(prefix)'")
        }
        let times = LockTimes(ttl: try arguments.nanoseconds("ttl").map { .nanoseconds($0) } ?? defaultTTL)
        guard times.ttl >= LockTimes.Limits.leastTTL, times.ttl <= LockTimes.Limits.greatestTTL else {
            throw arguments.invalid("ttl", arguments.value("ttl") ?? "", "a duration from 10s to 50s")
        }
        let timeout = try arguments.nanoseconds("timeout").map { Duration.nanoseconds($0) }
        if timeout != nil, arguments.flag("try") {
            throw arguments.usage("--try and --timeout cannot be used together")
        }
        // It goes on while the machine sleeps, as the managers do.
        let start = ContinuousClock.now
        let command = LockedCommand(
            session: session, requests: LockRequests(engine: session.engine, keys: keys, times: times),
            words: arguments.trailing)
        let contender = LockContender(
            limit: limit, times: times, isImpatient: arguments.flag("try"), deadline: timeout)
        let status = try await command.run(contender) { ContinuousClock.now - start }
        if status != .exited(0) { throw ProgramExit(status: status.code) }
    }
}
