import DockerAPI
public import HTTP
import Model
import Platform

/// Engine API `/networks`, as far as it is about this node: its own networks, and those of the cluster that its containers are on.
public struct LocalNetworkRoutes: Sendable {
    private static let filters: Set<String> = ["id", "name", "driver", "scope", "label", "type", "dangling"]

    let node: NodeEngine
    /// Those of the cluster that containers here use; none where a manager tells of all.
    private let clusterNetworks: @Sendable () async -> [EngineNetwork]
    private var networks: LocalNetworks { node.networks }

    public init(node: NodeEngine, clusterNetworks: @escaping @Sendable () async -> [EngineNetwork] = { [] }) {
        self.node = node
        self.clusterNetworks = clusterNetworks
    }

    /// Adds the routes to the router.
    public func register(in router: inout Router) {
        router.get("/networks") { request in
            try .json(try EngineNetwork.matching(try QueryFilters(request, known: Self.filters), await all()))
        }
        router.change(.post, "/networks/create") { try await create($0) }
        router.change(.post, "/networks/prune") { try await prune($0) }
        router.get("/networks/{id}") { request in
            let scope = request.query["scope"] ?? ""
            let known = await all().filter { scope.isEmpty || $0.scope == scope }
            let found = try NetworkWords.find(try request.capture("id"), among: known, by: \.words)
            guard found.scope == "local" else { return try .json(found) }
            // Programs look here for the address by which containers reach this host.
            let network = try await networks.prepared(found.id)
            return try .json(EngineNetwork(network, members: await networks.members(of: network)))
        }
        router.change(.delete, "/networks/{id}") { request in
            try await networks.remove(request.capture("id"))
            return HTTPResponse(.noContent)
        }
        router.change(.post, "/networks/{id}/connect") { try await connect($0) }
        router.change(.post, "/networks/{id}/disconnect") { try await disconnect($0) }
    }

    /// Whether this node has a network of its own of that name or whole ID.
    public func has(_ name: String) async -> Bool { await networks.exact(name) != nil }

    /// The ID of this node's network of that name.
    public func id(of name: String) async -> String? { await networks.exact(name)?.id }

    /// Whether that is a network of the cluster, as far as this node knows.
    public func isOfCluster(_ name: String) async -> Bool {
        (try? NetworkWords.find(name, among: await all(), by: \.words))?.scope == "swarm"
    }

    /// The running containers of this node that are on a network of the cluster, as `Containers` of that network.
    public func containers(onNetwork id: String) async throws -> [UInt8] {
        try JSON.encode(Self.members(of: id, await node.containers.list()))
    }

    private static func members(of id: String, _ containers: [ContainerRecord]) -> [String: EngineNetwork.Member] {
        let places = containers.filter(\.isAlive).compactMap { record in
            record.specification.network.place?.endpoints.first { $0.networkID == id }.map {
                (record.id, EngineNetwork.Member(name: record.name, $0))
            }
        }
        return Dictionary(places) { first, _ in first }
    }

    /// This node's own first.
    private func all() async -> [EngineNetwork] {
        var found: [EngineNetwork] = []
        for network in await networks.list() {
            found.append(EngineNetwork(network, members: await networks.members(of: network)))
        }
        let others = await clusterNetworks()
        if others.isEmpty { return found }
        let containers = await node.containers.list()
        for var network in others {
            network.containers = Self.members(of: network.id, containers)
            found.append(network)
        }
        return found
    }

    private struct Created: Encodable {
        var id: String
        var warning = ""
        enum CodingKeys: String, CodingKey {
            case id = "Id"
            case warning = "Warning"
        }
    }

    private func create(_ request: HTTPRequest) async throws -> HTTPResponse {
        let requested = try await request.decode(NetworkRequest.self)
        if LocalNetwork.isPredefined(requested.name) {
            throw HTTPError(.forbidden, "operation is not permitted on predefined \(requested.name) network")
        }
        let network = try await networks.create(try requested.localNetwork(at: node.time.wall))
        return try .json(Created(id: network.id), status: .created)
    }

    private func prune(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try PruneFilters(request, now: node.time.wall)
        var removed: [String] = []
        for network in await networks.list() where !network.isPredefined {
            guard filters.match(createdAt: network.createdAt, labels: network.labels) else { continue }
            guard await networks.members(of: network).isEmpty else { continue }
            // Somebody may have come in between: then it is in use.
            if (try? await networks.remove(network.id)) != nil { removed.append(network.name) }
        }
        return try .json(PrunedNetworks(names: removed))
    }

    // MARK: Containers

    private struct Connection: Decodable {
        var container: String
        var endpoint: EndpointRequest?
        var force: Bool?
        enum CodingKeys: String, CodingKey {
            case container = "Container"
            case endpoint = "EndpointConfig"
            case force = "Force"
        }
    }

    private func connect(_ request: HTTPRequest) async throws -> HTTPResponse {
        let requested = try await request.decode(Connection.self)
        let name = try request.capture("id")
        if await networks.mayBeOfCluster(name) {
            try await node.containers.connect(
                requested.container, toCluster: name, try requested.endpoint?.options() ?? EndpointOptions())
            return HTTPResponse(.ok)
        }
        let network = try await networks.find(name)
        try await node.containers.connect(
            requested.container, to: network, try requested.endpoint?.options() ?? EndpointOptions())
        return HTTPResponse(.ok)
    }

    private func disconnect(_ request: HTTPRequest) async throws -> HTTPResponse {
        let requested = try await request.decode(Connection.self)
        let name = try request.capture("id")
        if await networks.mayBeOfCluster(name) {
            try await node.containers.disconnect(requested.container, fromCluster: name)
            return HTTPResponse(.ok)
        }
        let network = try await networks.find(name)
        try await node.containers.disconnect(requested.container, from: network)
        return HTTPResponse(.ok)
    }
}
