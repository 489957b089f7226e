public import Model

/// The store's description of a table: how rows are decoded, and how they are found besides by their id.
public struct TableSchema: Sendable {
    public let name: String
    /// Whether a name may be given only once. Names are compared without case.
    public let uniqueNames: Bool
    /// The `CommandLevel` of the first version that knows it.
    public let level: Int
    let wakes: TableWakes
    /// The type of its objects.
    let type: ObjectIdentifier
    /// Sorted by name.
    let indexes: [Index]
    let decode: @Sendable (_ object: [UInt8], _ version: UInt64) throws -> any AnyRow
    let advance: Advance?
    let displayName: @Sendable (any AnyRow) -> String?

    /// Makes a row from the one before it and from what changed, for objects that are not always written as a whole.
    typealias Advance = @Sendable (_ former: any AnyRow, _ progress: [UInt8], _ version: UInt64) throws -> any AnyRow

    /// A way to find rows: under each of the keys that it gives for a row.
    public struct Index: Sendable {
        public let name: String
        let keys: @Sendable (any AnyRow) -> [String]
    }

    /// A table of `Object`, found also by the keys of each index, which the closures compute.
    ///
    /// - Parameter decode: makes its rows, where that is done in a way of their own.
    public init<Object: ClusterObject>(
        of type: Object.Type, wakes: TableWakes, uniqueNames: Bool = true, level: Int = CommandLevel.first,
        indexes: [String: @Sendable (Object) -> [String]] = [:],
        decode: (@Sendable (_ object: [UInt8], _ version: UInt64) throws -> any AnyRow)? = nil
    ) {
        self.init(
            of: type, wakes: wakes, uniqueNames: uniqueNames, level: level, indexes: indexes, decode: decode,
            advance: nil)
    }

    init<Object: ClusterObject>(
        of type: Object.Type, wakes: TableWakes, uniqueNames: Bool = true, level: Int = CommandLevel.first,
        indexes: [String: @Sendable (Object) -> [String]],
        decode: (@Sendable (_ object: [UInt8], _ version: UInt64) throws -> any AnyRow)?, advance: Advance?
    ) {
        self.name = Object.table
        self.type = ObjectIdentifier(type)
        self.uniqueNames = uniqueNames
        self.level = level
        self.wakes = wakes
        self.indexes = indexes.sorted { $0.key < $1.key }.map { index in
            let keys = index.value
            return Index(name: index.key) { row in keys(Self.typed(row, Object.self).object) }
        }
        self.decode =
            decode ?? { bytes, version in
                Row(try ObjectCoding.decode(Object.self, from: bytes), version: version, encoded: bytes)
            }
        self.advance = advance
        self.displayName = { Self.typed($0, Object.self).object.name }
    }

    /// Rows of a table are only made by that table's schema and by `Transaction`, which both know the type. Only debug builds check it:
    /// rows are read all the time.
    static func typed<Object: ClusterObject>(_ row: any AnyRow, _ type: Object.Type) -> Row<Object> {
        unsafeDowncast(row, to: Row<Object>.self)
    }
}
