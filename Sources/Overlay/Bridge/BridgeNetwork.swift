public import Platform

/// A network of one node: a bridge in the host's namespace, with its subnet and what may pass.
public struct BridgeNetwork: Sendable, Equatable {
    public var id: String
    /// The interface's name.
    public var bridge: String
    /// The bridge's address within the subnet: the default route of its containers.
    public var gateway: IPv4Prefix
    /// The same for IPv6; nil where its containers have none.
    public var ipv6Gateway: IPv6Prefix?
    /// Nil takes that of the host's default route.
    public var mtu: UInt32?
    /// Whether nothing passes between its containers and the outside.
    public var isInternal: Bool
    /// Its containers reach each other by published ports only.
    public var isolatesContainers: Bool
    /// Packets to the outside carry the host's address.
    public var hidesAddresses: Bool

    public init(
        id: String, bridge: String, gateway: IPv4Prefix, ipv6Gateway: IPv6Prefix? = nil, mtu: UInt32? = nil,
        isInternal: Bool = false, isolatesContainers: Bool = false, hidesAddresses: Bool = true
    ) {
        self.id = id
        self.bridge = bridge
        self.gateway = gateway
        self.ipv6Gateway = ipv6Gateway
        self.mtu = mtu
        self.isInternal = isInternal
        self.isolatesContainers = isolatesContainers
        self.hidesAddresses = hidesAddresses
    }

    /// Whether the kernel takes it as the name of an interface (dev_valid_name), and we as that of a file.
    public static func isInterfaceName(_ name: String) -> Bool {
        name.utf8.count <= 15 && NodeNetworkConfiguration.isSafeName(name)
    }
}

/// A container's place on one network.
public struct BridgeEndpoint: Codable, Sendable, Equatable {
    public var networkID: String
    /// The interface's name inside the sandbox: `eth0`.
    public var interface: String
    public var address: IPv4Prefix
    public var ipv6: IPv6Prefix?
    public var mac: MACAddress
    public var options: InterfaceOptions?

    /// - Parameter mac: nil derives it from the address.
    public init(
        networkID: String, interface: String, address: IPv4Prefix, ipv6: IPv6Prefix? = nil, mac: MACAddress? = nil,
        options: InterfaceOptions? = nil
    ) {
        self.options = options
        self.networkID = networkID
        self.interface = interface
        self.address = address
        self.ipv6 = ipv6
        self.mac = mac ?? MACAddress(derivedFrom: address.address)
    }
}

/// A port of a container that is published on the host.
public struct BridgePort: Codable, Sendable, Hashable {
    /// The protocol of a published port.
    public enum Transport: String, Codable, Sendable {
        case tcp, udp, sctp
    }

    public var transport: Transport
    public var containerPort: UInt16
    /// The host's address that it is reached at; `any` stands for all.
    public var hostAddress: IPv4Address
    public var hostPort: UInt16

    public init(_ transport: Transport, _ containerPort: UInt16, on hostAddress: IPv4Address, _ hostPort: UInt16) {
        self.transport = transport
        self.containerPort = containerPort
        self.hostAddress = hostAddress
        self.hostPort = hostPort
    }
}

/// A port of a container that is to be published.
public struct BridgePortRequest: Sendable, Hashable {
    public var transport: BridgePort.Transport
    public var containerPort: UInt16
    public var hostAddress: IPv4Address
    /// The first free one is taken; nil takes one of those that the kernel gives to clients.
    public var hostPorts: ClosedRange<UInt16>?

    public init(
        _ transport: BridgePort.Transport, _ containerPort: UInt16, on hostAddress: IPv4Address = .any,
        _ hostPorts: ClosedRange<UInt16>? = nil
    ) {
        self.transport = transport
        self.containerPort = containerPort
        self.hostAddress = hostAddress
        self.hostPorts = hostPorts
    }

    /// The very port that was published before.
    public init(_ port: BridgePort) {
        self.init(port.transport, port.containerPort, on: port.hostAddress, port.hostPort...port.hostPort)
    }
}

/// A container's network namespace and what it is to be connected to.
public struct BridgeSandbox: Sendable, Equatable {
    /// The container's.
    public var id: String
    public var endpoints: [BridgeEndpoint]
    /// The network with its default route, over which its ports are published. Nil: nothing leaves its networks.
    public var exit: String?
    public var ports: [BridgePortRequest]
    /// Where the host reaches it by other means. Its ports lead there, unless it has an exit.
    public var address: IPv4Address?

    public init(
        id: String, endpoints: [BridgeEndpoint], exit: String?, ports: [BridgePortRequest] = [],
        address: IPv4Address? = nil
    ) {
        self.id = id
        self.endpoints = endpoints
        self.exit = exit
        self.ports = ports
        self.address = address
    }
}
