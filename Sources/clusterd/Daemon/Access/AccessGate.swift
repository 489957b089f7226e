import Access
import HTTP
import Model
import Platform
import Store

/// The entrance of the API: finds out who calls, refuses what the caller may not do, and records changes in the audit log.
struct AccessGate: Sendable {
    /// The handler of a request, with the rights that it needs.
    struct Route: Sendable {
        let rights: RouteRights
        let handler: HTTPHandler
    }

    var audit: AuditLog?
    let calls: OpenCalls
    /// Whether clients' certificates are those of the cluster, which may revoke them.
    var isRootOfCluster = false
    /// The tokens of this moment; nil if the node is no manager.
    var tokens: @Sendable () -> AccessTokens? = { nil }
    /// Finds the route of a request. One lookup gives both rights and handler, so they cannot disagree about a path.
    let route: @Sendable (HTTPRequest) -> Route

    /// Calls the handler of the request's route if the caller is admitted.
    nonisolated(nonsending) func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        var request = request
        let route = self.route(request)
        if route.rights.audit != .nothing { await request.peer.findPerson(on: calls.time) }
        let caller = try Caller(request, tokens).withStackKeys(for: request, tokens)
        // A connection may outlive the manager that the node was. Nobody would tell it that the certificate was taken back.
        if isRootOfCluster, case .client = caller.identity, tokens() == nil {
            throw HTTPError(
                .serviceUnavailable, "this node is no longer a manager, or is stopping. Use another manager")
        }
        if Self.isTopWithOptions(request, by: caller, to: route) { return try await respondToTop(request) }
        // The manager that forwards a call has recorded it.
        guard let audit, route.rights.audit != .nothing, !caller.isManager else {
            return try await answer(try caller.admit(request, to: route.rights), of: caller, by: route)
        }
        var entry = AuditEntry(request, by: caller, clock: audit.time)
        let result: Result<HTTPResponse, any Error>
        do {
            var admitted = try caller.admit(request, to: route.rights)
            if route.rights.audit == .callAndName { entry.object = try await AuditEntry.object(of: &admitted) }
            result = .success(try await answer(admitted, of: caller, by: route))
        } catch {
            result = .failure(error)
        }
        switch result {
        case .success(let response):
            entry.object = entry.object ?? response.headers[RouteRights.auditedObjectHeader]
            entry.end(response.status)
        case .failure(let error): entry.end(HTTPError(describing: error).status)
        }
        await audit.write(entry)
        return try result.get()
    }

    private func answer(_ request: HTTPRequest, of caller: Caller, by route: Route) async throws -> HTTPResponse {
        guard caller.tokenID != nil || caller.endsAt != nil else { return try await route.handler(request) }
        var request = request
        try await caller.checkTransaction(&request)
        if route.rights.need?.kind == .image, route.rights.reach == .possible {
            request.headers[ReachLimit.networksField] = caller.readableNetworks(
                among: tokens()?.state()?.all(Network.self) ?? [])
        }
        return try await calls.answer(request, needing: route.rights, by: caller, known: tokens, route.handler)
    }
}
