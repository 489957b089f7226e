public import Platform

/// A network of the cluster (Engine API `Network`, as `/networks` spells it).
public struct Network: ClusterObject {
    public static let table = "network"

    /// The name of the network that carries published ports to nodes without a local backend.
    public static let ingressName = "ingress"
    /// The name of the network on which the proxy reaches services that have none of their own.
    public static let proxyName = "martlet-proxy"
    /// The name of the network that an administrator's services join if they name none.
    public static let defaultName = "martlet-default"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var networkName: String
    public var scope = "swarm"
    public var driver: String
    public var enableIPv6 = false
    public var ipam: IPAMConfiguration
    public var isInternal: Bool
    public var attachable: Bool
    public var ingress: Bool
    public var options: [String: String]
    public var labels: [String: String]
    /// VXLAN network identifier, 24 bits; nil until the allocator gave one.
    public var vni: UInt32?
    /// The address of each node on the ingress network, or of its proxy on a network with routes, by node ID.
    public var nodeAddresses: [String: String]?
    /// Addresses that were given up lately, and when: a leader who was not there lets them rest all the same.
    public private(set) var restingAddresses: [String: Timestamp]?
    /// The addresses that are kept for proxies whose nodes are away, oldest first. An extra field.
    public var withheld: [WithheldAddresses]?
    /// Whether only proxies can connect to the tasks on it; nil for no. An extra field.
    public var isForProxy: Bool?
    /// True for the default network, which only administrators may join. An extra field.
    public var isDefault: Bool?

    public var name: String? { networkName }

    /// The driver option that asks for encryption. Docker's driver looks only whether it is there.
    public static let encryptionOption = "encrypted"

    /// Whether packets between nodes are encrypted.
    public var isEncrypted: Bool { Self.isEncrypted(options) }

    /// Whether these driver options ask for encryption.
    public static func isEncrypted(_ options: [String: String]) -> Bool {
        options[encryptionOption].map { $0 != "false" } ?? false
    }

    public init(
        id: String, createdAt: Timestamp, name: String, driver: String = "overlay", ipam: IPAMConfiguration = .init(),
        isInternal: Bool = false, attachable: Bool = false, ingress: Bool = false, options: [String: String] = [:],
        labels: [String: String] = [:]
    ) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.networkName = name
        self.driver = driver
        self.ipam = ipam
        self.isInternal = isInternal
        self.attachable = attachable
        self.ingress = ingress
        self.options = options
        self.labels = labels
    }

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case version = "Version"
        case createdAt = "Created"
        case updatedAt = "UpdatedAt"
        case networkName = "Name"
        case scope = "Scope"
        case driver = "Driver"
        case enableIPv6 = "EnableIPv6"
        case ipam = "IPAM"
        case isInternal = "Internal"
        case attachable = "Attachable"
        case ingress = "Ingress"
        case options = "Options"
        case labels = "Labels"
        case vni = "VNI"
        case nodeAddresses = "NodeAddresses"
        case restingAddresses = "RestingAddresses"
        case withheld = "WithheldAddresses"
        case isForProxy = "ForProxy"
        case isDefault = "Default"
    }

    /// How long an address that was given up is remembered: no shorter than it rests.
    public static let restMemory = Duration.seconds(30)
    /// Addresses that are remembered; beyond, those that have rested longest are not.
    public static let restLimit = 256

    /// Notes that addresses (with or without a prefix length) are given up; forgets those that were long ago.
    public mutating func rest(_ addresses: [String], at now: Timestamp) {
        var resting = (restingAddresses ?? [:]).filter { $0.value + Self.restMemory > now }
        for address in addresses { resting[String(address.prefix { $0 != "/" })] = now }
        if resting.count > Self.restLimit {
            let newest = resting.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.prefix(Self.restLimit)
            resting = Dictionary(uniqueKeysWithValues: newest.map { ($0.key, $0.value) })
        }
        restingAddresses = resting.isEmpty ? nil : resting
    }

    /// The network without its resting addresses.
    public var withoutRest: Network {
        var network = self
        network.restingAddresses = nil
        return network
    }
}

/// Where the addresses of a network come from (Engine API `IPAM`).
public struct IPAMConfiguration: Codable, Sendable, Equatable {
    public var driver: String?
    public var options: [String: String]?
    public var config: [Pool]?

    public init(driver: String? = "default", options: [String: String]? = nil, config: [Pool]? = nil) {
        self.driver = driver
        self.options = options
        self.config = config
    }

    enum CodingKeys: String, CodingKey {
        case driver = "Driver"
        case options = "Options"
        case config = "Config"
    }

    /// One range of addresses.
    public struct Pool: Codable, Sendable, Equatable {
        /// A CIDR prefix such as `10.0.1.0/24`.
        public var subnet: String?
        public var gateway: String?
        /// The part of the subnet that containers and services get addresses from; nil for all of it.
        public var ipRange: String?
        /// Addresses that nobody gets, by what has them.
        public var auxiliaryAddresses: [String: String]?

        public init(
            subnet: String?, gateway: String? = nil, ipRange: String? = nil, auxiliaryAddresses: [String: String]? = nil
        ) {
            self.subnet = subnet
            self.gateway = gateway
            self.ipRange = ipRange
            self.auxiliaryAddresses = auxiliaryAddresses
        }

        enum CodingKeys: String, CodingKey {
            case subnet = "Subnet"
            case gateway = "Gateway"
            case ipRange = "IPRange"
            case auxiliaryAddresses = "AuxiliaryAddresses"
        }
    }
}
