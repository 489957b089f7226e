public import Model

/// Rows are converted as they are read. A converted row keeps the bytes that were written, so its digest is that of managers that
/// do not know the step.
extension Snapshot {
    /// The steps that the leader has not committed yet.
    public var pendingMigrations: ArraySlice<Migration> { Migration.steps(after: committedMigration) }

    private var committedMigration: Int {
        guard let index = schema.tableIndex(Cluster.self), let row = tables[index].rows.first(where: { _ in true })?.row
        else { return 0 }
        return TableSchema.typed(row, Cluster.self).object.migration ?? 0
    }

    /// Converts all rows of a state that was read from a database, a snapshot or a backup.
    ///
    /// - Throws: `StoreError` `.unknownKind` if a newer version has converted them further.
    mutating func convertRows() throws {
        guard committedMigration <= Migration.latest else {
            throw StoreError(.unknownKind, "migration \(committedMigration) of the state is not known to this version")
        }
        let steps = pendingMigrations
        guard !steps.isEmpty else { return }
        for index in tables.indices {
            for entry in tables[index].rows {
                if let row = entry.row.converted(by: steps) { tables[index].put(row) }
            }
        }
    }
}
