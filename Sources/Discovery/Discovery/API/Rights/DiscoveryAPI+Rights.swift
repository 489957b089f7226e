import HTTP
import Model
import Store

/// Changes by callers that may change only some prepared queries or sessions. They are checked here, before the leader gets the call.
extension DiscoveryAPI {
    /// Sees to it that this member's state shows what was acknowledged before the call.
    nonisolated(nonsending) func freshen() async throws { try await freshen(try ReadOptions(HTTPQuery())) }

    /// The request, whose body may have been read.
    ///
    /// - Throws: `HTTPError` 403.
    nonisolated(nonsending) func checked(
        _ request: HTTPRequest, changing path: QueryPath
    ) async throws -> HTTPRequest {
        if rights.isAll { return request }
        if case .one(let id) = path {
            try await freshen()
            if let known = cluster.store.snapshot.get(PreparedQuery.self, id) { try rights.check(.write, known) }
        }
        if request.method == .delete { return request }
        let body = try await request.body.collect(upTo: QueryRequest.Limits.bodyBytes)
        let wish = try RequestJSON.decode(QueryRequest.self, from: body)
        let name = wish.name ?? ""
        if !name.isEmpty || wish.template?.type?.isEmpty == false { try rights.check(.write, .query, name) }
        var whole = request
        whole.body = HTTPBody(body)
        return whole
    }

    /// - Throws: `HTTPError` 403.
    nonisolated(nonsending) func checkChange(ofSession id: String) async throws {
        if rights.isAll { return }
        try await freshen()
        if rights.task != nil { return try checkUse(ofSession: id) }
        if let session = cluster.store.snapshot.part(SessionState.self).session(id) {
            try rights.check(.write, .session, session.node)
        }
    }

    /// A task may use only the sessions of its own stack. Other callers may lock keys with any session whose ID they know.
    ///
    /// - Throws: `HTTPError` 403.
    func checkUse(ofSession id: String) throws(HTTPError) {
        guard let task = rights.task, !id.isEmpty,
            let session = cluster.store.snapshot.part(SessionState.self).session(id), !rights.canRead(session)
        else { return }
        throw HTTPError(.forbidden, "Permission denied: session \(id) was not created by a task of \(task.owner)")
    }
}

extension CatalogRights {
    func canRead(_ session: KeySession) -> Bool {
        guard let task else { return allows(.read, .session, session.node) }
        return session.owner?.prefix == task.owner.prefix
    }

    /// A query without a name belongs to whoever knows its ID, as in Consul.
    func check(_ access: AccessPolicy.Access, _ query: PreparedQuery) throws(HTTPError) {
        if let name = query.name { try check(access, .query, name) }
    }
}
