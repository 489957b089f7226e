import Overlay
import Platform

/// The IPv4 addresses of this host at one moment.
struct HostAddresses: Sendable {
    /// In the kernel's order; loopback among them, the interfaces that this program makes not.
    var interfaces: [(name: String, address: IPv4Address)]
    /// The address from which the host speaks to another one; nil if no route leads there.
    var source: @Sendable (SocketAddress) -> IPv4Address?

    /// An address of documentation networks (RFC 5737): the route there is the default route.
    private static let anywhere = SocketAddress.ipv4(IPv4Address(value: 0xC633_6401), 9)

    static var current: HostAddresses {
        HostAddresses(
            interfaces: NodeAddresses.interfaceAddresses().filter {
                !NodeNetworkConfiguration.isOwnInterface($0.interface)
            }
            .map { ($0.interface, $0.address) },
            source: NodeAddresses.source)
    }

    func has(_ address: IPv4Address) -> Bool { interfaces.contains { $0.address == address } }

    func interface(of address: IPv4Address) -> String? { interfaces.first { $0.address == address }?.name }

    /// The address by which the host reaches these managers, or else the world. Nil without a route: the bridges of other
    /// programs have addresses too.
    func main(towards managers: [SocketAddress]) -> IPv4Address? {
        for target in managers + [Self.anywhere] {
            if let address = source(target), !address.isLoopback, has(address) { return address }
        }
        return nil
    }
}
