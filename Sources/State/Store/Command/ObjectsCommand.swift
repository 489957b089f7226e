internal import Model
internal import Platform

/// Writes of objects, each naming the version it saw; all are applied or none. The kind `objects` has whole objects only; `objects-2`
/// also has the progress of tasks, and `objects-3` the name of the author as a string after the last write. In `objects-4`, tasks and
/// their progress are binary (`TaskRecord`), the progress of a network adds addresses of nodes, and the author may be empty.
///
/// `count u32`, then for each: `operation u8 (1 put, 2 delete, 3 progress), table string, id string, expected version u64
/// (0: must not exist)`, then for a put the object's bytes, and for progress those of the change.
struct ObjectsCommand: CommandKind {
    static let whole = ObjectsCommand(name: "objects", level: CommandLevel.first)
    static let withProgress = ObjectsCommand(name: "objects-2", level: CommandLevel.taskProgress)
    static let withAuthor = ObjectsCommand(name: "objects-3", level: CommandLevel.users)
    static let withRecords = ObjectsCommand(name: "objects-4", level: CommandLevel.taskRecords)
    static let all = [whole, withProgress, withAuthor, withRecords]

    let name: String
    let level: Int

    struct Write: Sendable, Equatable {
        var table: String
        var id: String
        var expected: UInt64
        /// Nil deletes.
        var object: [UInt8]?
        /// What changed of the object, in its place.
        var progress: [UInt8]?
    }

    static func command(_ writes: [Write], by author: String? = nil, hasRecords: Bool = false) -> Command {
        var writer = ByteWriter()
        writer.integer(UInt32(writes.count))
        for write in writes {
            writer.integer(UInt8(write.progress != nil ? 3 : write.object == nil ? 2 : 1))
            writer.string(write.table)
            writer.string(write.id)
            writer.integer(write.expected)
            if let content = write.progress ?? write.object { writer.data(content) }
        }
        if hasRecords || author != nil { writer.string(author ?? "") }
        let kind = hasRecords ? withRecords : author != nil ? withAuthor : whole
        return Command(kind: kind.name, payload: writer.bytes)
    }

    func apply(_ payload: ArraySlice<UInt8>, to state: inout AppliedChanges) throws -> [UInt8] {
        var reader = ByteReader(payload)
        var records = TaskRecord.Decoder()
        for _ in 0..<(try reader.integer(UInt32.self)) {
            let operation = try reader.integer(UInt8.self)
            let table = try reader.string()
            let id = try reader.string()
            let expected = try reader.integer(UInt64.self)
            switch operation {
            case 1: try state.put(table: table, id: id, expected: expected, object: try reader.data(), &records)
            case 2: try state.delete(table: table, id: id, expected: expected)
            case 3 where level >= CommandLevel.taskProgress:
                try state.advance(table: table, id: id, expected: expected, progress: try reader.data())
            default: throw StoreError(.malformed, "an unknown operation \(operation) on \(table) \(id)")
            }
        }
        if level >= CommandLevel.users, case let author = try reader.string(), !author.isEmpty {
            state.attribute(to: author)
        }
        guard reader.isAtEnd else { throw StoreError(.malformed, "bytes after the last write") }
        return []
    }

    /// The tables that it writes to.
    static func tables(_ payload: ArraySlice<UInt8>) throws -> Set<String> {
        var reader = ByteReader(payload)
        var tables: Set<String> = []
        for _ in 0..<(try reader.integer(UInt32.self)) {
            let hasContent = try reader.integer(UInt8.self) != 2
            tables.insert(try reader.string())
            try reader.skip()
            _ = try reader.integer(UInt64.self)
            if hasContent { try reader.skip() }
        }
        return tables
    }
}
