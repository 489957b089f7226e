import Overlay
public import Platform

/// A port of a container that is reached at an address of this host.
public struct PublishedPort: Sendable, Hashable {
    /// In the container.
    public var containerPort: UInt16
    /// `tcp`, `udp` or `sctp`.
    public var transport: String
    /// 0.0.0.0 for all addresses.
    public var hostAddress: IPv4Address
    public var hostPort: UInt16

    public init(containerPort: UInt16, transport: String = "tcp", hostAddress: IPv4Address = .any, hostPort: UInt16) {
        self.containerPort = containerPort
        self.transport = transport
        self.hostAddress = hostAddress
        self.hostPort = hostPort
    }
}

extension ContainerRecord {
    /// Its published ports while it runs.
    public var publishedPorts: [PublishedPort] {
        guard isAlive, let place = specification.network.place else { return [] }
        return place.ports.map {
            PublishedPort(
                containerPort: $0.container.number, transport: $0.container.transport.rawValue,
                hostAddress: $0.hostAddress, hostPort: $0.hostPort)
        }
    }
}
