public import Overlay
public import Platform

/// The networks of the node's cluster, as containers join them that no service has. The engine knows nothing else of clusters.
public protocol OverlayNetworking: Sendable {
    /// Has a container on exactly these networks; it may be on some already.
    ///
    /// - Throws: what says why it cannot, in words for its user. The container is then on the networks that it was on.
    func connect(_ container: OverlayMember) async throws -> OverlayPlace

    /// Has others find a container by another name. Does nothing for one that is on none of these networks.
    func rename(_ containerID: String, to name: String) async throws

    /// Takes a container off all networks. Does nothing for one that is on none.
    func disconnect(_ containerID: String) async
}

/// A container that asks for places on the cluster's networks.
public struct OverlayMember: Sendable {
    /// A network by name or ID.
    public struct Endpoint: Sendable {
        public var network: String
        public var aliases: [String]
        /// Nil leaves the choice to the managers.
        public var address: IPv4Address?
    }

    public var id: String
    public var name: String
    public var image: String
    public var hostname: String
    public var sandbox: OverlaySandbox
    public var endpoints: [Endpoint]
}

/// The network namespace of a container, as the cluster's networks join it.
public struct OverlaySandbox: Sendable, Equatable {
    public var containerID: String
    /// The file that pins it.
    public var path: String
    /// Whether these networks give the container its way out: no other does.
    public var leadsOut: Bool

    public init(containerID: String, path: String, leadsOut: Bool) {
        self.containerID = containerID
        self.path = path
        self.leadsOut = leadsOut
    }

    /// That of a container as its record has it; nil for one that is on no network of the cluster.
    public init?(_ record: ContainerRecord) {
        guard let path = record.specification.network.namespacePath, record.specification.standalone != nil else {
            return nil
        }
        self.init(containerID: record.id, path: path, leadsOut: record.specification.network.place?.exit == nil)
    }
}

/// A container's place on the cluster's networks.
public struct OverlayPlace: Sendable {
    /// The place on one network.
    public struct Endpoint: Sendable {
        public var networkID: String
        public var networkName: String
        public var address: IPv4Prefix
        /// Nil on networks that have IPv4 only.
        public var ipv6: IPv6Prefix?
        /// Inside the container: `eth0`.
        public var interface: String

        public init(
            networkID: String, networkName: String, address: IPv4Prefix, ipv6: IPv6Prefix? = nil, interface: String
        ) {
            self.networkID = networkID
            self.networkName = networkName
            self.address = address
            self.ipv6 = ipv6
            self.interface = interface
        }
    }

    public var endpoints: [Endpoint]
    /// Its way out, where these networks give it one.
    public var hostLeg: ContainerNetwork.HostLeg?

    public init(endpoints: [Endpoint], hostLeg: ContainerNetwork.HostLeg? = nil) {
        self.endpoints = endpoints
        self.hostLeg = hostLeg
    }
}

extension ContainerPlace.Endpoint {
    init(_ endpoint: OverlayPlace.Endpoint, aliases: [String]) {
        self.init(
            id: Identifier.randomHex(bytes: 32), networkID: endpoint.networkID, networkName: endpoint.networkName,
            interface: endpoint.interface, address: endpoint.address, ipv6: endpoint.ipv6,
            mac: MACAddress(derivedFrom: endpoint.address.address), gateway: nil, aliases: aliases, hasNames: true)
    }
}

extension ContainerRecord {
    /// Whether a container without a service is on this network.
    public func isOn(networkID: String) -> Bool {
        specification.network.place?.endpoints.contains { $0.networkID == networkID } ?? false
    }
}

extension ContainerNetwork {
    /// Notes where a task is on networks of the cluster, for those who look at its container.
    ///
    /// - Parameter ports: of the node that lead to this container alone.
    public mutating func show(_ endpoints: [OverlayPlace.Endpoint], ports: [BridgePort] = []) {
        var place = ContainerPlace(endpoints: endpoints.map { .init($0, aliases: []) })
        place.ports = ports.map(ContainerPlace.Port.init)
        self.place = place
    }
}
