public import Model

/// What somebody needs to know of each object of a table, kept from state to state: only objects that changed are read again. There may be
/// ten thousand of them, of which one changes.
public struct Projection<Object: ClusterObject, Value: Equatable & Sendable>: Sendable {
    /// An object's value.
    public struct Entry: Sendable {
        public let id: String
        public fileprivate(set) var value: Value
        /// The projection's edition since which the value is what it is.
        public fileprivate(set) var edition: UInt64
        /// A write puts another one in its place.
        fileprivate var row: any AnyRow
    }

    /// Sorted by id.
    public private(set) var entries: [Entry] = []
    /// Another one each time that an object came or went, or a value changed. Other changes of objects leave it as it is.
    public private(set) var edition: UInt64 = 0
    private var stamp: UInt64?
    /// The table's chunks as they were read last.
    private var chunks: [(stamp: UInt64, start: Int)] = []
    private let read: @Sendable (Object) -> Value

    /// - Parameter read: what is kept of an object.
    public init(_ read: @escaping @Sendable (Object) -> Value) { self.read = read }

    /// Takes over what the snapshot has.
    public mutating func follow(_ snapshot: Snapshot) {
        let rows = snapshot.rows(of: Object.self)
        guard rows.stamp != stamp else { return }
        stamp = rows.stamp
        if rows.count != entries.count || !update(rows) { rebuild(rows) }
        var start = 0
        chunks = rows.chunks.map { chunk in
            defer { start += chunk.count }
            return (chunk.stamp, start)
        }
    }

    /// Reads the chunks that were written. False if the table has other objects than before.
    private mutating func update(_ rows: SortedMap<Table.Entry>) -> Bool {
        var start = 0
        let next = edition + 1
        for (index, chunk) in rows.chunks.enumerated() {
            defer { start += chunk.count }
            if index < chunks.count, chunks[index] == (chunk.stamp, start) { continue }
            for offset in 0..<chunk.count where entries[start + offset].row !== chunk[offset].row {
                let (position, row) = (start + offset, chunk[offset].row)
                guard entries[position].id == row.id else { return false }
                entries[position].row = row
                let value = read(TableSchema.typed(row, Object.self).object)
                if entries[position].value == value { continue }
                entries[position].value = value
                entries[position].edition = next
                edition = next
            }
        }
        return true
    }

    /// Copies the entries of unchanged chunks as blocks, and compares only the rows of the others.
    private mutating func rebuild(_ rows: SortedMap<Table.Entry>) {
        let starts: [UInt64: Int] = Dictionary(chunks.map { ($0.stamp, $0.start) }) { first, _ in first }
        edition += 1
        var new: [Entry] = []
        new.reserveCapacity(rows.count)
        var next = 0
        for chunk in rows.chunks {
            if let start = starts[chunk.stamp] {
                next = start + chunk.count
                new += entries[start..<next]
                continue
            }
            for offset in 0..<chunk.count {
                let row = chunk[offset].row
                while next < entries.count, entries[next].row !== row, entries[next].id < row.id { next += 1 }
                if next < entries.count, entries[next].row === row {
                    new.append(entries[next])
                    next += 1
                } else {
                    let value = read(TableSchema.typed(row, Object.self).object)
                    new.append(Entry(id: row.id, value: value, edition: edition, row: row))
                }
            }
        }
        entries = new
    }
}
