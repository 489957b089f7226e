import Overlay
import Platform

/// A network of this node, as it is kept on disk. New fields must be optional.
struct LocalNetwork: Codable, Sendable, Equatable, Identifiable {
    enum Driver: String, Codable, Sendable {
        case bridge, host, null
    }

    /// 64 hexadecimal digits.
    var id: String
    var name: String
    var createdAt: Timestamp
    var driver: Driver
    var isInternal = false
    var isAttachable = false
    /// Nil for `bridge` until its first container: then it is clear what else the host uses.
    var subnet: IPv4Prefix?
    var gateway: IPv4Address?
    /// Nil where its containers have IPv4 alone.
    var ipv6Subnet: IPv6Prefix?
    var ipv6Gateway: IPv6Address?
    /// The part of the subnet that containers get addresses from.
    var range: IPv4Prefix?
    var ipv6Range: IPv6Prefix?
    /// Its user chose the subnet, and may choose addresses.
    var hasChosenSubnet = false
    /// Addresses that no container gets, by what has them.
    var reserved: [String: IPv4Address] = [:]
    var ipv6Reserved: [String: IPv6Address]?
    var options: [String: String] = [:]
    var labels: [String: String] = [:]

    static let defaultName = "bridge"

    /// Networks that every node has.
    static func predefined(at now: Timestamp) -> [LocalNetwork] {
        [(defaultName, Driver.bridge), ("host", .host), ("none", .null)].map {
            LocalNetwork(id: Identifier.randomHex(bytes: 32), name: $0.0, createdAt: now, driver: $0.1)
        }
    }

    var isPredefined: Bool { Self.isPredefined(name) }
    static func isPredefined(_ name: String) -> Bool { [defaultName, "host", "none", "default"].contains(name) }

    /// Whether containers find each other by name there: everywhere but on the default network.
    var hasNames: Bool { driver == .bridge && !isPredefined }

    // MARK: In the kernel

    /// Its bridge; nil while it has no subnet.
    var bridge: BridgeNetwork? {
        guard driver == .bridge, let subnet, let gateway else { return nil }
        return BridgeNetwork(
            id: id, bridge: options[Option.bridge.rawValue] ?? "br-\(id.prefix(12))",
            gateway: IPv4Prefix(address: gateway, length: subnet.length), ipv6Gateway: ipv6GatewayPrefix,
            mtu: options[Option.mtu.rawValue].flatMap { UInt32($0) }, isInternal: isInternal,
            isolatesContainers: Self.flag(options[Option.connects.rawValue]) == false,
            hidesAddresses: Self.flag(options[Option.masquerades.rawValue]) ?? true)
    }

    private var ipv6GatewayPrefix: IPv6Prefix? {
        guard let ipv6Subnet, let ipv6Gateway else { return nil }
        return IPv6Prefix(address: ipv6Gateway, length: ipv6Subnet.length)
    }

    /// Where ports are published that name no address.
    var hostBinding: IPv4Address { options[Option.hostBinding.rawValue].flatMap { IPv4Address($0) } ?? .any }

    // MARK: Addresses

    /// The next free address after the one that was given last, so that an address rests before it is used again.
    func freeAddress(after last: IPv4Address?, besides taken: Set<IPv4Address>) -> IPv4Address? {
        guard let subnet else { return nil }
        let range = range ?? subnet
        var address = last.flatMap { range.contains($0) ? $0 : nil } ?? range.last
        for _ in 0..<range.count {
            address = address == range.last ? range.first : address.advanced(by: 1)
            if mayGive(address), !taken.contains(address) { return address }
        }
        return nil
    }

    /// Whether a container may have the address.
    func mayGive(_ address: IPv4Address) -> Bool {
        guard let subnet else { return false }
        return subnet.contains(address) && address != subnet.first && address != subnet.last && address != gateway
            && !reserved.values.contains(address)
    }

    /// The IPv6 address that is to its subnet what the IPv4 address is to its own, or the next free one. Nil where there is none.
    func ipv6Address(like address: IPv4Address, besides taken: Set<IPv6Address>) -> IPv6Address? {
        guard let subnet, let range = ipv6Range ?? ipv6Subnet else { return nil }
        let size = range.length > 64 ? UInt64(1) << UInt64(128 - range.length) : .max
        let start = UInt64(address.value &- subnet.first.value)
        // Beside those that are taken there are the gateway's and the first, which means any router.
        for distance in 0..<UInt64(taken.count + (ipv6Reserved?.count ?? 0) + 3) {
            let candidate = range.network.address.advanced(by: (start + distance) % size)
            if mayGive(candidate), !taken.contains(candidate) { return candidate }
        }
        return nil
    }

    /// Whether a container may have the address.
    func mayGive(_ address: IPv6Address) -> Bool {
        guard let ipv6Subnet else { return false }
        return ipv6Subnet.contains(address) && address != ipv6Subnet.network.address && address != ipv6Gateway
            && ipv6Reserved?.values.contains(address) != true
    }

    /// A subnet for this network alone, by its random ID (RFC 4193).
    static func ownIPv6Subnet(of id: String) -> IPv6Prefix {
        let random = UInt64(id.prefix(10), radix: 16) ?? 0
        return IPv6Prefix(address: IPv6Address(high: 0xfd << 56 | random << 16, low: 0), length: 64)
    }

    // MARK: Options

    /// Docker's options of bridge networks.
    enum Option: String, CaseIterable {
        case bridge = "com.docker.network.bridge.name"
        case connects = "com.docker.network.bridge.enable_icc"
        case masquerades = "com.docker.network.bridge.enable_ip_masquerade"
        case hostBinding = "com.docker.network.bridge.host_binding_ipv4"
        case mtu = "com.docker.network.driver.mtu"
    }

    /// As Go reads a truth value.
    static func flag(_ text: String?) -> Bool? {
        switch text {
        case "1", "t", "T", "true", "TRUE", "True": true
        case "0", "f", "F", "false", "FALSE", "False": false
        default: nil
        }
    }

    static func check(_ options: [String: String]) throws(EngineError) {
        for (name, value) in options.sorted(by: { $0.key < $1.key }) {
            // Others are notes for other programs, as Docker takes them.
            guard name.hasPrefix("com.docker.network.") else { continue }
            guard let option = Option(rawValue: name) else {
                throw EngineError(.unsupported, "the network option \(name.prefix(100)) is not supported yet")
            }
            let isValid =
                switch option {
                case .bridge: BridgeNetwork.isInterfaceName(value)
                case .connects, .masquerades: flag(value) != nil
                case .hostBinding: IPv4Address(value) != nil
                case .mtu: UInt32(value).map { (576...65_535).contains($0) } ?? false
                }
            guard isValid else { throw EngineError(.invalid, "invalid value for \(name): '\(value.prefix(60))'") }
        }
    }
}

extension LocalNetwork {
    /// What users call it by.
    var words: NetworkWords { NetworkWords(id: id, name: name, ignoresCase: false) }
}
