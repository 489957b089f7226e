import DockerAPI
public import Platform

/// A network as `/networks` shows it (Engine API `Network`).
public struct EngineNetwork: Encodable, Sendable {
    struct Pool: Encodable {
        var subnet: String
        var gateway: String?
        var range: String?
        var reserved: [String: String]?
        enum CodingKeys: String, CodingKey {
            case subnet = "Subnet"
            case gateway = "Gateway"
            case range = "IPRange"
            case reserved = "AuxiliaryAddresses"
        }
    }

    struct Addressing: Encodable {
        var driver = "default"
        var options: [String: String] = [:]
        var config: [Pool]
        enum CodingKeys: String, CodingKey {
            case driver = "Driver"
            case options = "Options"
            case config = "Config"
        }
    }

    struct Member: Encodable {
        var name: String
        var endpointID: String
        var mac: String
        var ipv4: String
        var ipv6 = ""

        init(name: String, _ endpoint: ContainerPlace.Endpoint) {
            self.name = name
            endpointID = endpoint.id
            mac = "\(endpoint.mac)"
            ipv4 = "\(endpoint.address)"
            ipv6 = endpoint.ipv6.map { "\($0)" } ?? ""
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case endpointID = "EndpointID"
            case mac = "MacAddress"
            case ipv4 = "IPv4Address"
            case ipv6 = "IPv6Address"
        }
    }

    var name: String
    var id: String
    var created: Timestamp
    var scope = "local"
    var driver: String
    var hasIPv4 = true
    var hasIPv6 = false
    var addressing: Addressing
    var isInternal: Bool
    var isAttachable: Bool
    var isIngress = false
    var template = ["Network": ""]
    var isTemplate = false
    var containers: [String: Member]
    var options: [String: String]
    var labels: [String: String]

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case id = "Id"
        case created = "Created"
        case scope = "Scope"
        case driver = "Driver"
        case hasIPv4 = "EnableIPv4"
        case hasIPv6 = "EnableIPv6"
        case addressing = "IPAM"
        case isInternal = "Internal"
        case isAttachable = "Attachable"
        case isIngress = "Ingress"
        case template = "ConfigFrom"
        case isTemplate = "ConfigOnly"
        case containers = "Containers"
        case options = "Options"
        case labels = "Labels"
    }

    /// A network of the cluster, as a node sees it that has containers there.
    public init(
        clusterNetwork id: String, name: String, createdAt: Timestamp, subnet: IPv4Prefix, gateway: IPv4Address,
        ipv6Subnet: IPv6Prefix? = nil, isInternal: Bool, isAttachable: Bool, isIngress: Bool, options: [String: String],
        labels: [String: String]
    ) {
        self.id = id
        self.name = name
        created = createdAt
        scope = "swarm"
        driver = "overlay"
        addressing = Addressing(config: [Pool(subnet: "\(subnet)", gateway: "\(gateway)")])
        self.isInternal = isInternal
        self.isAttachable = isAttachable
        self.isIngress = isIngress
        containers = [:]
        self.options = options
        self.labels = labels
        if let ipv6Subnet {
            hasIPv6 = true
            let ipv6Gateway = SubnetPair(subnet, ipv6Subnet).address(like: gateway)
            addressing.config.append(Pool(subnet: "\(ipv6Subnet)", gateway: "\(ipv6Gateway)"))
        }
    }

    init(_ network: LocalNetwork, members: [String: LocalNetworks.Member]) {
        name = network.name
        id = network.id
        created = network.createdAt
        driver = network.driver.rawValue
        hasIPv6 = network.ipv6Subnet != nil
        let pool = network.subnet.map { subnet in
            Pool(
                subnet: "\(subnet)", gateway: network.gateway.map { "\($0)" }, range: network.range.map { "\($0)" },
                reserved: network.reserved.isEmpty ? nil : network.reserved.mapValues { "\($0)" })
        }
        let ipv6Pool = network.ipv6Subnet.map { subnet in
            Pool(
                subnet: "\(subnet)", gateway: network.ipv6Gateway.map { "\($0)" },
                range: network.ipv6Range.map { "\($0)" }, reserved: network.ipv6Reserved?.mapValues { "\($0)" })
        }
        addressing = Addressing(config: [pool, ipv6Pool].compactMap { $0 })
        isInternal = network.isInternal
        isAttachable = network.isAttachable
        containers = members.compactMapValues { member in
            member.place.endpoints.first { $0.networkID == network.id }.map { Member(name: member.name, $0) }
        }
        options = network.options
        labels = network.labels
    }
}

extension EngineNetwork {
    /// What users call it by.
    var words: NetworkWords { NetworkWords(id: id, name: name, ignoresCase: false) }

    /// Whether every node has it, or every cluster.
    private var isPredefined: Bool { scope == "local" ? LocalNetwork.isPredefined(name) : isIngress }

    /// Those that a request for a list asks for.
    static func matching(_ filters: QueryFilters, _ networks: [EngineNetwork]) throws -> [EngineNetwork] {
        do { try filters.check("type", among: ["builtin", "custom"]) } catch { throw EngineError(error) }
        let (names, isDangling) = (filters.patterns("name"), try filters.truth("dangling"))
        return networks.filter { network in
            (filters["id"]?.contains { network.id.hasPrefix($0) } ?? true)
                && (names?.contains { $0.matches(network.name) } ?? true)
                && (filters["driver"]?.contains(network.driver) ?? true)
                && (filters["scope"]?.contains(network.scope) ?? true)
                && filters.matchLabels(network.labels)
                && (filters["type"]?.contains(network.isPredefined ? "builtin" : "custom") ?? true)
                && (isDangling.map { $0 == (network.containers.isEmpty && !network.isPredefined) } ?? true)
        }
    }
}
