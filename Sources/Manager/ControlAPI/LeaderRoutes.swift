public import Access
import DockerAPI
public import HTTP
import Model

/// The routes that the leader answers. Their handlers get the state as an argument, so that every node knows their rights, also
/// one that has no state.
public struct LeaderRoutes: Sendable {
    package typealias Handler = nonisolated(nonsending) @Sendable (ClusterAPI, HTTPRequest) async throws -> HTTPResponse

    private struct Route: Sendable {
        let method: HTTPMethod
        let pattern: String
        let rights: APIRoute.Rights
        let handler: Handler
    }

    private var all: [Route] = []

    /// The routes of the core, and those of the features.
    package init(with features: [any LeaderFeature]) {
        ServiceRoutes.register(in: &self)
        ServiceVersionRoutes.register(in: &self)
        TaskRoutes.register(in: &self)
        JobRoutes.register(in: &self)
        ClusterUsageRoutes.register(in: &self)
        TaskReportRoutes.register(in: &self)
        AuditRoute.register(in: &self)
        DiagnosisRoute.register(in: &self)
        NodeRoutes.register(in: &self)
        NetworkRoutes.register(in: &self)
        PolicyRoutes.register(in: &self)
        DefaultNetworkRoutes.register(in: &self)
        AddressPoolRoutes.register(in: &self)
        ClientAddressRoutes.register(in: &self)
        ClusterRoutes.register(in: &self)
        ClientCertificateRoutes.register(in: &self)
        FileRoutes<SecretKind>.register(in: &self)
        FileRoutes<ConfigKind>.register(in: &self)
        TokenRoutes.register(in: &self)
        PlacementRoutes.register(in: &self)
        ClusterVolumeRoutes.register(in: &self)
        VolumeOperationRoutes.register(in: &self)
        CSIVolumeRoutes.register(in: &self)
        ProxyRoutes.register(in: &self)
        get("/cluster/images", .read(.image, .all)) { api, request in
            try .json(api.operations.clusterImages(named: request.query["name"]))
        }
        for feature in features { feature.register(in: &self) }
    }

    /// Adds a route whose rights depend on the request.
    package mutating func on(
        _ method: HTTPMethod, _ pattern: String, rights: @escaping APIRoute.Rights, _ handler: @escaping Handler
    ) {
        all.append(Route(method: method, pattern: pattern, rights: rights, handler: handler))
    }

    package mutating func get(_ pattern: String, _ rights: RouteRights, _ handler: @escaping Handler) {
        on(.get, pattern, rights: { _ in rights }, handler)
    }

    package mutating func post(_ pattern: String, _ rights: RouteRights, _ handler: @escaping Handler) {
        on(.post, pattern, rights: { _ in rights }, handler)
    }

    package mutating func delete(_ pattern: String, _ rights: RouteRights, _ handler: @escaping Handler) {
        on(.delete, pattern, rights: { _ in rights }, handler)
    }

    /// The routes as any node serves them: `forward` takes their requests to the leader.
    public func forwarded(by forward: @escaping HTTPHandler) -> [APIRoute] {
        all.map { APIRoute($0.method, $0.pattern, rights: $0.rights, handler: forward) }
    }

    /// The routes as the leader answers them.
    func router(over api: ClusterAPI) -> Router {
        var router = Router(prefixes: APIRoute.prefixes)
        for route in all {
            router.on(route.method, route.pattern) { request in
                var api = api
                api.author = request.headers[CallerName.field]
                return try await route.handler(api, request)
            }
        }
        return router
    }
}
