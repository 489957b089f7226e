import Platform

/// The kernel module br_netfilter, by which bridged packets pass connection tracking and the IP hooks. All calls block.
enum BridgeFiltering {
    private static var isLoaded: Bool { Files.isDirectory("/proc/sys/net/bridge") }

    /// Whether this kernel has the module.
    static let isAvailable = isLoaded || modprobe(["--dry-run"])

    /// Loads the module, which then filters all bridges. Those of the host are switched back: its firewall does not expect their packets.
    static func load(on host: Place) throws {
        if isLoaded { return }
        guard modprobe([]) else {
            throw OverlayError(.kernelRefused, "the kernel module br_netfilter cannot be loaded")
        }
        try host.run { disable() }
    }

    /// Switches it on in the calling thread's namespace, which is that of a segment.
    static func enable(hasIPv6: Bool) throws {
        // The kernel would guess the direction of a connection whose beginning it has not seen.
        try NamespaceSetting.set("netfilter/nf_conntrack_tcp_loose", "0")
        // The receiver checks both.
        try NamespaceSetting.set("netfilter/nf_conntrack_tcp_be_liberal", "1")
        try NamespaceSetting.set("netfilter/nf_conntrack_checksum", "0")
        try NamespaceSetting.set("bridge/bridge-nf-call-iptables", "1")
        if hasIPv6 { try NamespaceSetting.set("bridge/bridge-nf-call-ip6tables", "1") }
    }

    /// Switches it off in the calling thread's namespace. Without the module there is nothing to do.
    static func disable() {
        for hooks in ["iptables", "ip6tables", "arptables"] {
            try? NamespaceSetting.set("bridge/bridge-nf-call-\(hooks)", "0")
        }
    }

    private static func modprobe(_ options: [String]) -> Bool {
        (try? ChildProcess.output(of: .init("/sbin/modprobe", options + ["br_netfilter"]), limit: 0))?.status
            == .exited(0)
    }
}
