internal import Model

/// The state while commands are applied to it one after the other, and what the present one changed so far.
public struct AppliedChanges {
    public private(set) var snapshot: Snapshot
    private(set) var changes: [Change] = []
    private(set) var rowWrites: [RowWrite] = []
    private var isUnchanged = false

    /// The revision that this command makes if it is not rejected.
    public var revision: UInt64 { snapshot.revision + 1 }

    /// Takes the state away, so that it can be changed in place: it is `snapshot`, between two commands.
    init(taking snapshot: inout Snapshot) {
        self.snapshot = snapshot
        (snapshot.tables, snapshot.parts) = ([], [])
    }

    /// Decodes the object by its table and puts it in place.
    ///
    /// - Parameter expected: the version it has now; 0 means that it must not exist; nil that it does not matter.
    mutating func put(
        table name: String, id: String, expected: UInt64?, object: [UInt8], _ records: inout TaskRecord.Decoder
    ) throws {
        let index = try tableIndex(name)
        let old = snapshot.tables[index].row(id)
        try check(old, table: name, id: id, expected: expected)
        let schema = snapshot.tables[index].schema
        let row = try schema.decode(object, revision, &records)
        guard row.id == id else { throw StoreError(.malformed, "\(name) \(id) holds the object \(row.id)") }
        if let title = schema.displayName(row), snapshot.tables[index].holder(ofName: title, besides: id) != nil {
            throw Conflict(.nameTaken, table: name, id: id, name: title)
        }
        replace(old, by: row, in: index)
    }

    /// Changes the status or the desired state of a task, or adds node addresses to a network. It must have the version `expected`.
    mutating func advance(table name: String, id: String, expected: UInt64, progress: [UInt8]) throws {
        let index = try tableIndex(name)
        let old = snapshot.tables[index].row(id)
        try check(old, table: name, id: id, expected: expected)
        let row: any AnyRow
        if let old, snapshot.tables[index].schema.holdsTasks {
            row = try TableSchema.typed(old, ClusterTask.self).advanced(by: progress, version: revision)
        } else if let old, name == Network.table {
            row = try TableSchema.typed(old, Network.self).advanced(by: progress, version: revision)
        } else {
            throw StoreError(.malformed, "\(name) \(id) is written as a whole only")
        }
        replace(old, by: row, in: index)
    }

    private mutating func replace(_ old: (any AnyRow)?, by written: any AnyRow, in table: Int) {
        let steps = snapshot.pendingMigrations
        let row = steps.isEmpty ? written : written.converted(by: steps) ?? written
        snapshot.tables[table].put(row)
        changes.append(Change(table: snapshot.tables[table].schema.name, id: row.id, old: old, new: row))
    }

    /// Removes the object; `expected` as in `put`, and nothing happens where it is gone already and nil was given.
    public mutating func delete(table name: String, id: String, expected: UInt64?) throws {
        let index = try tableIndex(name)
        let old = snapshot.tables[index].row(id)
        try check(old, table: name, id: id, expected: expected)
        guard let old else { return }
        snapshot.tables[index].remove(id)
        changes.append(Change(table: name, id: id, old: old, new: nil))
    }

    /// Names the author of all changes of the present command.
    mutating func attribute(to author: String) {
        for index in changes.indices { changes[index].author = author }
    }

    /// A copy of the part of that type, with what this command did to it.
    public func part<Part: StatePart>(_ type: Part.Type = Part.self) -> Part { snapshot.part(type) }

    /// Takes the part out, so that it can be changed in place, without a copy of what changes. From here until `put` nothing may
    /// be thrown.
    public mutating func take<Part: StatePart>(_ type: Part.Type = Part.self) -> Part {
        let index = index(of: type)
        guard let part = snapshot.parts[index] as? Part else {
            preconditionFailure("part \(Part.name) was taken twice")
        }
        snapshot.parts[index] = AbsentPart()
        return part
    }

    /// Puts the changed part in place; `writes` are the rows that differ. A command that does so is not rejected afterwards.
    public mutating func put<Part: StatePart>(_ part: consuming Part, writes: consuming [RowWrite]) {
        snapshot.parts[index(of: Part.self)] = part
        if rowWrites.isEmpty { rowWrites = writes } else { rowWrites += writes }
    }

    private func index<Part: StatePart>(of type: Part.Type) -> Int {
        guard let index = snapshot.schema.partIndex(type) else {
            preconditionFailure("part \(Part.name) is not registered")
        }
        return index
    }

    /// The command turned out to change nothing: the revision stays.
    public mutating func keepRevision() { isUnchanged = true }

    /// The state is as the command made it; the next one may begin.
    mutating func accept() -> (changes: [Change], rowWrites: [RowWrite]) {
        if !isUnchanged { snapshot.revision += 1 }
        defer { forget() }
        return (changes, rowWrites)
    }

    /// The state is as it was before the command, which may not have changed a part; the next one may begin.
    mutating func reject() {
        precondition(
            rowWrites.isEmpty && !snapshot.parts.contains { $0 is AbsentPart }, "rejected after it was carried out")
        // Kept rows instead of a copy of the state: that would have every command copy what it touches.
        for change in changes.reversed() {
            guard let index = snapshot.schema.tableIndex(change.table) else { continue }
            if let old = change.old {
                snapshot.tables[index].put(old)
            } else {
                snapshot.tables[index].remove(change.id)
            }
        }
        forget()
    }

    private mutating func forget() { (changes, rowWrites, isUnchanged) = ([], [], false) }

    private func tableIndex(_ name: String) throws -> Int {
        guard let index = snapshot.schema.tableIndex(name) else {
            throw StoreError(.unknownKind, "table \(name) is not known to this version")
        }
        return index
    }

    private func check(_ row: (any AnyRow)?, table: String, id: String, expected: UInt64?) throws {
        guard let expected else { return }
        if expected == 0 {
            if row != nil { throw Conflict(.exists, table: table, id: id) }
        } else if let row {
            if row.version != expected { throw Conflict(.changed, table: table, id: id) }
        } else {
            throw Conflict(.missing, table: table, id: id)
        }
    }
}
