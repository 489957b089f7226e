import HTTP
import Model
import Platform
import Store

/// A snapshot for Consul's clients: all keys, the nodes with their services and checks that others registered, and prepared queries. The
/// cluster's own nodes and services are not in it; `clusterctl manager backup` has everything.
struct DiscoverySnapshot: Decodable {
    enum Limits {
        static let bytes = 256 << 20
        /// Operations of one command, and bytes of their keys and values.
        static let operations = 1_000
        static let commandBytes = 1 << 20
    }

    private static let format = 1

    /// As `consul kv export` has it.
    private struct Entry: Decodable {
        var key: String
        var flags: UInt64
        var value: String
    }

    private var format: Int
    private var keys: [Entry]
    private var catalog: String
    /// As clients read and write them. Nil in snapshots of earlier versions.
    let queries: [QueryRequest]?

    // MARK: Saving

    /// - Throws: `HTTPError` 413 where it is too much.
    static func content(of snapshot: Snapshot, _ catalog: Catalog) throws(HTTPError) -> [UInt8] {
        let keys = snapshot.part(KeyValueState.self)
        guard !keys.hasMore(than: Limits.bytes / 2, below: []) else {
            throw HTTPError(.contentTooLarge, "there is too much to save here. Use 'clusterctl manager backup'")
        }
        var json = JSONWriter()
        json.object { json in
            json.member("format", format)
            json.name("keys")
            var entries: [KeyVersion] = []
            keys.forEach(prefix: []) { if !$0.isDeleted { entries.append($0) } }
            json.list(entries) { json, entry in
                json.object { json in
                    json.member("key", String(decoding: entry.key, as: UTF8.self))
                    json.member("flags", entry.flags)
                    json.member("value", Base64.text(entry.value))
                }
            }
            json.member("catalog", Base64.text(CatalogCoding.encoded(registered(snapshot, catalog))))
            json.name("queries")
            // Sessions are not saved, nor what ends with them.
            json.list(snapshot.all(PreparedQuery.self).filter { $0.session.isEmpty }) { json, query in
                QueryJSON.write(query, to: &json)
            }
        }
        // The archive has some bytes of its own.
        guard json.bytes.count <= Limits.bytes - (1 << 20) else {
            throw HTTPError(.contentTooLarge, "there is too much to save here. Use 'clusterctl manager backup'")
        }
        return json.bytes
    }

    /// Nodes that others registered, with all that is on them.
    private static func registered(_ snapshot: Snapshot, _ catalog: Catalog) -> [CatalogChange] {
        let state = snapshot.part(CatalogState.self)
        return state.nodeKeys.filter { isForeign($0, state, catalog, snapshot) }
            .flatMap { state.entries(onNode: $0).map { .put($0.record) } }
    }

    private static func isForeign(
        _ name: CatalogName, _ state: CatalogState, _ catalog: Catalog, _ snapshot: Snapshot
    ) -> Bool {
        let id = catalog.node(named: name.text)?.id ?? ""
        return state.node(named: name) != nil && (id.isEmpty || snapshot.get(Node.self, id) == nil)
    }

    // MARK: Restoring

    enum CodingKeys: String, CodingKey { case format, keys, catalog, queries }

    /// - Throws: `HTTPError` 400.
    init(parsing content: [UInt8]) throws(HTTPError) {
        self = try RequestJSON.peek(DiscoverySnapshot.self, into: content)
        guard format == Self.format else {
            throw HTTPError(.badRequest, "the snapshot was made by a newer version of clusterd")
        }
    }

    /// The changes from the present keys to those of the snapshot, in commands of a bounded size. Sessions stay, and
    /// hold what they hold.
    func commands(for state: KeyValueState) throws(HTTPError) -> [[TransactionOperation]] {
        var wanted: [[UInt8]: (flags: UInt64, value: [UInt8])] = [:]
        for entry in keys {
            try KeyValueRoutes.check(entry.key)
            guard let value = Base64.decode(entry.value), value.count <= KeyValueRoutes.Limits.valueBytes else {
                throw HTTPError(.badRequest, "the value of the key '\(entry.key.prefix(200))' is corrupt")
            }
            wanted[Array(entry.key.utf8)] = (entry.flags, value)
        }
        var operations: [TransactionOperation] = []
        state.forEach(prefix: []) { version in
            guard !version.isDeleted else { return }
            let key = Array(version.key)
            if let same = wanted[key], same.flags == version.flags, same.value[...] == version.value {
                wanted[key] = nil
            } else if wanted[key] == nil {
                operations.append(TransactionOperation(verb: .delete, key: key))
            }
        }
        for (key, content) in wanted.sorted(by: { KeyOrder.isBefore($0.key[...], $1.key[...]) }) {
            var operation = TransactionOperation(verb: .set, key: key)
            (operation.flags, operation.value) = (content.flags, content.value)
            operations.append(operation)
        }
        return Self.batches(operations)
    }

    private static func batches(_ operations: [TransactionOperation]) -> [[TransactionOperation]] {
        var batches: [[TransactionOperation]] = []
        var bytes = Limits.commandBytes
        for operation in operations {
            bytes += operation.key.count + operation.value.count
            if bytes > Limits.commandBytes || batches.last?.count == Limits.operations {
                batches.append([])
                bytes = operation.key.count + operation.value.count
            }
            batches[batches.count - 1].append(operation)
        }
        return batches
    }

    /// The same for what others registered.
    func changes(for snapshot: Snapshot, _ known: Catalog) throws -> [CatalogChange] {
        let wanted = try CatalogCoding.changes(from: Base64.decode(catalog) ?? [])
        let places = Set(
            wanted.compactMap { change -> CatalogPlace? in
                guard case .put(let record) = change else { return nil }
                return CatalogState.place(of: record)
            })
        let state = snapshot.part(CatalogState.self)
        let gone = state.nodeKeys.filter { Self.isForeign($0, state, known, snapshot) }
            .flatMap { state.entries(onNode: $0) }.filter { !places.contains($0.treeKey) }
            .map { CatalogTransaction.removal(of: $0.record) }
        // A node that is another by now is left as it is.
        let puts = wanted.filter { change in
            guard case .put = change else { return false }
            let id = known.node(named: change.node)?.id ?? ""
            return id.isEmpty || snapshot.get(Node.self, id) == nil
        }
        return gone + puts
    }
}
