import DockerAPI
import Platform

extension HostConfiguration {
    func applyNetwork(to specification: inout ContainerSpecification) throws(EngineError) {
        let mode = networkMode ?? ""
        specification.standalone?.networkMode = mode.isEmpty || mode == "default" ? "bridge" : mode
        specification.hosts = try (extraHosts ?? []).map(Self.hostsLine)
        var options = ContainerNetworkOptions()
        options.portBindings = (portBindings ?? [:]).mapValues { bindings in
            // Without any, the host's port is free to choose.
            bindings.flatMap { $0.isEmpty ? nil : $0 } ?? [PortBinding()]
        }
        options.publishesAllPorts = publishesAllPorts ?? false
        // Read once more when the container starts.
        _ = try options.portRequests(exposed: [], defaultAddress: .any)
        for server in nameServers ?? [] where IPv4Address(server) == nil && IPv6Address(server) == nil {
            throw EngineError(.invalid, "invalid IP address of a name server: \(server.prefix(60))")
        }
        do {
            try NameFiles.check(searchDomains ?? [], "DNS search domain")
            try NameFiles.check(nameServerOptions ?? [], "DNS option")
            try NameFiles.check(links ?? [], "link")
        } catch { throw EngineError(error) }
        options.nameServers = nameServers ?? []
        options.resolverOptions = nameServerOptions ?? []
        options.searchDomains = searchDomains ?? []
        options.links = links ?? []
        // It is on the network that its mode names until a user disconnects it.
        if let standalone = specification.standalone, standalone.isOnNetworks {
            options.endpoints[standalone.networkMode] = EndpointOptions()
        }
        specification.standalone?.network = options
    }

    mutating func showNetwork(of specification: ContainerSpecification) {
        networkMode =
            specification.standalone?.networkMode ?? specification.network.owner.map { "container:\($0)" }
            ?? (specification.network.namespacePath == nil ? "host" : "default")
        extraHosts = specification.hosts.map { line in
            let words = line.split(byte: " ", maxSplits: 1)
            return words.count == 2 ? "\(words[1]):\(words[0])" : line
        }
        guard let options = specification.standalone?.network else { return }
        portBindings = options.portBindings
        publishesAllPorts = options.publishesAllPorts
        nameServers = options.nameServers
        nameServerOptions = options.resolverOptions
        searchDomains = options.searchDomains
        links = options.links.isEmpty ? nil : options.links.map { ContainerLink($0).text(of: specification.name) }
    }

    /// `NAME:IP` as a line of /etc/hosts. `host-gateway` stands for the host, whose address is known when the container starts.
    private static func hostsLine(_ text: String) throws(EngineError) -> String {
        let parts = text.split(byte: ":", maxSplits: 1)
        guard parts.count == 2, !parts[0].utf8.contains(where: { $0 <= 0x20 || $0 == 0x7F }) else {
            throw EngineError(.invalid, "bad format for add-host: \"\(text.prefix(200))\"")
        }
        let address = parts[1].hasPrefix("[") && parts[1].hasSuffix("]") ? parts[1].dropFirst().dropLast() : parts[1]
        guard address == hostGateway || IPv4Address(address) != nil || IPv6Address(String(address)) != nil else {
            throw EngineError(.invalid, "invalid IP address in add-host: \"\(address.prefix(60))\"")
        }
        return "\(address) \(parts[0])"
    }

    static let hostGateway = "host-gateway"
}
