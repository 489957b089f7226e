import Overlay
import Platform

/// A container's place on one network, as containers show it (Engine API `EndpointSettings`).
struct EngineEndpoint: Encodable {
    struct Addresses: Encodable {
        var ipv4: String?
        var ipv6: String?
        var linkLocal: [String]?
        enum CodingKeys: String, CodingKey {
            case ipv4 = "IPv4Address"
            case ipv6 = "IPv6Address"
            case linkLocal = "LinkLocalIPs"
        }
    }

    var addresses: Addresses?
    var links: [String]?
    var aliases: [String]?
    var mac = ""
    var networkID = ""
    var endpointID = ""
    var gateway = ""
    var address = ""
    var prefixLength = 0
    var ipv6Gateway = ""
    var ipv6Address = ""
    var ipv6PrefixLength = 0
    var names: [String]?
    var priority = 0
    var driverOptions: [String: String]?

    enum CodingKeys: String, CodingKey {
        case addresses = "IPAMConfig"
        case links = "Links"
        case aliases = "Aliases"
        case mac = "MacAddress"
        case networkID = "NetworkID"
        case endpointID = "EndpointID"
        case gateway = "Gateway"
        case address = "IPAddress"
        case prefixLength = "IPPrefixLen"
        case names = "DNSNames"
        case priority = "GwPriority"
        case driverOptions = "DriverOpts"
        case ipv6Gateway = "IPv6Gateway"
        case ipv6Address = "GlobalIPv6Address"
        case ipv6PrefixLength = "GlobalIPv6PrefixLen"
    }

    init() {}

    init(_ options: EndpointOptions) {
        let linkLocal = options.interface.flatMap { $0.linkLocal.isEmpty ? nil : $0.linkLocal }
        driverOptions = options.interface?.driverOptions
        mac = options.mac.map { "\($0)" } ?? ""
        if options.address != nil || options.ipv6Address != nil || linkLocal != nil {
            addresses = Addresses(
                ipv4: options.address.map { "\($0)" }, ipv6: options.ipv6Address.map { "\($0)" }, linkLocal: linkLocal)
        }
        links = options.links.isEmpty ? nil : options.links
        aliases = options.aliases.isEmpty ? nil : options.aliases
        priority = options.priority
    }

    mutating func add(_ place: ContainerPlace.Endpoint, of record: ContainerRecord) {
        mac = "\(place.mac)"
        networkID = place.networkID
        endpointID = place.id
        gateway = place.gateway.map { "\($0)" } ?? ""
        address = "\(place.address.address)"
        prefixLength = place.address.length
        ipv6Gateway = place.ipv6Gateway.map { "\($0)" } ?? ""
        ipv6Address = place.ipv6.map { "\($0.address)" } ?? ""
        ipv6PrefixLength = place.ipv6?.length ?? 0
        guard place.hasNames else { return }
        names = [record.name] + place.aliases + [String(record.id.prefix(12))]
        if let hostname = record.specification.hostname { names?.append(hostname) }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        // Clients expect null where there is nothing.
        try container.encode(addresses, forKey: .addresses)
        try container.encode(links, forKey: .links)
        try container.encode(aliases, forKey: .aliases)
        try container.encode(mac, forKey: .mac)
        try container.encode(networkID, forKey: .networkID)
        try container.encode(endpointID, forKey: .endpointID)
        try container.encode(gateway, forKey: .gateway)
        try container.encode(address, forKey: .address)
        try container.encode(prefixLength, forKey: .prefixLength)
        try container.encode(names, forKey: .names)
        try container.encode(priority, forKey: .priority)
        try container.encode(driverOptions, forKey: .driverOptions)
        try container.encode(ipv6Gateway, forKey: .ipv6Gateway)
        try container.encode(ipv6Address, forKey: .ipv6Address)
        try container.encode(ipv6PrefixLength, forKey: .ipv6PrefixLength)
    }
}

/// A port as the list of containers shows it (Engine API `Port`).
struct EnginePort: Encodable, Equatable {
    var address: String?
    var container: UInt16
    var host: UInt16?
    var transport: String

    enum CodingKeys: String, CodingKey {
        case address = "IP"
        case container = "PrivatePort"
        case host = "PublicPort"
        case transport = "Type"
    }
}

/// A container's networks and ports, as `GET /containers/{id}/json` shows them (Engine API `NetworkSettings`).
struct EngineNetworkSettings: Encodable {
    struct Binding: Encodable, Equatable {
        var address: String
        var port: String
        enum CodingKeys: String, CodingKey {
            case address = "HostIp"
            case port = "HostPort"
        }
    }

    /// By name of the network.
    var networks: [String: EngineEndpoint] = [:]
    /// By the container's port; nil for one that is not published.
    var ports: [String: [Binding]?] = [:]
    var sandboxID = ""
    var sandboxKey = ""
    /// On the default network.
    var main: EngineEndpoint

    enum CodingKeys: String, CodingKey {
        case bridge = "Bridge"
        case sandboxID = "SandboxID"
        case sandboxKey = "SandboxKey"
        case ports = "Ports"
        case isHairpin = "HairpinMode"
        case endpointID = "EndpointID"
        case gateway = "Gateway"
        case address = "IPAddress"
        case prefixLength = "IPPrefixLen"
        case mac = "MacAddress"
        case networks = "Networks"
        case ipv6Gateway = "IPv6Gateway"
        case ipv6Address = "GlobalIPv6Address"
        case ipv6PrefixLength = "GlobalIPv6PrefixLen"
    }

    init(_ record: ContainerRecord) {
        networks = Self.networks(of: record)
        main = networks[LocalNetwork.defaultName] ?? EngineEndpoint()
        guard record.isAlive else { return }
        sandboxID = record.id
        sandboxKey = record.specification.network.namespacePath ?? ""
        let place = record.specification.network.place ?? ContainerPlace()
        for port in place.exposedPorts { ports[port.description] = .some(nil) }
        for port in place.ports {
            let addresses = ["\(port.hostAddress)"] + (place.isOnIPv6(port) ? ["::"] : [])
            let bindings = addresses.map { Binding(address: $0, port: "\(port.hostPort)") }
            let others = ports[port.container.description].flatMap { $0 } ?? []
            ports[port.container.description] = others + bindings
        }
    }

    /// By name. One that does not run has a place on them, but no address.
    static func networks(of record: ContainerRecord) -> [String: EngineEndpoint] {
        guard let standalone = record.specification.standalone else { return taskNetworks(of: record) }
        if standalone.joinedContainer != nil { return [:] }
        guard standalone.isOnNetworks else { return [standalone.networkMode: EngineEndpoint()] }
        let options = standalone.networkOptions.endpoints
        guard record.isAlive, let place = record.specification.network.place else {
            return options.mapValues { EngineEndpoint($0) }
        }
        var networks: [String: EngineEndpoint] = [:]
        for endpoint in place.endpoints {
            let name = [endpoint.networkName, endpoint.networkID].first { options[$0] != nil }
            var settings = EngineEndpoint(name.flatMap { options[$0] } ?? EndpointOptions(aliases: endpoint.aliases))
            settings.add(endpoint, of: record)
            networks[endpoint.networkName] = settings
        }
        return networks
    }

    private static func taskNetworks(of record: ContainerRecord) -> [String: EngineEndpoint] {
        guard record.isAlive, let place = record.specification.network.place else { return [:] }
        let networks = place.endpoints.map { endpoint in
            var settings = EngineEndpoint(EndpointOptions(aliases: endpoint.aliases))
            settings.add(endpoint, of: record)
            return (endpoint.networkName, settings)
        }
        return Dictionary(networks) { first, _ in first }
    }

    /// Published ports with the host's, and those that are only exposed.
    static func ports(of record: ContainerRecord) -> [EnginePort] {
        guard record.isAlive, let place = record.specification.network.place else { return [] }
        let published = place.ports.flatMap { port in
            (["\(port.hostAddress)"] + (place.isOnIPv6(port) ? ["::"] : [])).map {
                EnginePort(
                    address: $0, container: port.container.number, host: port.hostPort,
                    transport: port.container.transport.rawValue)
            }
        }
        let bound = Set(place.ports.map(\.container))
        return published
            + place.exposedPorts.filter { !bound.contains($0) }.map {
                EnginePort(container: $0.number, transport: $0.transport.rawValue)
            }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode("", forKey: .bridge)
        try container.encode(sandboxID, forKey: .sandboxID)
        try container.encode(sandboxKey, forKey: .sandboxKey)
        try container.encode(ports, forKey: .ports)
        try container.encode(false, forKey: .isHairpin)
        try container.encode(main.endpointID, forKey: .endpointID)
        try container.encode(main.gateway, forKey: .gateway)
        try container.encode(main.address, forKey: .address)
        try container.encode(main.prefixLength, forKey: .prefixLength)
        try container.encode(main.mac, forKey: .mac)
        try container.encode(main.ipv6Gateway, forKey: .ipv6Gateway)
        try container.encode(main.ipv6Address, forKey: .ipv6Address)
        try container.encode(main.ipv6PrefixLength, forKey: .ipv6PrefixLength)
        try container.encode(networks, forKey: .networks)
    }
}
