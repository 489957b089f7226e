public import Model
public import Platform

/// Writes computed against a snapshot; reads see them at once. It becomes commands that name what it saw.
public struct Transaction: Sendable {
    /// The state with this transaction's own writes.
    public private(set) var snapshot: Snapshot
    /// The time for `UpdatedAt` of written objects.
    public let now: Timestamp
    /// The caller of the API who makes these changes.
    public var author: String?
    private let base: Snapshot
    /// The rows as they are to be; nil deletes.
    private var pending: [Key: (any AnyRow)?] = [:]
    /// In the order of the first write, so that commands do not depend on a hash seed.
    private var order: [Key] = []

    private struct Key: Hashable {
        /// Its position among the snapshot's tables.
        let table: Int
        let id: String
    }

    public init(_ snapshot: Snapshot, at now: Timestamp) {
        self.snapshot = snapshot
        self.now = now
        self.base = snapshot
    }

    public var isEmpty: Bool { order.isEmpty }

    /// How many objects it writes.
    public var count: Int { order.count }

    /// The object of that id, with what this transaction wrote.
    public func get<Object: ClusterObject>(_ type: Object.Type, _ id: String) -> Object? { snapshot.get(type, id) }

    /// Puts the object, new or changed. Nothing is written where it says what is there already.
    ///
    /// Throws `StoreError` `.conflict` when its name is taken.
    public mutating func put<Object: ClusterObject>(_ object: Object) throws {
        let index = snapshot.position(of: Object.self)
        if let name = object.name, snapshot.tables[index].holder(ofName: name, besides: object.id) != nil {
            throw StoreError(Conflict(.nameTaken, table: Object.table, id: object.id, name: name))
        }
        if let row = record(object, in: index) { snapshot.tables[index].put(row) }
    }

    /// Puts a task that this transaction neither reads nor writes again: `snapshot` does not show it. This saves copying the parts of the
    /// state that it is in.
    public mutating func putLast(_ task: ClusterTask) { _ = record(task, in: snapshot.position(of: ClusterTask.self)) }

    /// Writes the rows that a `Migration` has converted, until the transaction has `limit` writes.
    public mutating func rewriteConvertedRows(limit: Int) {
        for table in snapshot.tables.indices {
            for entry in snapshot.tables[table].rows where entry.row.isConverted && count < limit {
                record(Key(table: table, id: entry.key), entry.row)
            }
        }
    }

    /// Writes an object that a `Migration` has changed. Its `UpdatedAt` stays.
    public mutating func rewrite<Object: ClusterObject>(_ object: Object) {
        let table = snapshot.position(of: Object.self)
        let row = Row(object, version: object.version.index, encoded: [])
        record(Key(table: table, id: object.id), row)
        snapshot.tables[table].put(row)
    }

    /// Notes the write, and returns its row; nil where it would change nothing.
    private mutating func record<Object: ClusterObject>(_ object: Object, in table: Int) -> Row<Object>? {
        var object = object
        if let row = snapshot.tables[table].row(object.id) {
            let current = TableSchema.typed(row, Object.self).object
            object.version = current.version
            object.updatedAt = current.updatedAt
            if object == current { return nil }
        }
        object.updatedAt = now
        let row = Row(object, version: object.version.index, encoded: [])
        record(Key(table: table, id: object.id), row)
        return row
    }

    /// Removes the object; nothing happens where it is gone.
    public mutating func delete<Object: ClusterObject>(_ type: Object.Type, _ id: String) {
        let index = snapshot.position(of: type)
        guard snapshot.tables[index].row(id) != nil else { return }
        snapshot.tables[index].remove(id)
        let key = Key(table: index, id: id)
        if base.tables[index].row(id) == nil {
            pending[key] = nil
            order.removeAll { $0 == key }
        } else {
            record(key, nil)
        }
    }

    /// Puts new tasks that are written one after the other in the order of their nodes: each node hears of most of its tasks at once then,
    /// and reports on them at once, although there may be many commands. None passes another write: there may be no further command.
    public mutating func orderNewTasksByNode() {
        let table = snapshot.position(of: ClusterTask.self)
        var start = 0
        while start < order.count {
            var end = start
            while end < order.count, order[end].table == table, base.tables[table].row(order[end].id) == nil {
                end += 1
            }
            if end - start > 1 { orderByNode(start..<end) }
            start = max(end, start + 1)
        }
    }

    private mutating func orderByNode(_ places: Range<Int>) {
        let tasks = places.map { place in
            let node = snapshot.read(ClusterTask.self, order[place].id) { $0.nodeID ?? "" }
            return (node: node ?? "", place: place, key: order[place])
        }
        order.replaceSubrange(places, with: tasks.sorted { ($0.node, $0.place) < ($1.node, $1.place) }.map(\.key))
    }

    /// The transaction as commands, in the order of its writes. Each has at most `limit` writes, and stays below `bytes`
    /// unless a single object is larger.
    public func commands(limit: Int = Command.writesLimit, bytes: Int = Command.bytesLimit) throws -> [Command] {
        var commands: [Command] = []
        var position = 0
        while let command = try nextCommand(from: &position, limit: limit, bytes: bytes) { commands.append(command) }
        return commands
    }

    /// The command that begins with the write at `position`, which moves on to the next one; nil at the end.
    func nextCommand(
        from position: inout Int, limit: Int = Command.writesLimit, bytes: Int = Command.bytesLimit
    ) throws -> Command? {
        var writes: [ObjectsCommand.Write] = []
        var size = 0
        var records = TaskRecord.Encoder()
        while position < order.count, writes.count < limit {
            let write = try write(of: order[position], &records)
            let length = (write.progress ?? write.object)?.count ?? 0
            if !writes.isEmpty, size + length > bytes { break }
            writes.append(write)
            size += length
            position += 1
        }
        return writes.isEmpty ? nil : ObjectsCommand.command(writes, by: author)
    }

    private func write(of key: Key, _ records: inout TaskRecord.Encoder) throws -> ObjectsCommand.Write {
        let table = base.tables[key.table].schema.name
        let previous = base.tables[key.table].row(key.id)
        var write = ObjectsCommand.Write(table: table, id: key.id, expected: previous?.version ?? 0)
        guard case .some(let row) = pending[key] else {
            preconditionFailure("a write of \(table) \(key.id) without content")
        }
        guard let row else { return write }
        if table == ClusterTask.table {
            let task = TableSchema.typed(row, ClusterTask.self).object
            write.progress = try previous?.taskRecord?.progress(to: task)
            if write.progress == nil { write.object = try records.encode(task) }
        } else {
            if table == Network.table, let previous {
                let network = TableSchema.typed(row, Network.self).object
                write.progress = try TableSchema.typed(previous, Network.self).progress(to: network)
            }
            if write.progress == nil { write.object = try ObjectCoding.encode(row.anyObject) }
        }
        return write
    }

    private mutating func record(_ key: Key, _ row: (any AnyRow)?) {
        if pending.updateValue(row, forKey: key) == nil { order.append(key) }
    }
}
