/// Puts messages together from the data of a stream: each begins with a flag for compression and its length.
struct MessageAssembly {
    /// Bytes of one message. BuildKit's own limit.
    static let limit = 16 << 20

    private var buffer: [UInt8] = []
    private var start = 0

    static func frame(_ message: [UInt8]) -> [UInt8] {
        var bytes: [UInt8] = [0]
        bytes.reserveCapacity(5 + message.count)
        for shift in [24, 16, 8, 0] { bytes.append(UInt8(truncatingIfNeeded: message.count >> shift)) }
        return bytes + message
    }

    mutating func feed(_ bytes: [UInt8]) {
        buffer.removeFirst(start)
        start = 0
        if buffer.isEmpty { buffer = bytes } else { buffer += bytes }
    }

    /// Nil until more bytes come.
    mutating func next() throws(GRPCStatus) -> [UInt8]? {
        guard buffer.count - start >= 5 else { return nil }
        guard buffer[start] == 0 else { throw GRPCStatus(.unimplemented, "compressed messages are not supported") }
        let count = buffer[(start + 1)..<(start + 5)].reduce(0) { $0 << 8 | Int($1) }
        guard count <= Self.limit else {
            throw GRPCStatus(.resourceExhausted, "a message of \(count) bytes, where \(Self.limit) are allowed")
        }
        guard buffer.count - start >= 5 + count else { return nil }
        defer { start += 5 + count }
        return Array(buffer[(start + 5)..<(start + 5 + count)])
    }

    /// Whether nothing is left of a message whose end did not come.
    var isEmpty: Bool { start == buffer.count }
}
