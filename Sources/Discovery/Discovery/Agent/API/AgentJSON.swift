/// A service as the agent's API shows it: Consul's `AgentService`.
struct AgentServiceJSON: Encodable {
    let service: CatalogService
    let datacenter: String
    /// A hash of all that is shown; nil if the client does not ask for it.
    var contentHash: String?

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: ConsulMembers.Name.self)
        func put(_ name: String, _ value: some Encodable) throws {
            try members.encode(value, forKey: ConsulMembers.Name(name))
        }
        try put("ID", service.id)
        try put("Service", service.name)
        try put("Tags", service.tags)
        try put("Meta", service.meta)
        try put("Port", service.port)
        try put("Address", service.address)
        let addresses = service.shownAddresses
        if !addresses.isEmpty { try put("TaggedAddresses", addresses) }
        try put("Weights", service.weights)
        try put("EnableTagOverride", service.enableTagOverride)
        try put("Datacenter", datacenter)
        if let contentHash { try put("ContentHash", contentHash) }
    }
}

/// A check as the agent's API shows it: Consul's `HealthCheck`.
struct AgentCheckJSON: Encodable {
    let check: CatalogCheck
    var interval = ""
    var timeout = ""

    init(_ check: CatalogCheck, _ definition: CheckDefinition? = nil) {
        self.check = check
        if let definition, definition.interval > .zero { interval = ConsulDuration(definition.interval).text }
        if let definition, definition.timeout > .zero { timeout = ConsulDuration(definition.timeout).text }
    }

    func encode(to encoder: any Encoder) throws {
        try check.encode(to: encoder)
        var members = encoder.container(keyedBy: ConsulMembers.Name.self)
        func put(_ name: String, _ value: some Encodable) throws {
            try members.encode(value, forKey: ConsulMembers.Name(name))
        }
        try put("Interval", interval)
        try put("Timeout", timeout)
        try put("ExposedPort", 0)
        try put("Definition", [String: String]())
        try put("CreateIndex", 0)
        try put("ModifyIndex", 0)
    }
}

/// How a service of this node stands: Consul's `AgentServiceChecksInfo`.
struct AgentHealthJSON: Encodable {
    /// The worst of the checks, or `maintenance`.
    var status: String
    var checks: [AgentCheckJSON]?
    var service: AgentServiceJSON?

    static let missing = AgentHealthJSON(status: "critical")

    enum CodingKeys: String, CodingKey {
        case status = "AggregatedStatus"
        case checks = "Checks"
        case service = "Service"
    }

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: CodingKeys.self)
        try members.encode(status, forKey: .status)
        // Clients expect them to be there.
        try members.encode(checks, forKey: .checks)
        try members.encode(service, forKey: .service)
    }
}

/// A node as `/v1/agent/members` has it.
struct AgentMemberJSON: Encodable {
    /// Serf's numbers.
    enum Status: Int, Encodable {
        case alive = 1
        case failed = 4
    }

    var name: String
    var address: String
    /// The cluster port, in the place of Serf's.
    var port = 0
    var tags: [String: String]
    var status: Status

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case address = "Addr"
        case port = "Port"
        case tags = "Tags"
        case status = "Status"
        case protocolMin = "ProtocolMin"
        case protocolMax = "ProtocolMax"
        case protocolCurrent = "ProtocolCur"
        case delegateMin = "DelegateMin"
        case delegateMax = "DelegateMax"
        case delegateCurrent = "DelegateCur"
    }

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: CodingKeys.self)
        try members.encode(name, forKey: .name)
        try members.encode(address, forKey: .address)
        try members.encode(port, forKey: .port)
        try members.encode(tags, forKey: .tags)
        try members.encode(status, forKey: .status)
        for (key, number) in [
            (CodingKeys.protocolMin, 1), (.protocolMax, 5), (.protocolCurrent, 2), (.delegateMin, 2), (.delegateMax, 5),
            (.delegateCurrent, 4),
        ] { try members.encode(number, forKey: key) }
    }
}

/// This node as `/v1/agent/self` has it.
struct AgentSelfJSON: Encodable {
    struct Config: Encodable {
        var datacenter: String
        var name: String
        var id: String
        var isServer: Bool
        var version: String

        enum CodingKeys: String, CodingKey {
            case datacenter = "Datacenter"
            case primaryDatacenter = "PrimaryDatacenter"
            case name = "NodeName"
            case id = "NodeID"
            case isServer = "Server"
            case version = "Version"
            case revision = "Revision"
        }

        func encode(to encoder: any Encoder) throws {
            var members = encoder.container(keyedBy: CodingKeys.self)
            try members.encode(datacenter, forKey: .datacenter)
            try members.encode(datacenter, forKey: .primaryDatacenter)
            try members.encode(name, forKey: .name)
            try members.encode(id, forKey: .id)
            try members.encode(isServer, forKey: .isServer)
            try members.encode(version, forKey: .version)
            try members.encode("", forKey: .revision)
        }
    }

    var config: Config
    var member: AgentMemberJSON
    var meta: [String: String]
    var debugConfig: DebugConfig
    var coordinate = Coordinate()
    /// Content for `consul info`.
    var stats: [String: [String: String]] = [:]

    /// The network coordinate of a node that has measured nothing.
    struct Coordinate: Encodable {
        var vector = [Double](repeating: 0, count: 8)
        var (error, adjustment, height): (Double, Double, Double) = (1.5, 0, 0.00001)

        enum CodingKeys: String, CodingKey {
            case vector = "Vec"
            case error = "Error"
            case adjustment = "Adjustment"
            case height = "Height"
        }
    }

    /// Settings of a node that Nomad reads.
    struct DebugConfig: Encodable {
        /// `IP:PORT`; nil if there is no DNS server.
        var dnsAddress: String?

        enum CodingKeys: String, CodingKey {
            case dnsPort = "DNSPort"
            case dnsAddresses = "DNSAddrs"
            case segment = "SegmentName"
            case hasMesh = "ConnectEnabled"
            case grpcPort = "GRPCPort"
        }

        func encode(to encoder: any Encoder) throws {
            var members = encoder.container(keyedBy: CodingKeys.self)
            let port = dnsAddress.flatMap { HostAndPort($0)?.port }
            try members.encode(port ?? -1, forKey: .dnsPort)
            try members.encode(dnsAddress.map { ["tcp://\($0)", "udp://\($0)"] } ?? [], forKey: .dnsAddresses)
            try members.encode("", forKey: .segment)
            try members.encode(false, forKey: .hasMesh)
            try members.encode(-1, forKey: .grpcPort)
        }
    }

    enum CodingKeys: String, CodingKey {
        case config = "Config"
        case member = "Member"
        case meta = "Meta"
        case debugConfig = "DebugConfig"
        case stats = "Stats"
        case coordinate = "Coord"
    }
}
