import HTTP
import Model
import Platform
import Store

/// `/v1/session/...`.
struct SessionRoutes {
    let cluster: any DiscoveryCluster

    /// A `PUT /v1/session/create`, ready for the leader: its node is the one that was asked.
    static func completed(
        _ request: HTTPRequest, node: String
    ) async throws -> (request: HTTPRequest, session: KeySession) {
        let body = try await request.body.collect(upTo: SessionRequest.Limits.bodyBytes)
        var session = try SessionRequest(parsing: body).session
        if session.node.isEmpty { session.node = node }
        var completed = request
        completed.body = HTTPBody(SessionJSON.request(session))
        completed.headers["Content-Type"] = "application/json"
        return (completed, session)
    }

    /// On the leader.
    ///
    /// - Parameter owner: the calling task, if it is one. The session is on that task's node, whichever node the request names.
    nonisolated(nonsending) func create(
        _ session: KeySession, of owner: SessionOwner? = nil
    ) async throws -> DiscoveryAnswer {
        var session = session
        if let owner {
            session.bind(to: owner)
            session.node = try node(of: owner)
        } else {
            session.node = try node(of: session)
        }
        try await checkHealth(of: session)
        session.id = Self.uuid(randomBytes(16))
        let (revision, output) = try await cluster.propose(SessionCommand.create(session))
        switch output.first.flatMap(SessionCommand.Outcome.init) {
        case .done: return DiscoveryAnswer(index: revision, body: Array("{\"ID\":\"\(session.id)\"}".utf8))
        case .tooMany:
            throw HTTPError(
                .serviceUnavailable,
                "the cluster has the maximum of \(SessionState.Limits.sessions) sessions. Destroy some or give them a TTL"
            )
        case .exists, nil: throw HTTPError(.internalServerError, "the session was not created. Try again")
        }
    }

    nonisolated(nonsending) func destroy(_ id: String) async throws -> DiscoveryAnswer {
        let (revision, _) = try await cluster.propose(SessionCommand.destroy([id]))
        // What fails here is done a moment later.
        try? await cluster.sessions.endQueries()
        return DiscoveryAnswer(index: revision, body: Array("true".utf8))
    }

    /// On the leader, which must still be one: another one counts from its own beginning.
    nonisolated(nonsending) func renew(_ id: String) async throws -> DiscoveryAnswer {
        try await cluster.confirmLeadership()
        guard let session = cluster.sessions.renew(id) else {
            throw HTTPError(.notFound, "Session id '\(id)' not found")
        }
        return DiscoveryAnswer(index: session.modify, body: SessionJSON.list([session]))
    }

    /// The name of the task's node in the catalog. The node may be down.
    private func node(of owner: SessionOwner) throws(HTTPError) -> String {
        let snapshot = cluster.store.snapshot
        guard owner.fate(in: snapshot) == .alive, let node = snapshot.get(Node.self, owner.nodeID) else {
            throw HTTPError(.forbidden, "Permission denied: task \(owner.taskID) has exited")
        }
        return cluster.catalog?.keeper.current.node(id: node.id, expecting: node.discoveryName)?.name
            ?? node.discoveryName
    }

    /// The node by its name, which must be up.
    private func node(of session: KeySession) throws(HTTPError) -> String {
        let nodes = cluster.store.snapshot.all(Node.self)
        let named = nodes.filter { $0.discoveryName == session.node || $0.id == session.node }
        // A machine that was installed again has the hostname of its former node, which is down.
        guard let node = named.first(where: { $0.status.state != .down }) ?? named.first else {
            // Others may have registered it.
            if let node = cluster.catalog?.keeper.current.node(named: session.node) {
                // Or it lives beside an older one of its hostname.
                if nodes.contains(where: { $0.id == node.id && $0.status.state != .down }) { return node.name }
                // The cluster does not look after it.
                guard !session.checks.contains(CatalogCheck.nodeHealth) else {
                    throw HTTPError.refusal(
                        "Missing check '\(CatalogCheck.nodeHealth)' registration: set NodeChecks to checks of node "
                            + "'\(node.name)', or to none")
                }
                return node.name
            }
            // A store without nodes is no cluster's, but a test's.
            if nodes.isEmpty { return session.node }
            throw HTTPError.refusal("Missing node registration: node '\(session.node)' not found")
        }
        if node.status.state == .down, session.checks.contains(CatalogCheck.nodeHealth) {
            throw HTTPError.refusal(
                "Check '\(CatalogCheck.nodeHealth)' is in critical state: node '\(session.node)' is down")
        }
        return node.discoveryName
    }

    /// All other checks that it depends on must be registered on its node, and not critical.
    private nonisolated(nonsending) func checkHealth(of session: KeySession) async throws {
        guard !session.otherChecks.isEmpty else { return }
        let keeper = cluster.catalog?.keeper
        try await keeper?.reach(revision: cluster.store.revision)
        for id in session.otherChecks {
            guard let check = keeper?.current.check(onNode: session.node, id: id) else {
                throw HTTPError.refusal("Missing check '\(id)' registration")
            }
            guard check.status != .critical else {
                throw HTTPError.refusal("Check '\(id)' is in critical state")
            }
        }
    }

    /// RFC 9562 section 5.4.
    static func uuid(_ random: [UInt8]) -> String {
        var bytes = random
        bytes[6] = bytes[6] & 0x0f | 0x40
        bytes[8] = bytes[8] & 0x3f | 0x80
        let hex = Array(Digest.hex(bytes))
        let parts = [0..<8, 8..<12, 12..<16, 16..<20, 20..<32].map { String(hex[$0]) }
        return parts.joined(separator: "-")
    }
}
