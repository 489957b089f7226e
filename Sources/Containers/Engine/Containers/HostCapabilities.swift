import DockerAPI
import Platform

/// The capabilities that this process may give away: on a confined host not all that the kernel knows. A runtime that is asked for more
/// refuses to start anything.
enum HostCapabilities {
    /// In the order of their numbers (linux/capability.h).
    private static let names = [
        "CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP",
        "LINUX_IMMUTABLE", "NET_BIND_SERVICE", "NET_BROADCAST", "NET_ADMIN", "NET_RAW", "IPC_LOCK", "IPC_OWNER",
        "SYS_MODULE", "SYS_RAWIO", "SYS_CHROOT", "SYS_PTRACE", "SYS_PACCT", "SYS_ADMIN", "SYS_BOOT", "SYS_NICE",
        "SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "MKNOD", "LEASE", "AUDIT_WRITE", "AUDIT_CONTROL", "SETFCAP",
        "MAC_OVERRIDE", "MAC_ADMIN", "SYSLOG", "WAKE_ALARM", "BLOCK_SUSPEND", "AUDIT_READ", "PERFMON", "BPF",
        "CHECKPOINT_RESTORE",
    ]

    /// All of them, with `CAP_`; every one that is known where the kernel does not say.
    static let all: [String] = {
        let status = (try? Files.readText("/proc/self/status", limit: 65_536)) ?? ""
        return parse(status) ?? Capabilities.all
    }()

    /// The bounding set of a process by its status file (proc(5)).
    static func parse(_ status: String) -> [String]? {
        guard let line = status.split(byte: "\n").first(where: { $0.hasPrefix("CapBnd:") }),
            let bits = UInt64(String(line.dropFirst(7)).trimmed, radix: 16)
        else { return nil }
        return names.enumerated().filter { bits >> UInt64($0.offset) & 1 == 1 }.map { "CAP_" + $0.element }.sorted()
    }
}
