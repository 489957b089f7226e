/// Reads what a client sends over a WebSocket (RFC 6455, section 5): bytes in, events out.
struct WebSocketDecoder {
    enum Event: Equatable {
        /// A piece of a message. Where messages begin and end does not matter here.
        case data([UInt8])
        case ping([UInt8])
        case close
    }

    /// A violation of the protocol. The connection cannot go on.
    struct Malformed: Error, Equatable {
        let reason: String
    }

    private enum Operation: UInt8 {
        case continuation = 0
        case text, binary
        case close = 8
        case ping, pong

        var isControl: Bool { rawValue >= 8 }
    }

    private struct Header {
        var operation: Operation
        var left: UInt64
        var mask: ArraySlice<UInt8>
        /// Bytes of the payload that were read already.
        var position = 0
    }

    private static let controlLimit: UInt64 = 125

    private var buffer: [UInt8] = []
    private var header: Header?
    /// Whether a message has begun whose last frame is still to come.
    private var isWithinMessage = false

    mutating func feed(_ bytes: [UInt8]) { buffer += bytes }

    /// The next event; nil until more bytes come. Payload is handed on as it comes, so that no frame is too long.
    mutating func next() throws(Malformed) -> Event? {
        while true {
            if header == nil { header = try nextHeader() }
            guard var current = header else { return nil }
            let isControl = current.operation.isControl
            guard !isControl || UInt64(buffer.count) >= current.left else { return nil }
            let count = Int(min(UInt64(buffer.count), current.left))
            let payload = unmask(count, &current)
            header = current.left == 0 ? nil : current
            switch current.operation {
            case .continuation, .text, .binary:
                if !payload.isEmpty { return .data(payload) }
                if current.left > 0 { return nil }
            case .ping: return .ping(payload)
            case .close: return .close
            case .pong: break
            }
        }
    }

    private mutating func unmask(_ count: Int, _ header: inout Header) -> [UInt8] {
        var payload = Array(buffer[..<count])
        buffer.removeFirst(count)
        let mask = Array(header.mask)
        for index in payload.indices { payload[index] ^= mask[(header.position + index) & 3] }
        header.left -= UInt64(count)
        header.position = (header.position + count) & 3
        return payload
    }

    private mutating func nextHeader() throws(Malformed) -> Header? {
        guard buffer.count >= 2 else { return nil }
        let (first, second) = (buffer[0], buffer[1])
        guard first & 0x70 == 0 else { throw Malformed(reason: "reserved bits are set") }
        guard let operation = Operation(rawValue: first & 15) else { throw Malformed(reason: "unknown operation") }
        guard second & 0x80 != 0 else { throw Malformed(reason: "a client's frame is not masked") }
        let lengthBytes = second & 127 == 127 ? 8 : second & 127 == 126 ? 2 : 0
        let headerBytes = 2 + lengthBytes + 4
        guard buffer.count >= headerBytes else { return nil }
        let length = buffer[2..<(2 + lengthBytes)].reduce(0) { $0 << 8 | UInt64($1) }
        let result = Header(
            operation: operation, left: lengthBytes == 0 ? UInt64(second & 127) : length,
            mask: buffer[(2 + lengthBytes)..<headerBytes])
        let isLast = first & 0x80 != 0
        if operation.isControl {
            guard isLast, result.left <= Self.controlLimit else {
                throw Malformed(reason: "a control frame is too long")
            }
        } else {
            guard (operation == .continuation) == isWithinMessage else {
                throw Malformed(reason: "a message begins within another")
            }
            guard result.left <= UInt64(Int64.max) else { throw Malformed(reason: "a frame is too long") }
            isWithinMessage = !isLast
        }
        buffer.removeFirst(headerBytes)
        return result
    }
}
