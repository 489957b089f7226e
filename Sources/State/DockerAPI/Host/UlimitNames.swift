/// The limits of setrlimit(2) by the names that `--ulimit` takes: without `RLIMIT_`, in any letter case.
public enum UlimitNames {
    static let all: Set<String> = [
        "as", "core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", "nofile", "nproc", "rss",
        "rtprio", "rttime", "sigpending", "stack",
    ]

    /// Refuses an unknown name, and a soft limit above the hard one; -1 is no limit.
    public static func check(_ name: String, soft: Int64, hard: Int64) throws(OptionRefusal) {
        guard all.contains(name.lowercased()) else { throw .invalid("invalid ulimit type: \(name.prefix(40))") }
        guard UInt64(bitPattern: soft) <= UInt64(bitPattern: hard) else {
            throw .invalid("ulimit soft limit must be less than or equal to hard limit: \(soft) > \(hard)")
        }
    }
}
