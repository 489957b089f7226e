public import Platform

/// Everything a node needs to know of the networks it takes part in, as of one revision of the managers' state.
public struct NetworkState: Codable, Sendable, Equatable {
    /// The store revision this was computed from; a lower one than the last applied is ignored.
    public var revision: UInt64
    /// Sorted by id.
    public var networks: [OverlayNetwork]
    /// Ports to open on this node, sorted by transport and port.
    public var publishedPorts: [PublishedPort]
    /// Nil in a cluster without network policies. For agents that take `.policies`.
    public var policies: NetworkPolicies?

    public init(
        revision: UInt64 = 0, networks: [OverlayNetwork] = [], publishedPorts: [PublishedPort] = [],
        policies: NetworkPolicies? = nil
    ) {
        self.revision = revision
        self.networks = networks
        self.publishedPorts = publishedPorts
        self.policies = policies
    }
}

/// One overlay network as its members see it.
public struct OverlayNetwork: Codable, Sendable, Equatable {
    public var id: String
    public var name: String
    /// VXLAN network identifier, 24 bits, and `encryptionMark`.
    public var vni: UInt32
    public var subnet: IPv4Prefix
    /// The bridge's address on every node.
    public var gateway: IPv4Address
    /// Nil: from the route to the peers.
    public var mtu: UInt32?
    /// No default route or egress through it.
    public var isInternal: Bool
    /// Carries published ports to nodes without a local backend.
    public var isIngress: Bool
    /// This node's own address on the ingress network, or that of its proxy on a network with routes.
    public var nodeAddress: IPv4Address?
    /// The same of other nodes, which tasks must be able to answer. Sorted by node id.
    public var nodePeers: [NodePeer]
    /// Sorted by task id; those of this node and of all others. Thousands of nodes get the same, which are encoded once.
    @Shared public var endpoints: [Endpoint]
    /// Sorted by service id.
    public var services: [VirtualService]
    /// Nil in a state that a node has stored without them.
    public var details: Details?
    /// On an encrypted network the nodes that have tasks there and can encrypt; nil on others.
    public var encryptedPeers: [EncryptedPeer]?
    /// Where its containers have IPv6 addresses, which follow from the IPv4 addresses; nil on networks that have IPv4 only.
    public var ipv6Subnet: IPv6Prefix?
    /// Whether only proxies can connect to the tasks on it; nil for no. For agents that take `.routes`.
    public var isForProxy: Bool?
    /// The addresses of the tasks on lost nodes that are being replaced or were given up, sorted; nil if there are none.
    public var lostAddresses: [IPv4Address]?

    /// Both subnets of a network that has IPv6 as well.
    public var subnets: SubnetPair? { ipv6Subnet.map { SubnetPair(subnet, $0) } }

    /// Set in `vni`: packets between nodes are encrypted. No kernel makes a VXLAN device with such a number, so code that
    /// overlooks the mark sends nothing.
    public static let encryptionMark: UInt32 = 1 << 24

    /// Whether packets between nodes are encrypted.
    public var isEncrypted: Bool { vni & Self.encryptionMark != 0 }

    /// The VXLAN network identifier as the kernel takes it.
    public var deviceVNI: UInt32 { vni & ~Self.encryptionMark }

    /// What only users ask for.
    public struct Details: Codable, Sendable, Equatable {
        public var createdAt: Timestamp
        public var isAttachable: Bool
        public var options: [String: String]
        public var labels: [String: String]

        public init(
            createdAt: Timestamp, isAttachable: Bool = false, options: [String: String] = [:],
            labels: [String: String] = [:]
        ) {
            self.createdAt = createdAt
            self.isAttachable = isAttachable
            self.options = options
            self.labels = labels
        }
    }

    public init(
        id: String, name: String, vni: UInt32, subnet: IPv4Prefix, gateway: IPv4Address, mtu: UInt32? = nil,
        isInternal: Bool = false, isIngress: Bool = false, nodeAddress: IPv4Address? = nil, nodePeers: [NodePeer] = [],
        endpoints: [Endpoint] = [], services: [VirtualService] = []
    ) {
        self.id = id
        self.name = name
        self.vni = vni
        self.subnet = subnet
        self.gateway = gateway
        self.mtu = mtu
        self.isInternal = isInternal
        self.isIngress = isIngress
        self.nodeAddress = nodeAddress
        self.nodePeers = nodePeers
        _endpoints = Shared(wrappedValue: endpoints)
        self.services = services
    }
}

/// The leg of another node's ingress router or proxy.
public struct NodePeer: Codable, Sendable, Equatable {
    public var nodeID: String
    /// Where its VXLAN device listens.
    public var tunnelAddress: IPv4Address
    public var address: IPv4Address

    public init(nodeID: String, tunnelAddress: IPv4Address, address: IPv4Address) {
        self.nodeID = nodeID
        self.tunnelAddress = tunnelAddress
        self.address = address
    }
}

/// Another node to which an encrypted network leads.
public struct EncryptedPeer: Codable, Sendable, Equatable {
    public var nodeID: String
    /// On the underlay, and inside the tunnels as well.
    public var address: IPv4Address
    public var end: TunnelEnd

    public init(nodeID: String, address: IPv4Address, end: TunnelEnd) {
        self.nodeID = nodeID
        self.address = address
        self.end = end
    }
}

/// One task's place on one network. Its MAC is `MACAddress(derivedFrom: address)`, 02:42 and the four address bytes.
public struct Endpoint: Codable, Sendable, Equatable {
    public var taskID: String
    /// `web.1.<task id>`
    public var taskName: String
    public var serviceID: String
    public var serviceName: String
    public var nodeID: String
    /// Where the node's VXLAN device listens.
    public var tunnelAddress: IPv4Address
    public var address: IPv4Address
    public var aliases: [String]
    /// Running (and healthy): takes part in load balancing and `tasks.` names. Others keep their place in FDB and neighbours only.
    public var isReady: Bool
    /// Set only for started tasks with a readiness check or a leader check.
    public var role: Role?

    /// What the checks of a task mean for its names and connections. A task with a role keeps its own names while it is not ready.
    public enum Role: UInt8, Codable, Sendable {
        /// It gets no new connections, and its service has no leader check.
        case unready = 1
        /// It leads its service. Its connections are reset when it loses this role.
        case leader
        /// It is ready and does not lead. `followers.` and `tasks.` before the service's name lead to it.
        case follower
        /// It has a leader check, does not lead, and is not ready.
        case candidate
    }

    public init(
        taskID: String, taskName: String, serviceID: String, serviceName: String, nodeID: String,
        tunnelAddress: IPv4Address, address: IPv4Address, aliases: [String] = [], isReady: Bool
    ) {
        self.taskID = taskID
        self.taskName = taskName
        self.serviceID = serviceID
        self.serviceName = serviceName
        self.nodeID = nodeID
        self.tunnelAddress = tunnelAddress
        self.address = address
        self.aliases = aliases
        self.isReady = isReady
    }
}

/// A service's name and address on one network; its backends are the ready endpoints with its id.
public struct VirtualService: Codable, Sendable, Equatable {
    public var id: String
    public var name: String
    public var aliases: [String]
    /// Nil in `dnsrr` mode: the name answers with the backends' addresses.
    public var address: IPv4Address?
    /// The stack that it belongs to; nil if there is none.
    public var stack: String?
    /// True while its only task is being replaced: new connections wait for the successor.
    public var expectsTask: Bool?

    /// The label of services and containers that names their stack.
    public static let stackLabel = "com.docker.stack.namespace"

    public init(id: String, name: String, aliases: [String] = [], address: IPv4Address?, stack: String? = nil) {
        self.stack = stack
        self.id = id
        self.name = name
        self.aliases = aliases
        self.address = address
    }
}

/// A port of this node that leads to a service.
public struct PublishedPort: Codable, Sendable, Equatable {
    public var serviceID: String
    public var transport: TransportProtocol
    public var port: UInt16
    public var targetPort: UInt16
    /// Set in host mode: only this local task is behind the port. Nil in ingress mode: every ready endpoint of the
    /// service on the ingress network, local ones first.
    public var hostTaskID: String?
    /// The `hostTaskID` of a port whose task is not ready. The port stays reserved, and has no backend.
    public static let noTask = ""
    /// Whether it is open on 127.0.0.1 alone; nil for no. For agents that take `.localPorts`.
    public var isLocal: Bool?
    /// The ranges of the node's addresses on which it is open, sorted; nil for all, and where `isLocal` is set.
    public var addresses: [IPv4Prefix]?
    /// See `VirtualService.expectsTask`.
    public var expectsTask: Bool?
    /// True if tasks see the addresses of clients that come through an ingress router.
    public var keepsClientAddress: Bool?
    /// True if local tasks are not preferred.
    public var isSpread: Bool?

    public init(
        serviceID: String, transport: TransportProtocol, port: UInt16, targetPort: UInt16, hostTaskID: String? = nil,
        isLocal: Bool? = nil
    ) {
        self.isLocal = isLocal
        self.serviceID = serviceID
        self.transport = transport
        self.port = port
        self.targetPort = targetPort
        self.hostTaskID = hostTaskID
    }
}
