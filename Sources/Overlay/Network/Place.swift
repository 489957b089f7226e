import CLinux
import Glibc
import Platform

/// A network namespace to work in: one that is pinned, or the process's own.
struct Place: Sendable {
    let namespace: NetworkNamespace?

    func run<T: Sendable>(_ body: @escaping @Sendable () throws -> T) throws -> T {
        guard let namespace else { return try body() }
        return try namespace.run(body)
    }

    func run<T: Sendable>(timed phase: Phase, _ body: @escaping @Sendable () throws -> T) throws -> T {
        try phase.measure { try run(body) }
    }
}

extension NetworkNamespace {
    /// Makes the namespace unless it is there; a file that a killed process left without its mount is in the way of
    /// nothing. Returns whether it was made.
    func ensure() throws -> Bool {
        if exists { return false }
        if Files.exists(path) { try Files.unlink(path) }
        _ = try NetworkNamespace.create(at: path)
        return true
    }

    /// Pins the namespace that another file pins here as well.
    func ensure(as other: NetworkNamespace) throws {
        guard other.exists else {
            throw OverlayError(.unknownSandbox, "the network namespace \(other.path) is gone")
        }
        if exists, inode == other.inode { return }
        try remove()
        try Files.write(path, [])
        try checked(cl_mount(other.path, path, "none", UInt(MS_BIND), nil), "mount", path)
    }

    private var inode: ino_t? {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_ino : nil
    }

    /// A descriptor that names the namespace to netlink.
    func descriptor() throws -> Descriptor { try Files.open(path, O_RDONLY) }
}

/// Kernel settings of the calling thread's namespace.
enum NamespaceSetting {
    /// Writes a file under /proc/sys/net unless it already says so.
    static func set(_ name: String, _ value: String) throws {
        if try !has(name, value) { try Files.writeControl("/proc/sys/net/\(name)", value) }
    }

    static func has(_ name: String, _ value: String) throws -> Bool {
        try Files.readText("/proc/sys/net/\(name)", limit: 64).split(byte: "\n").first == value[...]
    }

    static var hasIPv6: Bool { Files.isDirectory("/proc/sys/net/ipv6") }

    /// - Throws: `OverlayError` that says why there are no IPv6 addresses here.
    static func checkIPv6() throws(OverlayError) {
        if !hasIPv6 { throw OverlayError(.kernelRefused, "this host has no IPv6: its kernel has it disabled") }
    }

    // A kernel without IPv6, bridge filters or one of the other settings has no such file, and nothing to set.

    /// A sandbox: IPv6 off on interfaces made from now on, since addresses here are IPv4 (the loopback keeps `::1`); any
    /// user may bind any port and ping, as in containers elsewhere.
    static func prepareSandbox() {
        try? set("ipv6/conf/default/disable_ipv6", "1")
        try? set("ipv4/ip_unprivileged_port_start", "0")
        try? set("ipv4/ping_group_range", "0 2147483647")
        // Repeats a SYN each second without backoff, so that a connection that waits for a task finds it soon (Linux 6.5).
        try? set("ipv4/tcp_syn_linear_timeouts", "30")
    }

    /// An interface of a sandbox or a bridge that has IPv6.
    static func allowIPv6(on interface: String) throws {
        try set("ipv6/conf/\(interface)/disable_ipv6", "0")
        ignoreRouters(on: interface)
    }

    /// A VXLAN device that answers who has an IPv6 address. It needs none itself.
    static func answerForNeighbours(on interface: String) throws {
        // 1 is IN6_ADDR_GEN_MODE_NONE.
        try set("ipv6/conf/\(interface)/addr_gen_mode", "1")
        try set("ipv6/conf/\(interface)/disable_ipv6", "0")
    }

    /// Whoever is on that interface cannot announce himself as a router. On a bridge of the host, any container could.
    static func ignoreRouters(on interface: String) { try? set("ipv6/conf/\(interface)/accept_ra", "0") }

    /// A sandbox with rules: half-open connections are forgotten after a second, which is when TCP repeats its SYN
    /// (RFC 6298). The repeated SYN chooses another backend, so that a host without power costs its clients a second.
    static func prepareTracking() {
        try? set("netfilter/nf_conntrack_tcp_timeout_syn_sent", "1")
        // A client that has closed its sending side may wait long for its answer. The kernel would forget it after a minute.
        try? set("netfilter/nf_conntrack_tcp_timeout_close_wait", "3600")
        // A segment outside the tracked window would not be translated, find no socket, and reset its connection.
        try? set("netfilter/nf_conntrack_tcp_be_liberal", "1")
    }

    /// A segment: IPv6 off, because its searches for routers and neighbours are noise on an overlay.
    static func prepareSegment() { try? set("ipv6/conf/default/disable_ipv6", "1") }

    /// The limits of the neighbour table, the highest first.
    private static let neighbourLimits = [("gc_thresh3", 65_536), ("gc_thresh2", 49_152), ("gc_thresh1", 8_192)]

    /// Raises the limits of one of the machine's neighbour tables, which all namespaces share: the kernel's 1,024 entries are too few for
    /// the containers of a large node. Only the machine's first namespace has these settings.
    static func raiseNeighbourLimits(in directory: String) {
        for (name, wanted) in neighbourLimits {
            let path = "\(directory)/\(name)"
            guard let text = try? Files.readText(path, limit: 64), let current = Int(text.prefix(while: \.isNumber)),
                current < wanted
            else { continue }
            try? Files.writeControl(path, "\(wanted)")
        }
    }

    /// True while bridged packets pass through the iptables and nftables hooks of IP (br_netfilter).
    static var bridgedPacketsAreFiltered: Bool {
        let text = try? Files.readText("/proc/sys/net/bridge/bridge-nf-call-iptables", limit: 64)
        return text?.first == "1"
    }
}
