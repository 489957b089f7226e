import HTTP
import Model
import Platform
import Store

/// Prepared queries that come back with a snapshot.
extension QueryRoutes {
    /// As `SessionRoutes.uuid` makes them.
    private static let idBytes = 36

    /// Makes the queries those of a snapshot, in steps, and returns once this node answers them. Queries that end with a session stay, as
    /// sessions do, unless the snapshot has another query of that name.
    func restore(_ wanted: [QueryRequest]) async throws {
        guard wanted.count <= QueryRequest.Limits.queries else {
            throw HTTPError(
                .badRequest, "the snapshot has more than \(QueryRequest.Limits.queries) prepared queries")
        }
        let snapshot = cluster.store.snapshot
        // All of them, before any is changed.
        for wish in wanted { _ = try Self.query(of: wish, in: snapshot, at: WallClock.now()) }
        let names = Dictionary(wanted.map { ($0.id ?? "", CatalogName($0.name ?? "")) }) { first, _ in first }
        let taken = Set(names.values)
        let gone = snapshot.all(PreparedQuery.self).filter { query in
            let isTaken = query.name.map { taken.contains(CatalogName($0)) } ?? false
            return names[query.id] != CatalogName(query.queryName) && (query.session.isEmpty || isTaken)
        }
        var revision = snapshot.revision
        for queries in Self.steps(gone) {
            revision = try await write { transaction in
                for query in queries { transaction.delete(PreparedQuery.self, query.id) }
            }
        }
        for wishes in Self.steps(wanted) {
            revision = try await write { transaction in
                for wish in wishes { try Self.restore(wish, in: &transaction) }
            }
        }
        try await cluster.catalog?.keeper.reach(revision: revision)
    }

    private static func steps<Element>(_ all: [Element]) -> [ArraySlice<Element>] {
        stride(from: 0, to: all.count, by: Command.writesLimit).map { all[$0...].prefix(Command.writesLimit) }
    }

    /// A snapshot has no tokens, and whoever changes a query has to show its token. So a query has its token afterwards only if nothing
    /// else of it has changed.
    private static func restore(_ wish: QueryRequest, in transaction: inout Transaction) throws {
        var query = try query(of: wish, in: transaction.snapshot, at: transaction.now)
        if let former = transaction.get(PreparedQuery.self, query.id) {
            (query.createdAt, query.createdIndex) = (former.createdAt, former.createdIndex)
            (query.updatedAt, query.version, query.tokenID) = (former.updatedAt, former.version, former.tokenID)
            if query == former { return }
            (query.createdIndex, query.tokenID) = (former.createdIndex ?? former.version.index, "")
        }
        try transaction.put(query)
    }

    private static func query(
        of wish: QueryRequest, in snapshot: Snapshot, at now: Timestamp
    ) throws(HTTPError) -> PreparedQuery {
        guard let id = wish.id, id.utf8.count == idBytes else {
            let name = (wish.name ?? "").prefix(200)
            throw HTTPError(.badRequest, "the prepared query '\(name)' of the snapshot has no ID")
        }
        var wish = wish
        wish.token = nil
        return try wish.query(id: id, in: snapshot, at: now)
    }
}
