/// The unit that connections are made of (RFC 9113, sections 4 and 6).
struct Frame: Equatable {
    enum Kind: UInt8 {
        case data, headers, priority, reset, settings, push, ping, goAway, windowUpdate, continuation
    }

    enum Flags {
        static let endStream: UInt8 = 1
        static let acknowledgement: UInt8 = 1
        static let endHeaders: UInt8 = 4
        static let padded: UInt8 = 8
        static let priority: UInt8 = 32
    }

    static let headerBytes = 9
    /// Bytes of a payload, unless both ends agree on more.
    static let payloadLimit = 16 << 10

    /// Nil for one to be passed over.
    var kind: Kind?
    var flags: UInt8 = 0
    /// 0 is the connection.
    var stream: UInt32 = 0
    var payload: [UInt8] = []

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.headerBytes + payload.count)
        for shift in [16, 8, 0] { bytes.append(UInt8(truncatingIfNeeded: payload.count >> shift)) }
        bytes += [kind?.rawValue ?? 0xFF, flags]
        bytes.append(number: stream)
        bytes.append(contentsOf: payload)
        return bytes
    }

    func has(_ flag: UInt8) -> Bool { flags & flag != 0 }

    /// The payload without padding, and without the priority before header fields.
    func content() throws(HTTP2Error) -> ArraySlice<UInt8> {
        var content = payload[...]
        if has(Flags.padded) {
            guard let count = content.popFirst(), Int(count) <= content.count else {
                throw HTTP2Error(.protocolError, "a frame has more padding than bytes")
            }
            content = content.dropLast(Int(count))
        }
        if kind == .headers, has(Flags.priority) {
            guard content.count >= 5 else { throw HTTP2Error(.frameSize, "a frame is cut short") }
            content = content.dropFirst(5)
        }
        return content
    }
}

extension [UInt8] {
    /// Big endian.
    mutating func append(number: UInt32) {
        for shift in [24, 16, 8, 0] as [UInt32] { append(UInt8(truncatingIfNeeded: number >> shift)) }
    }
}

extension Collection<UInt8> {
    /// Big endian.
    var number: UInt32 { reduce(0) { $0 << 8 | UInt32($1) } }
}

/// Takes bytes apart into frames.
struct FrameDecoder {
    private var buffer: [UInt8] = []
    private var start = 0

    mutating func feed(_ bytes: [UInt8]) {
        buffer.removeFirst(start)
        start = 0
        if buffer.isEmpty { buffer = bytes } else { buffer += bytes }
    }

    /// Exactly so many bytes that belong to no frame; nil until they are there.
    mutating func take(_ count: Int) -> [UInt8]? {
        guard buffer.count - start >= count else { return nil }
        defer { start += count }
        return Array(buffer[start..<start + count])
    }

    /// Nil until more bytes come.
    mutating func next() throws(HTTP2Error) -> Frame? {
        let rest = buffer[start...]
        guard rest.count >= Frame.headerBytes else { return nil }
        let count = Int(rest.prefix(3).number)
        guard count <= Frame.payloadLimit else {
            throw HTTP2Error(.frameSize, "a frame of \(count) bytes, where \(Frame.payloadLimit) are allowed")
        }
        guard rest.count >= Frame.headerBytes + count else { return nil }
        let begin = start + Frame.headerBytes
        start = begin + count
        return Frame(
            kind: Frame.Kind(rawValue: rest[rest.startIndex + 3]), flags: rest[rest.startIndex + 4],
            stream: rest[(rest.startIndex + 5)..<(rest.startIndex + 9)].number & 0x7FFF_FFFF,
            payload: Array(buffer[begin..<start]))
    }
}
