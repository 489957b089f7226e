import Glibc
public import Platform

/// The servers that names of others are asked of, in their order, and how long the host waits for them (resolv.conf(5)).
public struct UpstreamServers: Sendable, Equatable {
    /// A name server, with the interface that leads to a link-local one.
    struct Server: Sendable, Equatable {
        var address: SocketAddress
        /// A name or number: `eth0` of `fe80::1%eth0`.
        var zone: String?
    }

    /// The options that say how servers are asked, within the bounds that the C library has.
    struct Patience: Sendable, Equatable {
        /// For one server.
        var timeout = Duration.seconds(5)
        /// How often each is asked.
        var attempts = 2
        /// Whether each query begins with another server.
        var rotates = false

        /// From the first question on: each server has its time.
        func total(servers: Int) -> Duration { min(timeout * attempts * max(1, servers), .seconds(30)) }
    }

    /// More `nameserver` lines than these are not looked at.
    static let maximumCount = 8
    /// The file that the host's own programs read.
    public static let hostFile = "/etc/resolv.conf"

    let list: [Server]
    private(set) var patience = Patience()
    public var servers: [SocketAddress] { list.map(\.address) }

    public init(_ servers: [SocketAddress]) { self.init(list: servers.map { Server(address: $0) }) }

    private init(list: [Server]) { self.list = Array(list.prefix(UpstreamServers.maximumCount)) }

    /// Reads a resolv.conf(5). Without `nameserver` lines the local machine is meant.
    public init(resolvConf text: String) {
        let file = ResolvConf(text)
        let found = file.nameServers.compactMap(Self.server)
        self.init(list: found.isEmpty ? [Server(address: .ipv4(.loopback, 53))] : found)
        for option in file.options {
            let parts = option.split(byte: ":", maxSplits: 1)
            let number = parts.count == 2 ? Int(parts[1]) : nil
            switch parts.first {
            case "timeout": if let number { patience.timeout = .seconds(min(max(number, 1), 30)) }
            case "attempts": if let number { patience.attempts = min(max(number, 1), 5) }
            case "rotate": patience.rotates = true
            default: continue
            }
        }
    }

    /// Other servers, asked with the same patience. The resolver's own address is left out, or it would ask itself.
    func replacing(_ servers: [String]) -> UpstreamServers {
        var other = UpstreamServers(
            list: servers.compactMap(Self.server).filter { $0.address != .ipv4(SandboxSockets.address, 53) })
        other.patience = patience
        return other
    }

    /// The others, asked with the same patience.
    func removing(_ isRemoved: (SocketAddress) -> Bool) -> UpstreamServers {
        var rest = UpstreamServers(list: list.filter { !isRemoved($0.address) })
        rest.patience = patience
        return rest
    }

    private static func server(_ text: String) -> Server? {
        if let address = IPv4Address(text) { return Server(address: .ipv4(address, 53)) }
        let parts = text.split(byte: "%", maxSplits: 1)
        guard let first = parts.first, let address = IPv6Address(String(first)) else { return nil }
        return Server(address: .ipv6(address, 53), zone: parts.count == 2 ? String(parts[1]) : nil)
    }
}

extension UpstreamServers.Server {
    /// A socket on its way to the server, from the calling thread's namespace. Its owner closes it.
    func connect(_ type: __socket_type) throws -> Int32 {
        let kind = Int32(type.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let socket = Descriptor(owning: try checked(socket(address.family, kind, 0), "socket", "\(address)"))
        let scope = zone.map { UInt32($0) ?? if_nametoindex($0) }
        let result = try address.withSockaddr { pointer, length -> Int32 in
            guard let scope, address.family == AF_INET6 else {
                return Glibc.connect(socket.rawValue, pointer, length)
            }
            var inet = UnsafeRawPointer(pointer).loadUnaligned(as: sockaddr_in6.self)
            inet.sin6_scope_id = scope
            return withUnsafePointer(to: &inet) { inet in
                inet.withMemoryRebound(to: sockaddr.self, capacity: 1) { Glibc.connect(socket.rawValue, $0, length) }
            }
        }
        if result != 0, errno != EINPROGRESS { throw SystemError.last("connect", "\(address)") }
        return socket.release()
    }
}
