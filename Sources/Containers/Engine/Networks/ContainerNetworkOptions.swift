import Overlay
import Platform

/// A container's networks as requested. Part of `StandaloneOptions`.
struct ContainerNetworkOptions: Codable, Sendable, Equatable {
    /// By the name or ID of the network, as it was given.
    var endpoints: [String: EndpointOptions] = [:]
    /// By the container's port, `80/tcp`.
    var portBindings: [String: [HostConfiguration.PortBinding]] = [:]
    /// `80/tcp`, beside those of the image.
    var exposedPorts: [String] = []
    var publishesAllPorts = false
    var nameServers: [String] = []
    var searchDomains: [String] = []
    var resolverOptions: [String] = []
    /// `CONTAINER[:ALIAS]`
    var links: [String] = []

    /// With those that are said of single networks.
    var allLinks: [String] { links + endpoints.sorted { $0.key < $1.key }.flatMap(\.value.links) }
}

/// A container's place on one network as requested.
struct EndpointOptions: Codable, Sendable, Equatable {
    var address: IPv4Address?
    var ipv6Address: IPv6Address?
    var mac: MACAddress?
    /// More names that it has on the network.
    var aliases: [String] = []
    /// `CONTAINER[:ALIAS]`
    var links: [String] = []
    /// The network with the highest has the default route.
    var priority = 0
    var interface: InterfaceOptions?
}

/// A container's place on the networks of this node, while it runs. Part of `ContainerNetwork`.
struct ContainerPlace: Codable, Sendable, Equatable {
    /// The place on one network.
    struct Endpoint: Codable, Sendable, Equatable {
        var id: String
        var networkID: String
        var networkName: String
        /// Inside the container: `eth0`.
        var interface: String
        var address: IPv4Prefix
        /// Nil on a network that has IPv4 alone.
        var ipv6: IPv6Prefix?
        var mac: MACAddress
        /// Nil on an internal network.
        var gateway: IPv4Address?
        var ipv6Gateway: IPv6Address?
        var aliases: [String]
        /// Whether other containers find it by name.
        var hasNames: Bool
        var options: InterfaceOptions?
    }

    /// A published port.
    struct Port: Codable, Sendable, Equatable {
        var container: ContainerPort
        var hostAddress: IPv4Address
        var hostPort: UInt16
    }

    var endpoints: [Endpoint] = []
    /// The network that its default route leads over.
    var exit: String?
    var ports: [Port] = []
    /// Of the image and the container's own; published or not.
    var exposedPorts: [ContainerPort] = []

    /// The very ports that are published, to publish them again.
    var portRequests: [BridgePortRequest] {
        var seen: Set<BridgePort> = []
        return ports.compactMap { port in
            // An earlier version published one port of the host twice: only the first of the two ever answered.
            let held = BridgePort(port.container.transport, 0, on: port.hostAddress, port.hostPort)
            guard seen.insert(held).inserted else { return nil }
            return BridgePortRequest(
                port.container.transport, port.container.number, on: port.hostAddress, port.hostPort...port.hostPort)
        }
    }

    var gateway: IPv4Address? { endpoints.first { $0.networkID == exit }?.gateway }

    /// Whether the port is published on the IPv6 addresses of the host as well.
    func isOnIPv6(_ port: Port) -> Bool {
        port.hostAddress == .any && endpoints.first { $0.networkID == exit }?.ipv6 != nil
    }
}

extension ContainerPlace.Port {
    init(_ port: BridgePort) {
        self.init(
            container: ContainerPort(number: port.containerPort, transport: port.transport),
            hostAddress: port.hostAddress, hostPort: port.hostPort)
    }
}
