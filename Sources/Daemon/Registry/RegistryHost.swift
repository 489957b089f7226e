import Agent
import DockerAPI
import Engine
import HTTP
import Images
import Platform

/// Serves the cluster's registry on an address of its own, to clients of Docker and OCI registries. Access tokens are their passwords.
struct RegistryHost: Sendable {
    private let server: HTTPServer

    /// - Throws: `ConfigurationError` where the address cannot be used.
    init(
        on address: SocketAddress, of node: LocalNode, _ certificates: APICertificates, _ audit: AuditLog?,
        loop: EventLoop
    ) throws {
        let nodes = node.images.nodes
        let engine = node.agent.engine
        let routes = RepositoryRoutes(
            images: engine.images, downloads: engine.registries.downloads, index: ClusterRepositories(node: node)
        ) { NodeImageSource($0, through: nodes) }
        let discovery = node.discovery
        let gate = AccessGate(
            audit: audit, calls: discovery.calls, isRootOfCluster: node.configuration.apiTLS == nil,
            tokens: { discovery.tokens },
            route: { request in
                AccessGate.Route(rights: RepositoryRoutes.rights(for: request)) { await routes.respond(to: $0) }
            })
        server = HTTPServer(loop: loop, render: Self.answer) { try await gate.respond(to: Self.withToken($0)) }
        var securing: HTTPServer.Securing?
        if !node.configuration.opensAPI { securing = { try await certificates.secure($0) } }
        do {
            let bound = try server.listen(on: address, securing: securing)
            Logger("registry").info("serving the cluster's registry", ["on": bound, "tls": securing != nil])
        } catch {
            throw ConfigurationError(
                "cannot serve the registry: \(error). Use --registry-addr to choose another address or off")
        }
    }

    func shutdown(within limit: Duration) async { await server.shutdown(within: limit) }

    /// The request with the token that a client shows as its password (RFC 7617). The user's name does not matter.
    static func withToken(_ request: HTTPRequest) -> HTTPRequest {
        let (scheme, value) = (request.headers["Authorization"] ?? "").cut(byte: " ")
        guard scheme.lowercased() == "basic", let value else { return request }
        var credentials = RegistryCredentials()
        credentials.userAndPassword = String(value).trimmed
        var request = request
        request.headers["Authorization"] = "Bearer \(credentials.password)"
        return request
    }

    /// The answer to a request that was refused before it came to the registry. Clients send their password only after
    /// a challenge.
    static func answer(_ error: HTTPError) -> HTTPResponse {
        var refusal = RepositoryError(describing: error)
        if error.status == .unauthorized || error.message == AccessTokens.unknown.message {
            refusal = RepositoryError(
                .unauthorized, .unauthorized,
                "log in with an access token as the password ('clusterctl token create' makes one), or use a client certificate",
                headers: ["Www-Authenticate": "Basic realm=\"Martlet\""])
        }
        var response = refusal.response
        response.headers["Docker-Distribution-Api-Version"] = "registry/2.0"
        return response
    }
}
