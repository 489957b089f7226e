import HTTP
import Model
import Platform
import Store

/// Changes of prepared queries, on the leader.
struct QueryRoutes {
    let cluster: any DiscoveryCluster

    func change(_ path: QueryPath, _ request: HTTPRequest) async throws -> DiscoveryAnswer {
        switch (request.method, path) {
        case (.post, .all):
            let wish = try await wish(in: request)
            guard (wish.id ?? "").isEmpty else {
                throw HTTPError.refusal("ID must be empty when creating a new prepared query")
            }
            let id = SessionRoutes.uuid(randomBytes(16))
            let revision = try await put(wish, as: id, isNew: true)
            return DiscoveryAnswer(index: revision, body: Array("{\"ID\":\"\(id)\"}".utf8))
        case (.put, .one(let id)):
            return DiscoveryAnswer(index: try await put(try await wish(in: request), as: id, isNew: false))
        case (.delete, .one(let id)):
            let revision = try await write { transaction in
                guard transaction.get(PreparedQuery.self, id) != nil else { throw Self.missing(id) }
                transaction.delete(PreparedQuery.self, id)
            }
            return DiscoveryAnswer(index: revision)
        default: throw HTTPError.methodNotAllowed(request)
        }
    }

    private func wish(in request: HTTPRequest) async throws -> QueryRequest {
        try RequestJSON.decode(
            QueryRequest.self, from: try await request.body.collect(upTo: QueryRequest.Limits.bodyBytes))
    }

    private func put(_ wish: QueryRequest, as id: String, isNew: Bool) async throws -> UInt64 {
        try await write { transaction in
            var query = try wish.query(id: id, in: transaction.snapshot, at: transaction.now)
            if isNew {
                guard transaction.snapshot.count(PreparedQuery.self) < QueryRequest.Limits.queries else {
                    throw HTTPError(
                        .conflict,
                        "there are \(QueryRequest.Limits.queries) prepared queries already. Remove some first")
                }
            } else {
                guard let former = transaction.get(PreparedQuery.self, id) else { throw Self.missing(id) }
                query.createdAt = former.createdAt
                query.createdIndex = former.createdIndex ?? former.version.index
            }
            try transaction.put(query)
        }
    }

    private static func missing(_ id: String) -> HTTPError {
        HTTPError.refusal("Cannot modify non-existent prepared query: '\(id.prefix(100))'")
    }

    /// - Returns: the revision that has it.
    func write(_ body: (inout Transaction) throws -> Void) async throws -> UInt64 {
        do {
            return try await cluster.store.update(through: cluster.proposer, at: WallClock.now(), body).revision
        } catch let error as StoreError where error.conflict?.reason == .nameTaken {
            let name = error.conflict?.name ?? ""
            throw HTTPError.refusal(
                name.isEmpty
                    ? "a query template with an empty name already exists"
                    : "name '\(name)' aliases an existing query name")
        }
    }
}
