import HTTP
import Platform
import Registry

/// Serves the cluster's registry on an address of its own, to clients of Docker and OCI registries. Access tokens are their passwords.
struct RegistryHost: Sendable {
    private let server: HTTPServer

    /// - Throws: `ConfigurationError` where the address cannot be used.
    init(
        on address: SocketAddress, of node: LocalNode, _ certificates: APICertificates, _ audit: AuditLog?,
        loop: EventLoop
    ) throws {
        let routes = RepositoryRoutes(node.repositories)
        let discovery = node.discovery
        let gate = AccessGate(
            audit: audit, calls: discovery.calls, isRootOfCluster: node.configuration.apiTLS == nil,
            tokens: { discovery.tokens },
            route: { request in
                AccessGate.Route(rights: RepositoryRoutes.rights(for: request)) { admitted in
                    if let repository = RepositoryRoutes.repository(of: admitted) {
                        try await ImageGuard(node: node).check(admitted, ofRepository: repository)
                    }
                    return await routes.respond(to: admitted)
                }
            })
        server = HTTPServer(loop: loop, render: Self.answer) { try await gate.respond(to: RegistryLogin.withToken($0)) }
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

    /// The response to a request that the gate has refused.
    static func answer(_ error: HTTPError) -> HTTPResponse {
        RegistryLogin.refusal(error, isUnknownToken: error.message == AccessTokens.unknown.message)
    }
}
