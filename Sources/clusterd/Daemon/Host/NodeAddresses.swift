import Glibc
import HTTP
import Model
import Overlay
import Platform

/// Where other nodes reach this one.
struct NodeAddresses: Sendable, Equatable {
    /// The cluster port; the port of `listen` where none is said. The host is 0.0.0.0 on a node without IPv4, which announces its
    /// `SiteAddress` instead.
    var advertise: SocketAddress
    var dataPath: IPv4Address
    var dataPathPort: UInt16

    /// Takes what the request says, else the daemon's flags, else the source address of the route to `remote` (or, for a
    /// first node, the only address this host has).
    ///
    /// - Throws: `HTTPError` 400 where an address does not parse or the choice is not clear.
    init(
        configuration: DaemonConfiguration, advertise: String?, dataPath: String?, dataPathPort: UInt32?,
        towards remote: SocketAddress?
    ) throws {
        let port = configuration.listenAddress.port ?? 2377
        if let text = advertise, !text.isEmpty {
            self.advertise = try Self.address(text, port: port, what: "advertise address")
        } else if let configured = configuration.advertiseAddress {
            self.advertise = configured
        } else if case .ipv4(let listen, _) = configuration.listenAddress, listen != .any {
            self.advertise = configuration.listenAddress
        } else if let remote, let source = Self.source(towards: remote) {
            self.advertise = .ipv4(source, port)
        } else if let remote, case .ipv6 = remote {
            self.advertise = HostAddresses.current.main(towards: []).map { .ipv4($0, port) } ?? remote.withPort(port)
        } else {
            self.advertise = try Self.onlyAddress(besidesBridgesIn: configuration.runDirectory).withPort(port)
        }
        var isIPv6 = false
        if case .ipv6(let host, _) = self.advertise { isIPv6 = host != .loopback }
        if isIPv6 { self.advertise = .ipv4(.any, self.advertise.port ?? 0) }
        guard case .ipv4(let advertisedIP, let advertisedPort) = self.advertise, advertisedIP != .any || isIPv6,
            advertisedPort != 0
        else {
            throw HTTPError(
                .badRequest, "the advertise address must be an IP address of this host, not \(self.advertise)")
        }
        if let text = dataPath, !text.isEmpty {
            guard let address = IPv4Address(text), address != .any else {
                throw HTTPError(.badRequest, "invalid data path address '\(text)': it must be an IPv4 address")
            }
            self.dataPath = address
        } else {
            self.dataPath = configuration.dataPathAddress ?? advertisedIP
        }
        self.dataPathPort = configuration.dataPathPort
        if let wanted = dataPathPort, wanted != 0 {
            guard let value = UInt16(exactly: wanted), value >= 1024 else {
                throw HTTPError(.badRequest, "the data path port must be from 1024 to 65535, not \(wanted)")
            }
            self.dataPathPort = value
        }
    }

    /// An IP address or the name of an interface, with or without `:PORT`.
    static func address(_ text: String, port: UInt16, what: String) throws -> SocketAddress {
        if let address = SocketAddress.parse(text) { return address }
        if let ip = IPv4Address(text) { return .ipv4(ip, port) }
        if let ip = IPv6Address(text) { return .ipv6(ip, port) }
        if let ip = interfaceAddresses().first(where: { $0.interface == text })?.address { return .ipv4(ip, port) }
        if case (let name, let number?) = text.cut(byte: ":"), let port = UInt16(number),
            let ip = name.isEmpty ? .any : interfaceAddresses().first(where: { $0.interface == name })?.address
        {
            return .ipv4(ip, port)
        }
        throw HTTPError(
            .badRequest,
            "invalid \(what) '\(text)': it must be an IP address, IP:PORT or the name of a network interface")
    }

    private static func onlyAddress(besidesBridgesIn runDirectory: String) throws -> SocketAddress {
        let own = try BridgeConfiguration.bridges(in: runDirectory)
        let candidates = interfaceAddresses().filter {
            !$0.address.isLoopback && !own.contains($0.interface)
                && !NodeNetworkConfiguration.isOwnInterface($0.interface)
        }
        if candidates.count == 1 { return .ipv4(candidates[0].address, 0) }
        if candidates.isEmpty, let ipv6 = try NodeNetwork.publicAddresses().lazy.compactMap({ IPv6Address($0) }).first {
            return .ipv6(ipv6, 0)
        }
        let list = candidates.map { "\($0.address) on \($0.interface)" }.joined(separator: ", ")
        throw HTTPError(
            .badRequest,
            candidates.isEmpty
                ? "could not choose an IP address to advertise since this system has none. Configure its network first"
                : "could not choose an IP address to advertise since this system has several (\(list)); "
                    + "specify one with --advertise-addr")
    }

    /// The address this host would speak from (a connected UDP socket sends nothing).
    static func source(towards remote: SocketAddress) -> IPv4Address? {
        guard case .ipv4(let address, let port) = remote else { return nil }
        let number = socket(AF_INET, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard number >= 0 else { return nil }
        let descriptor = Descriptor(owning: number)
        var name = sockaddr_in()
        name.sin_family = sa_family_t(AF_INET)
        name.sin_port = port.bigEndian
        name.sin_addr.s_addr = address.value.bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let found = withUnsafeMutableBytes(of: &name) { bytes -> Bool in
            guard let raw = bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self) else { return false }
            return connect(descriptor.rawValue, raw, length) == 0 && getsockname(descriptor.rawValue, raw, &length) == 0
        }
        return found ? IPv4Address(value: UInt32(bigEndian: name.sin_addr.s_addr)) : nil
    }

    static func interfaceAddresses() -> [(interface: String, address: IPv4Address, prefixLength: Int)] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0 else { return [] }
        defer { freeifaddrs(list) }
        var found: [(String, IPv4Address, Int)] = []
        var entry = list
        while let current = entry {
            entry = current.pointee.ifa_next
            guard let raw = current.pointee.ifa_addr, raw.pointee.sa_family == sa_family_t(AF_INET),
                current.pointee.ifa_flags & UInt32(IFF_UP) != 0
            else { continue }
            let value = { (address: UnsafeRawPointer) in
                UInt32(bigEndian: address.loadUnaligned(as: sockaddr_in.self).sin_addr.s_addr)
            }
            let length = current.pointee.ifa_netmask.map { value($0).nonzeroBitCount } ?? 32
            found.append((String(cString: current.pointee.ifa_name), IPv4Address(value: value(raw)), length))
        }
        return found
    }
}
