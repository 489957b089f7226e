internal import Platform
public import Store

/// The entries that clients and agents registered, as they are replicated. What the cluster knows of its own nodes and tasks is not
/// among them: `CatalogDerivation` adds it.
public struct CatalogState: StatePart {
    public static let name = "catalog"

    enum Limits {
        /// Nodes, services and checks at a time; further ones are refused.
        static let entries = 500_000
        /// Of all rows: every node has them in memory.
        static let bytes = 512 << 20
    }

    /// Why the state does not take a change, for the user.
    struct Refusal: Error, Equatable {
        let message: String
    }

    /// A registered node, service or check, by node, kind and ID.
    struct Entry: CatalogPlaced {
        let treeKey: CatalogPlace
        let record: CatalogRecord
    }

    private var entries = OrderedTree<Entry>()
    /// Names of registered nodes by their IDs.
    private var nodeNames: [CatalogName: CatalogName] = [:]
    private var hash: UInt64 = 0
    /// Of all rows.
    private var bytes = 0

    public init() {}

    var count: Int { entries.count }

    func record(at place: CatalogPlace) -> CatalogRecord? { entries.find(place)?.record }

    /// The record as it is kept; equal ones have equal rows.
    func row(at place: CatalogPlace) -> [UInt8]? { record(at: place).map(Self.row) }

    func node(named name: CatalogName) -> CatalogNode? {
        guard case .node(let node)? = record(at: CatalogPlace(first: name, second: Kind.node)) else { return nil }
        return node
    }

    /// The node of this name, its services and its checks.
    func entries(onNode name: CatalogName) -> [Entry] { entries.all(below: name) }

    /// All names under which something is registered, in order.
    var nodeKeys: [CatalogName] {
        var names: [CatalogName] = []
        entries.visit { entry in
            if names.last != entry.treeKey.first { names.append(entry.treeKey.first) }
            return true
        }
        return names
    }

    // MARK: Changes

    /// - Returns: the rows that differ; none if the change is none.
    mutating func apply(_ change: CatalogChange) throws(Refusal) -> [RowWrite] {
        switch change {
        case .put(let record): return try put(record)
        case .removeNode(let name): return remove(entries(onNode: CatalogName(name)).map(\.treeKey))
        case .removeService(let node, let id):
            let place = CatalogPlace(first: CatalogName(node), second: Kind.service, third: CatalogName(exactly: id))
            guard record(at: place) != nil else { return [] }
            let checks = entries.all(below: place.first).filter { entry in
                guard case .check(let check) = entry.record else { return false }
                return CatalogName(exactly: check.serviceID) == place.third
            }
            return remove([place] + checks.map(\.treeKey))
        case .removeCheck(let node, let id):
            let place = CatalogPlace(first: CatalogName(node), second: Kind.check, third: CatalogName(exactly: id))
            return record(at: place) == nil ? [] : remove([place])
        }
    }

    private mutating func put(_ record: CatalogRecord) throws(Refusal) -> [RowWrite] {
        let place = Self.place(of: record)
        let row = Self.row(of: record)
        let old = self.record(at: place).map(Self.row)
        // By their bytes: texts that Swift calls equal may have different ones.
        guard old != row else { return [] }
        guard old != nil || entries.count < Limits.entries else {
            throw Refusal(message: "the catalog is full: it holds \(Limits.entries) entries. Deregister some first")
        }
        guard bytes + row.count - (old?.count ?? 0) <= Limits.bytes else {
            throw Refusal(message: "the catalog is full: it holds \(Limits.bytes >> 20) MiB. Deregister some first")
        }
        var writes: [RowWrite] = []
        switch record {
        case .node(let node):
            // It has another name by now: nothing stays under the old one.
            if !node.id.isEmpty, let former = nodeNames[CatalogName(node.id)], former != place.first {
                writes = remove(entries(onNode: former).map(\.treeKey))
            }
        case .service: break
        case .check(let check):
            let service = CatalogPlace(
                first: place.first, second: Kind.service, third: CatalogName(exactly: check.serviceID))
            guard check.serviceID.isEmpty || self.record(at: service) != nil else {
                throw Refusal(
                    message: "check \(check.id) is of service \(check.serviceID), which is not registered on node "
                        + "\(check.node). Register the service first")
            }
        }
        keep(record, at: place)
        return writes + [RowWrite(part: Self.name, id: Self.id(of: place), row: row)]
    }

    private mutating func remove(_ places: [CatalogPlace]) -> [RowWrite] {
        for place in places { drop(place) }
        return places.map { RowWrite(part: Self.name, id: Self.id(of: $0), row: nil) }
    }

    private mutating func keep(_ record: CatalogRecord, at place: CatalogPlace) {
        drop(place)
        entries.put(Entry(treeKey: place, record: record))
        let row = Self.row(of: record)
        hash &+= RowHash.of(Self.name, id: Self.id(of: place), row: row)
        bytes += row.count
        if case .node(let node) = record, !node.id.isEmpty { nodeNames[CatalogName(node.id)] = place.first }
    }

    private mutating func drop(_ place: CatalogPlace) {
        guard let record = record(at: place) else { return }
        let row = Self.row(of: record)
        hash &-= RowHash.of(Self.name, id: Self.id(of: place), row: row)
        bytes -= row.count
        entries.remove(place)
        guard case .node(let node) = record, nodeNames[CatalogName(node.id)] == place.first else { return }
        nodeNames[CatalogName(node.id)] = nil
    }

    // MARK: Rows

    /// The kinds of entries, as they stand in places and rows' IDs.
    enum Kind {
        static let node = CatalogName(exactly: "1")
        static let service = CatalogName(exactly: "2")
        static let check = CatalogName(exactly: "3")
    }

    static func place(of record: CatalogRecord) -> CatalogPlace {
        let node = CatalogName(record.node)
        return switch record {
        case .node: CatalogPlace(first: node, second: Kind.node)
        case .service(let service):
            CatalogPlace(first: node, second: Kind.service, third: CatalogName(exactly: service.id))
        case .check(let check): CatalogPlace(first: node, second: Kind.check, third: CatalogName(exactly: check.id))
        }
    }

    /// The node's name, a zero, the kind's digit and the ID. Names have no zeros.
    static func id(of place: CatalogPlace) -> [UInt8] {
        Array(place.first.text.utf8) + [0] + Array(place.second.text.utf8) + Array(place.third.text.utf8)
    }

    /// Nil for what is no row's ID.
    static func place(ofRow id: [UInt8]) -> CatalogPlace? {
        guard let end = id.firstIndex(of: 0), end + 1 < id.count else { return nil }
        func name(_ bytes: ArraySlice<UInt8>) -> CatalogName {
            CatalogName(exactly: String(decoding: bytes, as: UTF8.self))
        }
        return CatalogPlace(first: name(id[..<end]), second: name(id[end + 1...end + 1]), third: name(id[(end + 2)...]))
    }

    private static func row(of record: CatalogRecord) -> [UInt8] { CatalogCoding.encoded([.put(record)]) }

    /// Takes a row back in, as it was given out; throws `StoreError` `.malformed`.
    public mutating func load(id: [UInt8], row: [UInt8]) throws {
        let changes = try CatalogCoding.changes(from: row)
        guard changes.count == 1, case .put(let record) = changes[0], Self.id(of: Self.place(of: record)) == id else {
            throw StoreError(.malformed, "an entry of the catalog is stored under the ID of another")
        }
        keep(record, at: Self.place(of: record))
    }

    public var rowsHash: UInt64 { hash }

    /// By node, kind and ID.
    public func rows(
        after place: [UInt8]?, _ body: (_ id: [UInt8], _ row: [UInt8]) throws -> Bool
    ) rethrows -> [UInt8]? {
        let start = place.flatMap(Self.place(ofRow:))
        var last: [UInt8]?
        try entries.visit(from: start) { entry in
            let id = Self.id(of: entry.treeKey)
            if try id == place || body(id, Self.row(of: entry.record)) { return true }
            last = id
            return false
        }
        return last
    }
}
