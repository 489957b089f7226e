import DockerAPI
import HTTP
import Overlay
import Platform

/// Where a container is to be connected, as `POST /containers/create` says it beside `HostConfig`.
struct NetworkingRequest: Decodable, Sendable {
    var endpoints: [String: EndpointRequest?]?
    enum CodingKeys: String, CodingKey { case endpoints = "EndpointsConfig" }
}

/// A client's settings of a container's place on a network (Engine API `EndpointSettings`).
struct EndpointRequest: AcceptsWithoutEffect, Sendable {
    /// Fields that `inspect` shows: clients send them back to create a container again.
    static let acceptedWithoutEffect: Set = [
        "DNSNames", "EndpointID", "Gateway", "GlobalIPv6Address", "GlobalIPv6PrefixLen", "IPAddress", "IPPrefixLen",
        "IPv6Gateway", "NetworkID",
    ]

    struct Addresses: Decodable, Sendable {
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
    var mac: String?
    var priority: Int?
    var driverOptions: [String: String]?

    enum CodingKeys: String, CodingKey {
        case addresses = "IPAMConfig"
        case links = "Links"
        case aliases = "Aliases"
        case mac = "MacAddress"
        case priority = "GwPriority"
        case driverOptions = "DriverOpts"
    }

    func options() throws(EngineError) -> EndpointOptions {
        do { try NameFiles.check(links ?? [], "link") } catch { throw EngineError(error) }
        var options = EndpointOptions(aliases: aliases ?? [], links: links ?? [], priority: priority ?? 0)
        if let text = addresses?.ipv4, !text.isEmpty {
            guard let address = IPv4Address(text) else {
                throw EngineError(.invalid, "invalid IPv4 address: \(text.prefix(60))")
            }
            options.address = address
        }
        if let text = addresses?.ipv6, !text.isEmpty {
            guard let address = IPv6Address(text) else {
                throw EngineError(.invalid, "invalid IPv6 address: \(text.prefix(60))")
            }
            options.ipv6Address = address
        }
        options.mac = try Self.mac(mac)
        do {
            options.interface = try InterfaceOptions(
                linkLocal: addresses?.linkLocal ?? [], driverOptions: driverOptions ?? [:])
        } catch {
            throw EngineError(.invalid, error.reason)
        }
        return options
    }

    static func mac(_ text: String?) throws(EngineError) -> MACAddress? {
        guard let text, !text.isEmpty else { return nil }
        // The last bit of the first byte marks a group.
        guard let address = MACAddress(text), address.value >> 40 & 1 == 0 else {
            throw EngineError(.invalid, "invalid MAC address: \(text.prefix(60))")
        }
        return address
    }
}

extension ContainerRequest {
    /// Adds what is said outside of `HostConfig`: endpoints, exposed ports, a MAC address.
    func applyNetworking(to specification: inout ContainerSpecification) throws(EngineError) {
        guard var standalone = specification.standalone else { return }
        var options = standalone.network ?? ContainerNetworkOptions()
        options.exposedPorts = (exposedPorts ?? [:]).keys.sorted()
        for text in options.exposedPorts { _ = try ContainerPort.list(text) }
        if standalone.isOnNetworks {
            for (name, request) in networking?.endpoints ?? [:] {
                let network = name == "default" ? "bridge" : name
                options.endpoints[network] = try request?.options() ?? EndpointOptions()
            }
            let mode = standalone.networkMode
            if let mac = try EndpointRequest.mac(macAddress) { options.endpoints[mode]?.mac = mac }
        }
        standalone.network = options
        specification.standalone = standalone
    }
}

extension StandaloneOptions {
    /// False for one that uses the host's network, another container's, or none.
    var isOnNetworks: Bool { !["host", "none"].contains(networkMode) && joinedContainer == nil }

    /// The requested networks; by default the one that `networkMode` names.
    var networkOptions: ContainerNetworkOptions {
        network ?? ContainerNetworkOptions(endpoints: [networkMode: EndpointOptions()])
    }

    /// The container whose network it uses, by name or ID.
    var joinedContainer: String? {
        networkMode.hasPrefix("container:") ? String(networkMode.dropFirst("container:".count)) : nil
    }
}
