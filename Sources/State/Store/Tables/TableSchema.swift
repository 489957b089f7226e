public import Model

/// The store's description of a table: how rows are decoded, and how they are found besides by their id.
public final class TableSchema: Sendable {
    public let name: String
    /// Whether a name may be given only once. Names are compared without case.
    public let uniqueNames: Bool
    let wakes: TableWakes
    /// The type of its objects.
    let type: ObjectIdentifier
    /// Sorted by name.
    let indexes: [Index]
    let displayName: @Sendable (any AnyRow) -> String?
    private let decodeJSON: @Sendable (_ object: [UInt8], _ version: UInt64) throws -> any AnyRow

    /// A way to find rows: under each of the keys that it gives for a row.
    public struct Index: Sendable {
        public let name: String
        let keys: @Sendable (any AnyRow) -> [String]
    }

    /// A table of `Object`, found also by the keys of each index, which the closures compute.
    public init<Object: ClusterObject>(
        of type: Object.Type, wakes: TableWakes, uniqueNames: Bool = true,
        indexes: [String: @Sendable (Object) -> [String]] = [:]
    ) {
        self.name = Object.table
        self.type = ObjectIdentifier(type)
        self.uniqueNames = uniqueNames
        self.wakes = wakes
        self.indexes = indexes.sorted { $0.key < $1.key }.map { index in
            let keys = index.value
            return Index(name: index.key) { row in keys(Self.typed(row, Object.self).object) }
        }
        self.decodeJSON = { Row(try ObjectCoding.decode(Object.self, from: $0), version: $1, encoded: $0) }
        self.displayName = { Self.typed($0, Object.self).object.name }
    }

    var holdsTasks: Bool { type == ObjectIdentifier(ClusterTask.self) }

    /// Makes a row from `AnyRow.encoded`.
    func decode(_ object: [UInt8], _ version: UInt64) throws -> any AnyRow {
        var records = TaskRecord.Decoder()
        return try decode(object, version, &records)
    }

    /// Makes the next row of a command or a snapshot, whose records name the texts of earlier ones.
    func decode(_ object: [UInt8], _ version: UInt64, _ records: inout TaskRecord.Decoder) throws -> any AnyRow {
        try holdsTasks ? Row.decode(object, version: version, &records) : decodeJSON(object, version)
    }

    /// Rows of a table are only made by that table's schema and by `Transaction`, which both know the type. Only debug builds check it:
    /// rows are read all the time.
    static func typed<Object: ClusterObject>(_ row: any AnyRow, _ type: Object.Type) -> Row<Object> {
        unsafeDowncast(row, to: Row<Object>.self)
    }
}
