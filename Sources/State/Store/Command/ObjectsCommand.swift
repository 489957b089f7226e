internal import Model
internal import Platform

/// Writes of objects, each naming the version it saw; all are applied or none. The name of the author follows the last write, and may be
/// empty. Tasks and their progress are binary (`TaskRecord`), and the progress of a network adds addresses of nodes.
///
/// `count u32`, then for each: `operation u8 (1 put, 2 delete, 3 progress), table string, id string, expected version u64
/// (0: must not exist)`, then for a put the object's bytes, and for progress those of the change.
struct ObjectsCommand: CommandKind {
    static let current = ObjectsCommand(name: "objects-4")
    /// The current kind, and those that only the logs of previous releases have.
    static let all: [ObjectsCommand] = [
        current, ObjectsCommand(name: "objects-3"), ObjectsCommand(name: "objects-2", hasAuthor: false),
        ObjectsCommand(name: "objects", hasAuthor: false, hasProgress: false),
    ]

    let name: String
    private(set) var hasAuthor: Bool = true
    private(set) var hasProgress: Bool = true

    struct Write: Sendable, Equatable {
        var table: String
        var id: String
        var expected: UInt64
        /// Nil deletes.
        var object: [UInt8]?
        /// What changed of the object, in its place.
        var progress: [UInt8]?
    }

    static func command(_ writes: [Write], by author: String? = nil) -> Command {
        var writer = ByteWriter()
        writer.integer(UInt32(writes.count))
        for write in writes {
            writer.integer(UInt8(write.progress != nil ? 3 : write.object == nil ? 2 : 1))
            writer.string(write.table)
            writer.string(write.id)
            writer.integer(write.expected)
            if let content = write.progress ?? write.object { writer.data(content) }
        }
        writer.string(author ?? "")
        return Command(kind: current.name, payload: writer.bytes)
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
            case 3 where hasProgress:
                try state.advance(table: table, id: id, expected: expected, progress: try reader.data())
            default: throw StoreError(.malformed, "an unknown operation \(operation) on \(table) \(id)")
            }
        }
        if hasAuthor, case let author = try reader.string(), !author.isEmpty {
            state.attribute(to: author)
        }
        guard reader.isAtEnd else { throw StoreError(.malformed, "bytes after the last write") }
        return []
    }
}
