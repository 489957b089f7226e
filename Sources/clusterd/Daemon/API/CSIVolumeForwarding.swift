import Access
import Agent
import ControlAPI
import Engine
import HTTP
import Model
import Platform
import Store

/// Adds the cluster's CSI volumes to a manager's `/volumes`, as Docker does. A volume of the node wins over one of the same name.
struct CSIVolumeForwarding: Sendable {
    let node: LocalNode
    let cluster: ClusterForwarding

    func intercept(in routes: inout RouteList) {
        let create = routes.route(.post, "/volumes/create").handler
        let inspect = routes.route(.get, "/volumes/{name...}").handler
        let remove = routes.route(.delete, "/volumes/{name...}").handler
        routes.intercept(.post, "/volumes/create") { request in
            var request = request
            let body = try await request.body.collect(upTo: HTTPJSON.defaultLimit)
            request.body = HTTPBody(body)
            let fields = try? RequestJSON.peek(CreationFields.self, into: body)
            if fields?.spec != nil { return try await forward(request, .post, []) }
            if let fields {
                try await overview(for: request)?.checkVolumeOfNode(
                    named: fields.name ?? "", driver: fields.driver ?? "")
            }
            return try await create(request)
        }
        routes.intercept(.get, "/volumes/{name...}") { request in
            guard let volume = try await clusterVolume(of: request) else { return try await inspect(request) }
            return try .json(volume)
        }
        routes.intercept(.delete, "/volumes/{name...}") { request in
            let isOwn = node.agent.engine.containers.volumes.volume(try request.capture("name")) != nil
            try await overview(for: request)?.checkRemoval(of: try request.capture("name"), isOnThisNode: isOwn)
            guard try await clusterVolume(of: request) != nil else { return try await remove(request) }
            return try await forward(request, .delete, [try request.capture("name")])
        }
        routes.intercept(.put, "/volumes/{name}") { try await forward($0, .post, [try $0.capture("name"), "update"]) }
    }

    /// The volumes that `GET /volumes` lists after those of the node.
    func list(for request: HTTPRequest) async throws -> [any Encodable & Sendable] {
        try await overview(for: request)?.list(for: request) ?? []
    }

    /// The fields of `POST /volumes/create` that tell a cluster volume from a volume of the node.
    private struct CreationFields: Decodable {
        struct Present: Decodable {}
        let name: String?
        let driver: String?
        let spec: Present?

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case driver = "Driver"
            case spec = "ClusterVolumeSpec"
        }
    }

    private func overview(for request: HTTPRequest) async throws -> CSIVolumeOverview? {
        try (try? await node.managerRole()).map { try CSIVolumeOverview($0.store.snapshot, for: request) }
    }

    private func clusterVolume(of request: HTTPRequest) async throws -> CSIVolumeOverview.Shown? {
        let name = try request.capture("name")
        return node.agent.engine.containers.volumes.volume(name) == nil
            ? try await overview(for: request)?.shown(name) : nil
    }

    private func forward(_ request: HTTPRequest, _ method: HTTPMethod, _ path: [String]) async throws -> HTTPResponse {
        let target = (["/cluster/csi-volumes"] + path.map(PercentCoding.encode)).joined(separator: "/")
        var forwarded = HTTPRequest(
            method, target, query: request.query.flag("force") ? [("force", "1")] : [], headers: request.headers,
            body: request.body)
        forwarded.peer = request.peer
        return try await cluster.respond(to: forwarded)
    }
}
