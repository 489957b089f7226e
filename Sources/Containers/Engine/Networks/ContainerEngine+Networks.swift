import HTTP
import Images
import Platform

/// Networks of containers: joining, leaving and publishing ports.
extension ContainerEngine {
    /// The record of a container that is about to start, with its network as the runtime needs it.
    func connected(_ record: ContainerRecord) async throws -> ContainerRecord {
        var record = record
        if let name = record.specification.standalone?.joinedContainer { return try joined(record, to: name) }
        record.specification.network = try await networking.attach(try await withImagePorts(record))
        if let gateway = record.specification.network.gateway {
            record.specification.hosts = Self.hosts(record.specification.hosts, gateway: gateway)
        }
        return record
    }

    /// Joins another container: shares its interfaces, name and files of names.
    private func joined(_ record: ContainerRecord, to name: String) throws -> ContainerRecord {
        let other = try find(name)
        guard other.isAlive, let pid = other.process?.pid, other.id != record.id else {
            throw EngineError(.conflict, "cannot join network of a non running container: \(other.id)")
        }
        var record = record
        var network = other.specification.network
        network.place = nil
        if network.isIsolated == true {
            network.isIsolated = nil
            network.namespacePath = "/proc/\(pid)/ns/net"
        }
        record.specification.network = network
        record.specification.hostname = other.specification.hostname ?? String(other.id.prefix(12))
        record.specification.hosts = other.specification.hosts
        return record
    }

    private func withImagePorts(_ record: ContainerRecord) async throws -> ContainerRecord {
        let image = try await images.image(named: record.image.description)
        let exposed = (image.configuration.execution?.exposedPorts ?? [:]).keys
        guard !exposed.isEmpty else { return record }
        var record = record
        var options = record.specification.standalone?.networkOptions ?? ContainerNetworkOptions()
        // What an image says wrongly is not its user's fault.
        options.exposedPorts += exposed.filter { (try? ContainerPort.list($0)) != nil }.sorted()
        record.specification.standalone?.network = options
        return record
    }

    /// The lines of /etc/hosts with the address of the host in place of `host-gateway`.
    static func hosts(_ lines: [String], gateway: IPv4Address) -> [String] {
        lines.map { line in
            line.hasPrefix(HostConfiguration.hostGateway + " ")
                ? "\(gateway)" + line.dropFirst(HostConfiguration.hostGateway.count) : line
        }
    }

    // MARK: Connect and disconnect

    /// Connects a container to a network of this node, at once if it runs.
    func connect(_ name: String, to network: LocalNetwork, _ options: EndpointOptions) async throws {
        guard network.driver == .bridge else {
            _ = try networkable(name)
            throw HTTPError(
                .forbidden, "container cannot be disconnected from host network or connected to \(network.name) network"
            )
        }
        try await connect(name, to: network.name, options, isOn: network.words.contain)
    }

    /// Disconnects a container from a network of this node, at once if it runs.
    func disconnect(_ name: String, from network: LocalNetwork) async throws {
        try await disconnect(name, from: network.name, isOn: network.words.contain)
    }

    /// Connects a container to a network of the cluster, at once if it runs.
    func connect(_ name: String, toCluster network: String, _ options: EndpointOptions) async throws {
        try await connect(name, to: network, options, isOn: clusterWords(for: network, of: name))
    }

    /// Disconnects a container from a network of the cluster, at once if it runs.
    func disconnect(_ name: String, fromCluster network: String) async throws {
        try await disconnect(name, from: network, isOn: clusterWords(for: network, of: name))
    }

    /// Whether a word means the same network, as far as a container that is on it knows. Only managers know the others.
    private func clusterWords(for network: String, of name: String) throws -> (String) -> Bool {
        let known = try networkable(name).specification.network.place?.endpoints.lazy
            .map(\.words).first { $0.contain(network) }
        return { $0 == network || known?.contain($0) == true }
    }

    /// - Parameter isOn: whether a user's word for a network means this one.
    private func connect(
        _ name: String, to network: String, _ options: EndpointOptions, isOn: (String) -> Bool
    ) async throws {
        let id = try await enterNetworkChange(of: name)
        defer { networkChanges.leave(id) }
        let record = try networkable(id)
        var endpoints = Self.endpoints(of: record)
        // A container that does not run gets the new settings.
        guard !record.isAlive || !endpoints.keys.contains(where: isOn) else {
            throw HTTPError(.forbidden, "endpoint with name \(record.name) already exists in network \(network)")
        }
        endpoints[endpoints.keys.first(where: isOn) ?? network] = options
        try await change(record, endpoints)
    }

    private func disconnect(_ name: String, from network: String, isOn: (String) -> Bool) async throws {
        let id = try await enterNetworkChange(of: name)
        defer { networkChanges.leave(id) }
        let record = try networkable(id)
        let endpoints = Self.endpoints(of: record)
        let rest = endpoints.filter { !isOn($0.key) }
        guard rest.count < endpoints.count else {
            throw HTTPError(.forbidden, "container \(record.id) is not connected to network \(network)")
        }
        try await change(record, rest)
    }

    /// Waits until nothing else changes the container's networks. Give `networkChanges` back.
    func enterNetworkChange(of name: String) async throws -> String {
        let id = try networkable(name).id
        await startIsOver(id)
        await networkChanges.enter(id)
        return id
    }

    private func networkable(_ name: String) throws -> ContainerRecord {
        let record = try find(name)
        guard let standalone = record.specification.standalone else {
            throw HTTPError(
                .forbidden, "container \(record.name) belongs to a service: change the networks of the service")
        }
        guard standalone.isOnNetworks else {
            throw HTTPError(
                .forbidden,
                standalone.networkMode == "none"
                    ? "container cannot be connected to multiple networks with one of the networks in private (none) mode"
                    : "container sharing network namespace with another container or host cannot be connected to any other network"
            )
        }
        return record
    }

    private static func endpoints(of record: ContainerRecord) -> [String: EndpointOptions] {
        record.specification.standalone?.networkOptions.endpoints ?? [:]
    }

    func change(_ record: ContainerRecord, _ endpoints: [String: EndpointOptions]) async throws {
        var options = record.specification.standalone?.networkOptions ?? ContainerNetworkOptions()
        options.endpoints = endpoints
        guard record.isAlive else {
            return try update(record.id) { $0.standalone?.network = options }
        }
        var changed = record
        changed.specification.standalone?.network = options
        let network = try await networking.attach(changed)
        try update(record.id) {
            $0.standalone?.network = options
            $0.network = network
            $0.nameNetworks()
        }
        let lines =
            network.gateway.map { Self.hosts(record.specification.hosts, gateway: $0) }
            ?? record.specification.hosts
        let paths = paths(record.id)
        // Written in place: the files are mounted in the container.
        try await runOnThread(named: "hosts") {
            try Files.write(paths.hosts, Array(ContainerBundle.hosts(network, lines).utf8))
            try Files.write(paths.resolver, Array(network.resolverConfiguration.utf8))
        }
    }
}
