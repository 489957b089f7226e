/// The capabilities a container's first process has (capabilities(7)).
public enum Capabilities {
    /// Capabilities that Docker leaves to a container.
    public static let defaults = [
        "CAP_AUDIT_WRITE", "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER", "CAP_FSETID", "CAP_KILL", "CAP_MKNOD",
        "CAP_NET_BIND_SERVICE", "CAP_NET_RAW", "CAP_SETFCAP", "CAP_SETGID", "CAP_SETPCAP", "CAP_SETUID",
        "CAP_SYS_CHROOT",
    ]

    /// All that Linux has.
    public static let all = [
        "CAP_AUDIT_CONTROL", "CAP_AUDIT_READ", "CAP_AUDIT_WRITE", "CAP_BLOCK_SUSPEND", "CAP_BPF",
        "CAP_CHECKPOINT_RESTORE", "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_DAC_READ_SEARCH", "CAP_FOWNER", "CAP_FSETID",
        "CAP_IPC_LOCK", "CAP_IPC_OWNER", "CAP_KILL", "CAP_LEASE", "CAP_LINUX_IMMUTABLE", "CAP_MAC_ADMIN",
        "CAP_MAC_OVERRIDE", "CAP_MKNOD", "CAP_NET_ADMIN", "CAP_NET_BIND_SERVICE", "CAP_NET_BROADCAST", "CAP_NET_RAW",
        "CAP_PERFMON", "CAP_SETFCAP", "CAP_SETGID", "CAP_SETPCAP", "CAP_SETUID", "CAP_SYSLOG", "CAP_SYS_ADMIN",
        "CAP_SYS_BOOT", "CAP_SYS_CHROOT", "CAP_SYS_MODULE", "CAP_SYS_NICE", "CAP_SYS_PACCT", "CAP_SYS_PTRACE",
        "CAP_SYS_RAWIO", "CAP_SYS_RESOURCE", "CAP_SYS_TIME", "CAP_SYS_TTY_CONFIG", "CAP_WAKE_ALARM",
    ]

    /// The defaults with some added and some dropped: names with or without `CAP_`, or `ALL`. What is both added and dropped is
    /// there. Sorted.
    public static func adjusted(adding: [String], dropping: [String]) throws(OptionRefusal) -> [String] {
        var added: Set<String> = []
        for name in adding { added.insert(try canonical(name)) }
        var dropped: Set<String> = []
        for name in dropping { dropped.insert(try canonical(name)) }
        if added.contains("ALL") { return all.filter { !dropped.contains($0) || added.contains($0) } }
        let kept = dropped.contains("ALL") ? [] : defaults.filter { !dropped.contains($0) }
        return added.union(kept).sorted()
    }

    /// Whether some of these are more than what every container may have. `--cap-drop ALL --cap-add CHOWN` adds nothing to that.
    public static func exceedDefaults(_ names: [String]) -> Bool {
        !names.allSatisfy { name in (try? canonical(name)).map(defaults.contains) ?? false }
    }

    private static func canonical(_ name: String) throws(OptionRefusal) -> String {
        let upper = name.uppercased()
        if upper == "ALL" { return upper }
        let full = upper.hasPrefix("CAP_") ? upper : "CAP_" + upper
        guard all.contains(full) else { throw .invalid("unknown capability: \"\(name.prefix(60))\"") }
        return full
    }
}
