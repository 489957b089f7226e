import Glibc
public import Platform

/// `clusterd lease-guard DIRECTORY`: kills the containers of volumes whose lease has ended. It is a process of its own, so that it does
/// this also while the daemon is stopped or hangs.
public enum LeaseGuard {
    public static let command = "lease-guard"
    private static let interval: useconds_t = 200_000

    /// Blocks until no volume has a lease, and returns the exit code. A second guard ends at once.
    public static func run(directory: String, time: any TimeSource) -> Int32 {
        let files = LeaseFiles(directory: directory)
        guard let lock = try? Files.open(files.lock, O_RDWR | O_CREAT, mode: 0o600) else { return 1 }
        guard flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 else { return 0 }
        try? Files.writeControl("/proc/self/oom_score_adj", "-1000")
        while case let ends = files.ends, !ends.isEmpty {
            for (lineage, end) in ends where end <= time.monotonic {
                // Without waiting for their end: one that hangs in the kernel must not delay the others.
                for process in files.cgroups(using: lineage).flatMap(Cgroups.system.processes) {
                    kill(process, SIGKILL)
                }
            }
            usleep(interval)
        }
        _ = consume lock
        return 0
    }

    static func isRunning(_ files: LeaseFiles) -> Bool {
        guard let lock = try? Files.open(files.lock, O_RDWR) else { return false }
        return flock(lock.rawValue, LOCK_EX | LOCK_NB) != 0
    }
}
