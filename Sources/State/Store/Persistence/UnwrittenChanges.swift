/// Changes of the state since the database was last written.
struct UnwrittenChanges: Sendable {
    /// Rows that differ from the database's.
    private(set) var rows: Set<Store.RowKey> = []
    /// Changes of rows of parts, in order.
    private(set) var rowWrites: [RowWrite] = []
    /// The database is to be written as a whole.
    private(set) var isAll = false
    private var isScheduled = false
    /// There is too much to wait for it.
    private var isHurried = false

    mutating func add(_ changes: [Change], _ rowWrites: [RowWrite]) {
        // What is written as a whole has them.
        guard !isAll else { return }
        for change in changes { rows.insert(Store.RowKey(table: change.table, id: change.id)) }
        self.rowWrites += rowWrites
    }

    mutating func addAll() { (isAll, rows, rowWrites) = (true, [], []) }

    /// Takes out everything, to write it now.
    mutating func take() -> UnwrittenChanges {
        defer { self = UnwrittenChanges() }
        return self
    }

    /// Takes back what could not be written. Where that goes on for long, the whole state is written in its place: it takes no room.
    mutating func putBack(_ taken: UnwrittenChanges) {
        guard !isAll, !taken.isAll, taken.rowWrites.count + rowWrites.count <= FlushLimits.mostRows else {
            return addAll()
        }
        rows.formUnion(taken.rows)
        rowWrites = taken.rowWrites + rowWrites
    }

    /// When to write: `delay` from now, or at once where much has come together. Nil if an earlier call does it.
    mutating func schedule(after delay: Duration) -> Duration? {
        if rowWrites.count >= FlushLimits.rows, !isHurried {
            isHurried = true
            return .zero
        }
        defer { isScheduled = true }
        return isScheduled ? nil : delay
    }
}
