internal import HTTP
internal import Model
public import Platform
public import Store

/// Has registrations replicated, on the leader.
///
/// The cluster's own nodes and tasks are in the catalog by themselves: nobody registers, changes or removes them here.
public final class LeaderCatalogWriter: CatalogWriter {
    enum Limits {
        /// Changes of one command, and their bytes: further ones are in the next.
        static let changes = 1_000
        static let bytes = 1 << 20
        /// The least time between two searches for registrations under nodes that are gone.
        static let cleaning = Duration.seconds(60)
    }

    private let store: Store
    private let proposer: any Proposer
    private let keeper: CatalogKeeper
    private let log = Logger("catalog")

    /// - Parameter keeper: follows the same store.
    public init(store: Store, proposer: any Proposer, keeper: CatalogKeeper) {
        self.store = store
        self.proposer = proposer
        self.keeper = keeper
    }

    /// Proposes nothing if nothing would change. Up to 1,000 changes are made together or not at all.
    public func write(_ changes: [CatalogChange]) async throws {
        let news = try news(changes)
        // Somebody else may have written the same a moment ago.
        if news.isEmpty { return try await keeper.reach(revision: store.revision) }
        var rest = news[...]
        while !rest.isEmpty {
            var (count, bytes) = (0, 0)
            for change in rest.prefix(Limits.changes) {
                bytes += CatalogCoding.encoded([change]).count
                if count > 0, bytes > Limits.bytes { break }
                count += 1
            }
            try await propose(Array(rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
    }

    private func propose(_ changes: [CatalogChange]) async throws {
        let answer = try await proposer.propose(CatalogCommand.command(changes).encoded)
        guard case .applied(let revision, let output) = try CommandResult(decoding: answer) else {
            throw HTTPError(.conflict, "the catalog did not take the changes. Try again")
        }
        guard output.isEmpty else { throw HTTPError(.badRequest, String(decoding: output, as: UTF8.self)) }
        try await keeper.reach(revision: revision)
    }

    /// The changes that are some, checked.
    private func news(_ changes: [CatalogChange]) throws -> [CatalogChange] {
        let snapshot = store.snapshot
        let catalog = keeper.current
        // As it will be: later changes may need earlier ones.
        var state = snapshot.part(CatalogState.self)
        var news: [CatalogChange] = []
        for change in changes {
            if let change = try Self.take(change, into: &state, catalog, snapshot) { news.append(change) }
        }
        return news
    }

    /// Makes the change in the state.
    ///
    /// - Returns: the change as it is to be replicated; nil if it is none.
    /// - Throws: `HTTPError` 400 for one that is refused.
    static func take(
        _ change: CatalogChange, into state: inout CatalogState, _ catalog: Catalog, _ snapshot: Snapshot
    ) throws -> CatalogChange? {
        let change = try CatalogLimits.checked(change)
        if case .put(let record) = change {
            guard try isOurs(record, state, catalog, snapshot) else { return nil }
        }
        do {
            return try state.apply(change).isEmpty ? nil : change
        } catch {
            throw HTTPError(.badRequest, error.message)
        }
    }

    /// Whether the entry is to be kept: of its own nodes the cluster knows better.
    private static func isOurs(
        _ record: CatalogRecord, _ state: CatalogState, _ catalog: Catalog, _ snapshot: Snapshot
    ) throws -> Bool {
        let known = catalog.node(named: record.node)
        let isMember = known.map { !$0.id.isEmpty && snapshot.get(Node.self, $0.id) != nil } ?? false
        switch record {
        case .node(let node):
            guard isMember, let known else {
                guard node.id.isEmpty || snapshot.get(Node.self, node.id) == nil else {
                    throw HTTPError(
                        .badRequest,
                        "node ID \(node.id) belongs to a node of the cluster. Register \(node.name) under another ID")
                }
                return true
            }
            guard node.id.isEmpty || node.id == known.id else {
                throw HTTPError(
                    .badRequest,
                    "node name \(known.name) belongs to the node \(known.id) at \(known.address), which is in the cluster. "
                        + "Register \(node.address) under another name")
            }
            return false
        case .service(let service):
            if catalog.instance(onNode: service.node, id: service.id)?.service.taskID != nil {
                throw HTTPError(
                    .badRequest, "service ID \(service.id) belongs to a task of the cluster. Use another ID")
            }
        case .check(let check):
            if isMember, check.serviceID.isEmpty, check.id == CatalogCheck.nodeHealth { return false }
        }
        guard isMember || known != nil || state.node(named: CatalogName(record.node)) != nil else {
            throw HTTPError(.badRequest, "node \(record.node) is not known. Register the node with its address first")
        }
        return true
    }

    // MARK: Nodes that are gone

    /// Removes what was registered under nodes that have left the cluster, until the task is cancelled. The leader runs it.
    public func removeLeftovers(on time: any TimeSource) async {
        let loop = ControlLoop(to: "remove services of nodes that are gone", on: time, rest: .fixed(Limits.cleaning))
        await loop.run(watching: [Node.self], in: store) {
            try await clean()
            return nil
        }
    }

    func clean() async throws {
        let snapshot = store.snapshot
        // An entry that is newer than the catalog may be on a node that the catalog lacks too.
        try await keeper.reach(revision: snapshot.revision)
        guard keeper.hasReached(snapshot.revision) else {
            throw HTTPError(.conflict, "the catalog is behind the state")
        }
        let catalog = keeper.current
        let gone = snapshot.part(CatalogState.self).nodeKeys.filter { catalog.node(named: $0.text) == nil }
        guard !gone.isEmpty, !Task.isCancelled else { return }
        log.info("removing services of nodes that are gone", ["nodes": gone.map(\.text).joined(separator: ",")])
        try await write(gone.map { .removeNode($0.text) })
    }
}
