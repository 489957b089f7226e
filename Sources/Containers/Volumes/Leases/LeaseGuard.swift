import Glibc
public import Platform

/// `clusterd lease-guard`: kills the containers of volumes whose lease has ended. It is a process of its own, so that it does this also
/// while the daemon is stopped or hangs. The leases are in its working directory.
public enum LeaseGuard {
    public static let command = "lease-guard"
    private static let interval: useconds_t = 200_000

    /// Blocks until no volume has a lease, and returns the exit code. A second guard ends at once.
    public static func run(time: any TimeSource) -> Int32 {
        let files = LeaseFiles(directory: ".")
        guard let lock = try? Files.open(files.lock, O_RDWR | O_CREAT, mode: 0o600) else { return 1 }
        guard flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 else { return 0 }
        try? Files.writeControl("/proc/self/comm", command)
        try? Files.writeControl("/proc/self/oom_score_adj", "-1000")
        while !files.ends.isEmpty {
            enforce(files, at: time.monotonic)
            usleep(interval)
        }
        _ = consume lock
        return 0
    }

    /// Does not wait for the end of the processes: one that hangs in the kernel must not delay the others.
    static func enforce(_ files: LeaseFiles, at now: Duration) {
        for (lineage, end) in files.ends where end <= now {
            for process in files.cgroups(using: lineage).flatMap(Cgroups.system.processes) { kill(process, SIGKILL) }
        }
    }

    /// The command that starts a guard. It does not name the daemon, so that `pkill clusterd` leaves the guard alone.
    static func launch(_ files: LeaseFiles) -> ChildProcess.Command {
        var launch = ChildProcess.Command("/proc/self/exe", [command], workingDirectory: files.directory)
        launch.isSessionLeader = true
        return launch
    }

    static func isRunning(_ files: LeaseFiles) -> Bool {
        guard let lock = try? Files.open(files.lock, O_RDWR) else { return false }
        return flock(lock.rawValue, LOCK_EX | LOCK_NB) != 0
    }
}
