import Access
import Agent
import DockerAPI
import Engine
import HTTP
import Model
import Platform
import Store

/// Engine API `/networks`: the networks of this node and, on a manager, those of the cluster.
struct NetworkRoutes: Sendable {
    private enum Limits {
        static let list = 64 << 20
        /// The digits of an ID that lists show.
        static let shortID = 12
    }

    let node: LocalNode
    let cluster: ClusterForwarding
    private let local: LocalNetworkRoutes
    private let localRouter: Router

    init(node: LocalNode, cluster: ClusterForwarding) {
        self.node = node
        self.cluster = cluster
        local = LocalNetworkRoutes(node: node.agent.engine) {
            await node.isManager ? [] : await node.agent.worker?.networks.map(EngineNetwork.init) ?? []
        }
        var router = Router(prefixes: APIRoute.prefixes)
        local.register(in: &router)
        localRouter = router
    }

    /// Adds the routes that the leader does not have.
    func register(in routes: inout APIRoutes) {
        let write = RouteRights.write(.network, .all, reach: .never)
        routes.node.post("/networks/{id}/connect", write) { try await answer($0, .write) }
        routes.node.post("/networks/{id}/disconnect", write) { try await answer($0, .write) }
    }

    /// Adds this node's networks to the leader's routes.
    func intercept(in routes: inout RouteList) {
        routes.intercept(.get, "/networks") { try await list($0) }
        routes.intercept(.post, "/networks/create") { try await create($0) }
        routes.intercept(.post, "/networks/prune") { try await prune($0) }
        routes.intercept(.get, "/networks/{id}") { try await answer($0, .read) }
        routes.intercept(.delete, "/networks/{id}") { try await answer($0, .write) }
    }

    /// Lets services name the networks `host` and `none` by the IDs that this node lists. The leader knows only their names.
    func interceptServices(in routes: inout RouteList) {
        for pattern in ["/services/create", "/services/{id}/update"] {
            let handler = routes.route(.post, pattern).handler
            routes.intercept(.post, pattern) { try await handler(namingPredefinedNetworks(in: $0)) }
        }
    }

    private func namingPredefinedNetworks(in given: HTTPRequest) async throws -> HTTPRequest {
        var body = try await given.body.collect(upTo: ServiceSpec.byteLimit)
        for name in NetworkAttachmentConfig.predefined {
            guard let id = await local.id(of: name),
                String(decoding: body, as: UTF8.self).cut(bytes: String(id.prefix(Limits.shortID))).after != nil
            else { continue }
            let named = { (given: NetworkAttachmentConfig) in
                var config = given
                if config.target.utf8.count >= Limits.shortID, id.hasPrefix(bytes: config.target) {
                    config.target = name
                }
                return config
            }
            var spec = try RequestJSON.decode(ServiceSpec.self, from: body)
            spec.networks = spec.networks?.map(named)
            spec.taskTemplate.networks = spec.taskTemplate.networks?.map(named)
            body = try JSON.encode(spec)
        }
        var request = given
        request.body = HTTPBody(body)
        return request
    }

    private static let refusal = HTTPError(
        .forbidden, "Permission denied: a token with labels allows networks of the cluster only. Use the driver overlay"
    )

    /// Whether the caller may use the node's own networks. A call that another manager forwards is about the cluster,
    /// and so is one with a token that is limited to labels.
    private func mayUseLocal(_ request: HTTPRequest, _ access: AccessPolicy.Access) -> Bool {
        if request.peer.nodeID != nil { return false }
        guard let id = request.headers[AccessToken.callerField] else { return true }
        return node.discovery.tokens?.tokens[id]?.policy.allows(access, .network) ?? false
    }

    private var isManager: Bool {
        get async {
            await node.waitUntilStarted()
            return !["inactive", "active/worker"].contains(await node.swarmHeader())
        }
    }

    private func list(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard mayUseLocal(request, .read) else { return try await cluster.respond(to: request) }
        let own = try await localRouter.respond(to: request)
        guard await node.isManager else { return own }
        let others = try await cluster.respond(to: request)
        guard others.status == .ok else { return others }
        let lists = [
            try await own.body.collect(upTo: Limits.list), try await others.body.collect(upTo: Limits.list),
        ]
        return HTTPResponse(headers: ["Content-Type": "application/json"], body: HTTPBody(Self.joined(lists)))
    }

    /// Removes unused networks of this node, and on a manager those of the cluster too.
    private func prune(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard mayUseLocal(request, .write) else { return try await cluster.respond(to: request) }
        let own = try await localRouter.respond(to: request)
        guard await node.isManager else { return own }
        let others = try await cluster.respond(to: request)
        guard others.status == .ok else { return others }
        let (here, there) = (
            try await own.decode(PrunedNetworks.self).names, try await others.decode(PrunedNetworks.self).names
        )
        return try .json(PrunedNetworks(names: (here ?? []) + (there ?? [])))
    }

    /// Joins JSON arrays to one, as they stand.
    static func joined(_ lists: [[UInt8]]) -> [UInt8] {
        let contents = lists.map { list in
            list.drop { $0 != UInt8(ascii: "[") }.dropFirst().reversed().drop { $0 != UInt8(ascii: "]") }.dropFirst()
                .reversed()
        }
        let filled = contents.filter { content in content.contains { !$0.isSpace } }
        return [UInt8(ascii: "[")] + filled.joined(separator: [UInt8(ascii: ",")]) + [UInt8(ascii: "]")]
    }

    private struct ClusterNetwork: Decodable {
        var id: String
        enum CodingKeys: String, CodingKey { case id = "Id" }
    }

    /// Adds to a network of the cluster what only this node knows: its own containers there.
    private func withContainers(_ response: HTTPResponse) async throws -> HTTPResponse {
        let network = try await response.body.collect(upTo: Limits.list)
        let id = try HTTPJSON.decode(ClusterNetwork.self, from: network).id
        let containers = try await local.containers(onNetwork: id)
        return HTTPResponse(
            headers: ["Content-Type": "application/json"], body: HTTPBody(Self.adding(containers, to: network)))
    }

    /// Puts containers into a network that has none yet, both as JSON. Within a string, the quotes would have a backslash.
    static func adding(_ containers: [UInt8], to network: [UInt8]) -> [UInt8] {
        let member = Array(#""Containers":"#.utf8)
        let none = member + Array("{}".utf8)
        guard let place = network.indices.first(where: { network[$0...].starts(with: none) }) else { return network }
        return network[..<place] + member + containers + network[(place + none.count)...]
    }

    private struct Creation: Decodable {
        var name: String?
        var driver: String?
        var scope: String?
        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case driver = "Driver"
            case scope = "Scope"
        }
    }

    /// On a manager, a network is the cluster's unless its driver or scope says otherwise. An empty driver is that of Docker's clients, which
    /// mean `bridge`: `docker compose up` runs containers on such a network.
    private func create(_ request: HTTPRequest) async throws -> HTTPResponse {
        let body = try await request.body.collect(upTo: HTTPJSON.defaultLimit)
        var request = request
        request.body = HTTPBody(body)
        let creation = try RequestJSON.peek(Creation.self, into: body)
        let driver = creation.driver ?? ""
        var isLocal = !driver.isEmpty && driver != "overlay" && creation.scope != "swarm"
        if driver.isEmpty && (creation.scope ?? "") != "swarm" {
            isLocal = creation.scope == "local" || creation.driver != nil ? true : await !isManager
        }
        if let name = creation.name, mayUseLocal(request, .write) {
            try await refuseNameInOtherScope(name, isLocal: isLocal)
        }
        guard isLocal else { return try await cluster.respond(to: request) }
        guard mayUseLocal(request, .write) else { throw Self.refusal }
        return try await localRouter.respond(to: request)
    }

    /// A network of this node would hide the cluster's network of the same name.
    private func refuseNameInOtherScope(_ name: String, isLocal: Bool) async throws {
        let ofCluster = await node.membership?.manager?.store.snapshot.named(Network.self, name) ?? []
        let isTaken = isLocal ? !ofCluster.isEmpty : await local.has(name)
        if isTaken { throw HTTPError(.conflict, "network with name \(name.prefix(200)) already exists") }
    }

    /// A name or whole ID of this node's, then the cluster's, then the beginning of an ID of this node's.
    private func answer(_ request: HTTPRequest, _ access: AccessPolicy.Access) async throws -> HTTPResponse {
        let name = try request.capture("id")
        let scope = request.query["scope"] ?? ""
        let isLocal = scope != "swarm" && mayUseLocal(request, access)
        // Only this node can connect its containers. Asking the leader first would consume the request's body.
        if isLocal, request.method == .post { return try await localRouter.respond(to: request) }
        if isLocal, await local.has(name) { return try await localRouter.respond(to: request) }
        let hasOthers = mayUseLocal(request, access) ? await isManager : true
        if scope != "local" && hasOthers {
            do {
                let response = try await cluster.respond(to: request)
                if response.status == .ok, isLocal, request.method == .get { return try await withContainers(response) }
                if response.status != .notFound || !isLocal { return response }
            } catch let error where isLocal && HTTPError(describing: error).status == .notFound {
                // It may be one of this node's.
            }
        }
        guard isLocal else {
            throw HTTPError(.notFound, "network \(name.prefix(200)) not found", reason: ErrorReason.noSuchNetwork)
        }
        // Managers alone remove networks of the cluster.
        if request.method == .delete, await local.isOfCluster(name) { return try await cluster.respond(to: request) }
        return try await localRouter.respond(to: request)
    }
}

extension EngineNetwork {
    /// A network of the cluster as its nodes know it.
    init(_ network: OverlayNetwork) {
        var options = network.details?.options ?? [:]
        options["com.docker.network.driver.overlay.vxlanid_list"] = "\(network.deviceVNI)"
        self.init(
            clusterNetwork: network.id, name: network.name, createdAt: network.details?.createdAt ?? .zero,
            subnet: network.subnet, gateway: network.gateway, ipv6Subnet: network.ipv6Subnet,
            isInternal: network.isInternal,
            isAttachable: network.details?.isAttachable ?? false, isIngress: network.isIngress, options: options,
            labels: network.details?.labels ?? [:])
    }
}

extension UInt8 {
    fileprivate var isSpace: Bool { self == 0x20 || (0x09...0x0d).contains(self) }
}
