import Platform

/// Settings of a container's interface on a bridge, as Docker's clients give them.
public struct InterfaceOptions: Codable, Sendable, Equatable {
    /// A setting that cannot be applied.
    public struct Invalid: Error {
        public let reason: String
    }

    private static let prefix = "com.docker.network.endpoint."

    /// Further addresses, in 169.254.0.0/16 or fe80::/10.
    public let linkLocal: [String]
    /// Names outside `com.docker.network.endpoint.` are notes for other programs.
    public let driverOptions: [String: String]

    /// Nil if nothing is set.
    public init?(linkLocal: [String], driverOptions: [String: String]) throws(Invalid) {
        if linkLocal.isEmpty, driverOptions.isEmpty { return nil }
        (self.linkLocal, self.driverOptions) = (linkLocal, driverOptions)
        guard ipv4.count + ipv6.count == linkLocal.count else {
            throw Invalid(reason: "a link-local address must be in 169.254.0.0/16 or fe80::/10")
        }
        for case let option? in driverOptions.keys.map({ $0.after(bytes: Self.prefix) })
        where !["ifname", "sysctls"].contains(option) {
            throw Invalid(reason: "the option \(Self.prefix)\(option.prefix(80)) is not supported")
        }
        if let name, name == "lo" || !BridgeNetwork.isInterfaceName(name) {
            throw Invalid(reason: "invalid interface name '\(name.prefix(80))'")
        }
        _ = try sysctls(of: "eth0")
    }

    /// The name that the interface is to have.
    public var name: String? { driverOptions[Self.prefix + "ifname"] }

    var ipv4: [IPv4Prefix] {
        linkLocal.compactMap { IPv4Address($0) }.filter { $0.bytes.starts(with: [169, 254]) }.map {
            IPv4Prefix(address: $0, length: 16)
        }
    }

    var ipv6: [IPv6Prefix] {
        linkLocal.compactMap { IPv6Address($0) }.filter { $0.bytes[0] == 0xfe && $0.bytes[1] >> 6 == 2 }.map {
            IPv6Prefix(address: $0, length: 64)
        }
    }

    /// The interface's kernel settings, by their paths below `/proc/sys/net`.
    func sysctls(of interface: String) throws(Invalid) -> [(path: String, value: String)] {
        var result: [(path: String, value: String)] = []
        for setting in (driverOptions[Self.prefix + "sysctls"] ?? "").split(byte: ",") {
            let (name, value) = setting.cut(byte: "=")
            let parts = name.split(byte: ".")
            guard let value, parts.count == 5, parts[0] == "net", parts[3].uppercased() == "IFNAME",
                !name.contains(byte: "/")
            else {
                throw Invalid(
                    reason: "invalid sysctl '\(setting.prefix(80))'. Write it as net.ipv4.conf.IFNAME.log_martians=1")
            }
            result.append(("\(parts[1])/\(parts[2])/\(interface)/\(parts[4])", String(value)))
        }
        return result
    }
}
