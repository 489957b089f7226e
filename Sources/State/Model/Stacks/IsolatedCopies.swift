/// A container that has only its own resolver knows the names of its networks. Its node would forward other questions, also from an
/// internal network.
extension ContainerSpec {
    private static let ownResolver = ["127.0.0.11"]

    /// Whether its own resolver is its only name server.
    package var usesOwnResolver: Bool { dnsConfig?.nameservers == Self.ownResolver }

    /// Makes its own resolver its only name server.
    package mutating func useOwnResolver() {
        dnsConfig = dnsConfig ?? DNSConfig()
        dnsConfig?.nameservers = Self.ownResolver
    }
}

extension Mount {
    /// Whether it only reads the node's time zone. Every node has these files, so isolated copies of a stack may keep them.
    package var isTimeZone: Bool {
        type == .bind && readOnly == true
            && ["/etc/localtime", "/etc/timezone", "/usr/share/zoneinfo"].contains(source ?? "")
    }
}
