internal import Platform

/// The kind `batch`: commands of one kind in one entry of the log. Each has its own revision and result.
///
/// The payload is `count u32, kind`, then each command's payload with its length. The result is each command's result with its length.
public enum CommandBatch {
    static let name = Array("batch".utf8)
    /// The most bytes of commands in one batch.
    static let bytesLimit = 128 << 10

    /// Joins the first `count` commands, at least two, into one; nil if the first needs an entry of its own.
    public static func join(_ commands: ArraySlice<[UInt8]>, in schema: Schema) -> (command: [UInt8], count: Int)? {
        guard commands.count > 1, let first = try? Command.parts(of: commands[commands.startIndex]),
            let kind = schema.kind(spelled: first.kind)
        else { return nil }
        let envelope = Array(commands[commands.startIndex][..<first.payload.startIndex])
        var payloads: [ArraySlice<UInt8>] = []
        var bytes = 0
        for command in commands {
            let payload = command.dropFirst(envelope.count)
            guard bytes + command.count <= bytesLimit, command.starts(with: envelope), kind.mayShareEntry(payload)
            else { break }
            payloads.append(payload)
            bytes += command.count
        }
        guard payloads.count > 1 else { return nil }
        var writer = ByteWriter(reserving: bytes + 32)
        writer.integer(Command.format)
        writer.data(name)
        writer.integer(UInt32(payloads.count))
        writer.string(kind.name)
        for payload in payloads {
            writer.integer(UInt32(payload.count))
            writer.raw(payload)
        }
        return (writer.bytes, payloads.count)
    }

    /// The number of commands in a batch; 1 for any other command.
    public static func count(in command: [UInt8]) -> Int {
        guard let parts = try? Command.parts(of: command), parts.kind == name[...] else { return 1 }
        var reader = ByteReader(parts.payload)
        return Int((try? reader.integer(UInt32.self)) ?? 1)
    }

    /// Splits the result of a batch into those of its commands.
    public static func results(in result: [UInt8]) throws -> [[UInt8]] {
        var reader = ByteReader(result)
        var results: [[UInt8]] = []
        while !reader.isAtEnd { results.append(try reader.data()) }
        return results
    }

    /// Takes the payload of a batch apart. Throws unless all its commands can be applied.
    static func split(_ batch: ArraySlice<UInt8>, in schema: Schema) throws -> (
        kind: any CommandKind, payloads: [ArraySlice<UInt8>]
    ) {
        var reader = ByteReader(batch)
        let count = try reader.integer(UInt32.self)
        let name = try reader.slice()
        guard let kind = schema.kind(spelled: name) else { throw StoreError(unknownCommand: name) }
        var payloads: [ArraySlice<UInt8>] = []
        for _ in 0..<count {
            let payload = try reader.slice()
            guard kind.mayShareEntry(payload) else { throw StoreError(unknownCommand: name + " in a batch".utf8) }
            payloads.append(payload)
        }
        try reader.expectEnd()
        return (kind, payloads)
    }
}
