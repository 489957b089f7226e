/// One instance of a service on one node. Coded as Consul spells it.
public struct CatalogService: Codable, Sendable, Hashable {
    /// How much of the traffic the instance gets, by its health.
    public struct Weights: Codable, Sendable, Hashable {
        public var passing: Int
        public var warning: Int

        public init(passing: Int = 1, warning: Int = 1) {
            self.passing = passing
            self.warning = warning
        }

        enum CodingKeys: String, CodingKey {
            case passing = "Passing"
            case warning = "Warning"
        }
    }

    /// The node's name.
    public var node: String
    /// Unique on its node; case matters.
    public var id: String
    /// The name that clients ask for.
    public var name: String
    public var tags: [String]
    /// An IP address or a host name; empty for the node's address.
    public var address: String
    /// 0 for none.
    public var port: Int
    public var meta: [String: String]
    /// Further addresses, by what they are for.
    public var taggedAddresses: [String: ServiceAddress]
    public var weights: Weights
    /// Whether tags that were written to the catalog stay when the node's agent compares it with what it has.
    public var enableTagOverride: Bool
    /// The cluster's task that it is; nil for what was registered. An extra member.
    public var taskID: String?
    /// Where tasks that share a network with it reach it; nil if it is on no network of the cluster. An extra member.
    public var networks: InstanceNetworks?

    public init(
        node: String, id: String, name: String, tags: [String] = [], address: String = "", port: Int = 0,
        meta: [String: String] = [:], taggedAddresses: [String: ServiceAddress] = [:], weights: Weights = Weights(),
        enableTagOverride: Bool = false, taskID: String? = nil
    ) {
        self.node = node
        self.id = id
        self.name = name
        self.tags = tags
        self.address = address
        self.port = port
        self.meta = meta
        self.taggedAddresses = taggedAddresses
        self.weights = weights
        self.enableTagOverride = enableTagOverride
        self.taskID = taskID
    }

    enum CodingKeys: String, CodingKey {
        case node = "Node"
        case id = "ID"
        case name = "Service"
        case tags = "Tags"
        case address = "Address"
        case port = "Port"
        case meta = "Meta"
        case taggedAddresses = "TaggedAddresses"
        case weights = "Weights"
        case enableTagOverride = "EnableTagOverride"
        case taskID = "TaskID"
        case networks = "Networks"
    }

    /// Only the names are needed; without an ID, the service's name is one.
    public init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        node = try values.decode(String.self, forKey: .node)
        name = try values.decode(String.self, forKey: .name)
        id = try values.decodeIfPresent(String.self, forKey: .id) ?? name
        tags = try values.decodeIfPresent([String].self, forKey: .tags) ?? []
        address = try values.decodeIfPresent(String.self, forKey: .address) ?? ""
        port = try values.decodeIfPresent(Int.self, forKey: .port) ?? 0
        meta = try values.decodeIfPresent([String: String].self, forKey: .meta) ?? [:]
        taggedAddresses = try values.decodeIfPresent([String: ServiceAddress].self, forKey: .taggedAddresses) ?? [:]
        weights = try values.decodeIfPresent(Weights.self, forKey: .weights) ?? Weights()
        enableTagOverride = try values.decodeIfPresent(Bool.self, forKey: .enableTagOverride) ?? false
        taskID = try values.decodeIfPresent(String.self, forKey: .taskID)
        networks = try values.decodeIfPresent(InstanceNetworks.self, forKey: .networks)
    }
}

/// Where an instance is reached for one purpose.
public struct ServiceAddress: Codable, Sendable, Hashable {
    public var address: String
    public var port: Int

    public init(address: String, port: Int) {
        self.address = address
        self.port = port
    }

    enum CodingKeys: String, CodingKey {
        case address = "Address"
        case port = "Port"
    }
}
