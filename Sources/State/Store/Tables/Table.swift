/// The rows of one table with their indexes; a value, cheap to copy.
struct Table: Sendable {
    /// A row under its id.
    struct Entry: Keyed {
        let row: any AnyRow

        var key: String { row.id }
    }

    /// The rows that an index has under one key.
    struct Group: Keyed {
        let key: String
        var rows = SortedMap<Entry>()
    }

    let schema: TableSchema
    private(set) var rows = SortedMap<Entry>()
    /// The sum of the rows' hashes.
    private(set) var hash: UInt64 = 0
    /// By lowercased name.
    private var names = SortedMap<Group>()
    /// In the order of `schema.indexes`.
    private var indexes: [SortedMap<Group>]

    init(schema: TableSchema) {
        self.schema = schema
        self.indexes = schema.indexes.map { _ in SortedMap() }
    }

    func row(_ id: String) -> (any AnyRow)? { rows[id]?.row }

    func rows(named name: String) -> SortedMap<Entry> { names[name.lowercased()]?.rows ?? SortedMap() }

    func rows(in index: String, under key: String) -> SortedMap<Entry> {
        indexes[position(of: index)][key]?.rows ?? SortedMap()
    }

    /// The rows under each key, sorted by key.
    func groups(in index: String) -> SortedMap<Group> { indexes[position(of: index)] }

    /// Keys with rows, sorted.
    func keys(in index: String) -> [String] { indexes[position(of: index)].map(\.key) }

    /// Programmer error to name an index that the schema does not have.
    private func position(of index: String) -> Int {
        guard let position = schema.indexes.firstIndex(where: { $0.name == index }) else {
            preconditionFailure("table \(schema.name) has no index \(index)")
        }
        return position
    }

    /// The row that holds the name already, if it is not the one with this id.
    func holder(ofName name: String, besides id: String) -> (any AnyRow)? {
        guard schema.uniqueNames else { return nil }
        return rows(named: name).first { $0.key != id }?.row
    }

    mutating func put(_ row: any AnyRow) {
        hash &+= row.hash
        let old = rows.put(Entry(row: row))?.row
        if let old { hash &-= old.hash }
        let name = { [displayName = schema.displayName] (row: any AnyRow) in
            displayName(row).map { [$0.lowercased()] } ?? []
        }
        Self.put(row, under: name(row), formerly: old.map(name) ?? [], in: &names)
        for (position, index) in schema.indexes.enumerated() {
            Self.put(row, under: index.keys(row), formerly: old.map(index.keys) ?? [], in: &indexes[position])
        }
    }

    mutating func remove(_ id: String) {
        if let old = rows.remove(id) { unindex(old.row) }
    }

    private mutating func unindex(_ row: any AnyRow) {
        hash &-= row.hash
        if let name = schema.displayName(row) { Self.remove(row, under: name.lowercased(), in: &names) }
        for (position, index) in schema.indexes.enumerated() {
            for key in index.keys(row) { Self.remove(row, under: key, in: &indexes[position]) }
        }
    }

    /// Most changes leave a row under its keys.
    private static func put(
        _ row: any AnyRow, under keys: [String], formerly former: [String], in index: inout SortedMap<Group>
    ) {
        for key in former where !keys.contains(key) { remove(row, under: key, in: &index) }
        for key in keys { index.change(key, from: Group(key: key)) { $0.rows.put(Entry(row: row)) } }
    }

    private static func remove(_ row: any AnyRow, under key: String, in index: inout SortedMap<Group>) {
        var isEmpty = false
        index.change(key, from: Group(key: key)) { group in
            group.rows.remove(row.id)
            isEmpty = group.rows.isEmpty
        }
        if isEmpty { index.remove(key) }
    }
}
