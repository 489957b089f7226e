/// One end of an HTTP/2 connection (RFC 9113): bytes and wishes in, messages and bytes out. It knows no time and no socket.
///
/// What comes in waits until it is taken, and only then the other end may send more.
struct HTTP2State {
    enum Side { case client, server }

    /// Parts of a stream, in this order.
    enum Piece: Equatable {
        /// Before data, those of the message; behind it, or without any, trailers.
        case fields([HeaderField])
        case data([UInt8])
        case end
    }

    struct Stream {
        var pieces: [Piece] = []
        var failure: HTTP2Error?
        /// Bytes that the other end takes.
        var sendWindow: Int
        /// Bytes that the other end may still send.
        var receiveWindow = Limits.streamWindow
        /// Bytes that were taken, and that it was not told of.
        var taken = 0
        var hasEndedHere = false
        /// The first header fields have come.
        var hasBegunThere = false
        var hasEndedThere = false
        /// The other end has said all, and wants to hear no more.
        var isUnheard = false
    }

    enum Limits {
        /// Bytes that wait to be taken: of one stream, and of all.
        static let streamWindow = 1 << 20
        static let connectionWindow = 4 << 20
        /// Streams that the other end may have at a time. `buildx bake` holds up to four for each target, and needs them all to go on.
        static let streams = 2_048
        /// Bytes that wait to be sent. Then whoever wants to send data waits.
        static let output = 256 << 10
        /// Bytes of answers to a peer that asks without end, and reads nothing.
        static let answers = 4 << 20
        /// Encoded header fields.
        static let block = 64 << 10
        /// Streams that the other end has begun and taken back.
        static let resets = 10_000
    }

    static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
    private static let initialWindow = 65_535
    private static let largestWindow = 1 << 31 - 1

    private let side: Side
    private var frames = FrameDecoder()
    private var fields = HeaderDecoder()
    private var needsPreface: Bool
    /// A block of header fields whose end is still to come.
    private var block: (stream: UInt32, bytes: [UInt8], isLast: Bool)?
    private(set) var streams: [UInt32: Stream] = [:]
    /// Of the other end.
    private var lastStream: UInt32 = 0
    private var nextStream: UInt32 = 1
    private var resets = 0
    private var sendWindow = HTTP2State.initialWindow
    private var receiveWindow = Limits.connectionWindow
    private var taken = 0
    /// Of each new stream.
    private var initialSendWindow = HTTP2State.initialWindow
    /// To be sent.
    private(set) var output: [UInt8] = []
    /// Why nothing goes on.
    private(set) var failure: HTTP2Error?

    init(_ side: Side) {
        self.side = side
        needsPreface = side == .server
        if side == .client { output = Self.preface }
        var settings: [UInt8] = []
        // SETTINGS_ENABLE_PUSH, _MAX_CONCURRENT_STREAMS, _INITIAL_WINDOW_SIZE, _MAX_HEADER_LIST_SIZE.
        var values: [(UInt8, Int)] = [
            (3, Limits.streams), (4, Limits.streamWindow), (6, HeaderDecoder.listLimit),
        ]
        if side == .client { values.insert((2, 0), at: 0) }
        for (name, value) in values {
            settings += [0, name]
            settings.append(number: UInt32(value))
        }
        put(Frame(kind: .settings, payload: settings))
        putWindow(0, Limits.connectionWindow - Self.initialWindow)
    }

    private mutating func put(_ frame: Frame) { output += frame.bytes }

    private mutating func putWindow(_ stream: UInt32, _ bytes: Int) {
        var payload: [UInt8] = []
        payload.append(number: UInt32(bytes))
        put(Frame(kind: .windowUpdate, stream: stream, payload: payload))
    }

    mutating func takeOutput() -> [UInt8] {
        defer { output = [] }
        return output
    }

    /// Ends everything, and says why to the other end.
    mutating func end(_ error: HTTP2Error) {
        guard failure == nil else { return }
        failure = error
        var payload: [UInt8] = []
        payload.append(number: lastStream)
        payload.append(number: error.code.number)
        put(Frame(kind: .goAway, payload: payload))
    }
}

// MARK: Coming in

extension HTTP2State {
    /// Takes what came in, and answers which streams have begun. A violation of the protocol ends the connection.
    mutating func receive(_ bytes: [UInt8]) -> [UInt32] {
        var begun: [UInt32] = []
        guard failure == nil else { return begun }
        frames.feed(bytes)
        do throws(HTTP2Error) {
            if needsPreface {
                guard let preface = frames.take(Self.preface.count) else { return begun }
                guard preface == Self.preface else { throw HTTP2Error(.protocolError, "this is not HTTP/2") }
                needsPreface = false
            }
            while let frame = try frames.next() {
                if let stream = try receive(frame) { begun.append(stream) }
                guard output.count <= Limits.answers else {
                    throw HTTP2Error(.tooMuch, "the client does not read responses")
                }
            }
        } catch {
            end(error)
        }
        return begun
    }

    private mutating func receive(_ frame: Frame) throws(HTTP2Error) -> UInt32? {
        guard block == nil || frame.kind == .continuation else {
            throw HTTP2Error(.protocolError, "header fields are interrupted")
        }
        switch frame.kind {
        case .headers:
            block = (frame.stream, Array(try frame.content()), frame.has(Frame.Flags.endStream))
            if frame.has(Frame.Flags.endHeaders) { return try endBlock() }
        case .continuation:
            guard block?.stream == frame.stream else {
                throw HTTP2Error(.protocolError, "header fields go on that have not begun")
            }
            block?.bytes += frame.payload
            guard (block?.bytes.count ?? 0) <= Limits.block else {
                throw HTTP2Error(.tooMuch, "header fields of more than \(Limits.block) bytes")
            }
            if frame.has(Frame.Flags.endHeaders) { return try endBlock() }
        case .data: try receiveData(frame)
        case .reset: try receiveReset(frame)
        case .settings: try receiveSettings(frame)
        case .ping:
            guard frame.payload.count == 8 else { throw HTTP2Error(.frameSize, "malformed PING") }
            if !frame.has(Frame.Flags.acknowledgement) {
                put(Frame(kind: .ping, flags: Frame.Flags.acknowledgement, payload: frame.payload))
            }
        case .windowUpdate: try receiveWindow(frame)
        case .goAway:
            // What is under way goes on to its end.
            guard frame.payload.count >= 8 else { throw HTTP2Error(.frameSize, "malformed GOAWAY") }
        case .push: throw HTTP2Error(.protocolError, "PUSH_PROMISE was not allowed")
        case .priority, nil: break
        }
        return nil
    }

    private mutating func endBlock() throws(HTTP2Error) -> UInt32? {
        guard let (id, bytes, isLast) = block else { return nil }
        block = nil
        let list = try fields.decode(bytes)
        var isNew = false
        if streams[id] == nil {
            // Those of a stream that is over are read all the same, for what they add to the table.
            guard side == .server, id > lastStream else {
                guard id != 0, side == .client || id % 2 == 1 else {
                    throw HTTP2Error(.protocolError, "header fields on stream \(id)")
                }
                return nil
            }
            guard id % 2 == 1 else { throw HTTP2Error(.protocolError, "a client began stream \(id)") }
            lastStream = id
            guard streams.count < Limits.streams else {
                putReset(id, .refusedStream)
                return nil
            }
            streams[id] = Stream(sendWindow: initialSendWindow)
            isNew = true
        }
        guard streams[id]?.hasEndedThere == false else { throw HTTP2Error(.protocolError, "stream \(id) was over") }
        // Later ones are trailers, which end the stream.
        guard isLast || streams[id]?.hasBegunThere == false else {
            throw HTTP2Error(.protocolError, "header fields in the middle of stream \(id)")
        }
        streams[id]?.hasBegunThere = true
        streams[id]?.pieces.append(.fields(list))
        if isLast { endThere(id) }
        return isNew ? id : nil
    }

    private mutating func endThere(_ id: UInt32) {
        streams[id]?.hasEndedThere = true
        streams[id]?.pieces.append(.end)
    }

    private mutating func receiveData(_ frame: Frame) throws(HTTP2Error) {
        guard frame.stream != 0 else { throw HTTP2Error(.protocolError, "data on stream 0") }
        let count = frame.payload.count
        guard count <= receiveWindow else { throw HTTP2Error(.flowControl, "more data than allowed") }
        receiveWindow -= count
        let content = try frame.content()
        guard let stream = streams[frame.stream], stream.failure == nil else { return giveBack(count, nil) }
        guard !stream.hasEndedThere else { throw HTTP2Error(.protocolError, "data after the end of a stream") }
        guard count <= stream.receiveWindow else { throw HTTP2Error(.flowControl, "more data than allowed") }
        streams[frame.stream]?.receiveWindow -= count
        // Padding is taken at once.
        if count > content.count { giveBack(count - content.count, frame.stream) }
        if !content.isEmpty { streams[frame.stream]?.pieces.append(.data(Array(content))) }
        if frame.has(Frame.Flags.endStream) { endThere(frame.stream) }
    }

    /// Lets the other end send more, in larger steps.
    private mutating func giveBack(_ count: Int, _ id: UInt32?) {
        taken += count
        if taken >= Limits.connectionWindow / 4 {
            putWindow(0, taken)
            receiveWindow += taken
            taken = 0
        }
        guard let id, var stream = streams[id], !stream.hasEndedThere else { return }
        stream.taken += count
        if stream.taken >= Limits.streamWindow / 4 {
            putWindow(id, stream.taken)
            stream.receiveWindow += stream.taken
            stream.taken = 0
        }
        streams[id] = stream
    }

    private mutating func receiveReset(_ frame: Frame) throws(HTTP2Error) {
        guard frame.payload.count == 4 else { throw HTTP2Error(.frameSize, "malformed RST_STREAM") }
        guard streams[frame.stream] != nil else { return }
        resets += 1
        guard resets <= Limits.resets else { throw HTTP2Error(.tooMuch, "too many calls were cancelled") }
        let code = HTTP2Error.Code(number: frame.payload.number)
        if code == .none, streams[frame.stream]?.hasEndedThere == true {
            streams[frame.stream]?.isUnheard = true
            return
        }
        streams[frame.stream]?.failure = HTTP2Error(code, "the other end cancelled the call")
    }

    private mutating func receiveSettings(_ frame: Frame) throws(HTTP2Error) {
        if frame.has(Frame.Flags.acknowledgement) { return }
        guard frame.payload.count % 6 == 0 else { throw HTTP2Error(.frameSize, "malformed SETTINGS") }
        for start in stride(from: 0, to: frame.payload.count, by: 6) {
            let value = Int(frame.payload[(start + 2)..<(start + 6)].number)
            // SETTINGS_INITIAL_WINDOW_SIZE counts for what is open, too. No other setting changes what is sent from here.
            guard frame.payload[start..<(start + 2)].number == 4 else { continue }
            guard value <= Self.largestWindow else { throw HTTP2Error(.flowControl, "a window of \(value) bytes") }
            for id in streams.keys { streams[id]?.sendWindow += value - initialSendWindow }
            initialSendWindow = value
        }
        put(Frame(kind: .settings, flags: Frame.Flags.acknowledgement))
    }

    private mutating func receiveWindow(_ frame: Frame) throws(HTTP2Error) {
        guard frame.payload.count == 4 else { throw HTTP2Error(.frameSize, "malformed WINDOW_UPDATE") }
        let count = Int(frame.payload.number & 0x7FFF_FFFF)
        let window = frame.stream == 0 ? sendWindow : streams[frame.stream]?.sendWindow ?? 0
        guard count > 0, window + count <= Self.largestWindow else {
            throw HTTP2Error(.flowControl, "a window grows by \(count) bytes")
        }
        if frame.stream == 0 { sendWindow += count } else { streams[frame.stream]?.sendWindow += count }
    }

    /// The next that a stream has brought; nil until more comes. Behind `end` there is nothing.
    mutating func take(_ id: UInt32) throws(HTTP2Error) -> Piece? {
        guard let stream = streams[id] else { throw failure ?? .closed }
        guard let piece = stream.pieces.first else {
            if let error = stream.failure ?? failure { throw error }
            return nil
        }
        // What came in before a failure is still there to be read.
        streams[id]?.pieces.removeFirst()
        if case .data(let bytes) = piece { giveBack(bytes.count, id) }
        return piece
    }
}

// MARK: Going out

extension HTTP2State {
    /// Begins a stream.
    mutating func open(_ fields: [HeaderField]) throws(HTTP2Error) -> UInt32 {
        if let failure { throw failure }
        guard nextStream < 0x7FFF_FFFF, streams.count < Limits.streams else {
            throw HTTP2Error(.refusedStream, "too many calls at a time")
        }
        let id = nextStream
        nextStream += 2
        streams[id] = Stream(sendWindow: initialSendWindow)
        try send(fields, on: id, isLast: false)
        return id
    }

    private func check(_ id: UInt32) throws(HTTP2Error) {
        if let error = failure ?? streams[id]?.failure { throw error }
        guard let stream = streams[id], !stream.hasEndedHere else { throw .closed }
    }

    /// Sends header fields, or trailers.
    mutating func send(_ fields: [HeaderField], on id: UInt32, isLast: Bool) throws(HTTP2Error) {
        try check(id)
        if streams[id]?.isUnheard == true { return }
        var rest = HeaderEncoder.encode(fields)[...]
        var frame = Frame(kind: .headers, flags: isLast ? Frame.Flags.endStream : 0, stream: id)
        repeat {
            frame.payload = Array(rest.prefix(Frame.payloadLimit))
            rest = rest.dropFirst(Frame.payloadLimit)
            if rest.isEmpty { frame.flags |= Frame.Flags.endHeaders }
            put(frame)
            frame = Frame(kind: .continuation, stream: id)
        } while !rest.isEmpty
        if isLast { streams[id]?.hasEndedHere = true }
    }

    /// Sends as much as may be sent now, and answers how many bytes that are. An end goes with the last of them.
    mutating func send(_ bytes: ArraySlice<UInt8>, on id: UInt32, isLast: Bool) throws(HTTP2Error) -> Int {
        try check(id)
        if streams[id]?.isUnheard == true { return bytes.count }
        var rest = bytes
        while !rest.isEmpty, output.count < Limits.output {
            let room = min(sendWindow, streams[id]?.sendWindow ?? 0, Frame.payloadLimit, rest.count)
            guard room > 0 else { break }
            let isEnd = isLast && room == rest.count
            put(
                Frame(
                    kind: .data, flags: isEnd ? Frame.Flags.endStream : 0, stream: id, payload: Array(rest.prefix(room))
                ))
            rest = rest.dropFirst(room)
            sendWindow -= room
            streams[id]?.sendWindow -= room
            if isEnd { streams[id]?.hasEndedHere = true }
        }
        if bytes.isEmpty, isLast {
            put(Frame(kind: .data, flags: Frame.Flags.endStream, stream: id))
            streams[id]?.hasEndedHere = true
        }
        return bytes.count - rest.count
    }

    private mutating func putReset(_ id: UInt32, _ code: HTTP2Error.Code) {
        var payload: [UInt8] = []
        payload.append(number: code.number)
        put(Frame(kind: .reset, stream: id, payload: payload))
    }

    /// Forgets a stream, and tells the other end if it was not over.
    mutating func close(_ id: UInt32) {
        guard let stream = streams[id] else { return }
        for case .data(let bytes) in stream.pieces { giveBack(bytes.count, nil) }
        streams[id] = nil
        if failure == nil, stream.failure == nil, !stream.isUnheard, !(stream.hasEndedHere && stream.hasEndedThere) {
            putReset(id, side == .server && stream.hasEndedHere ? .none : .cancelled)
        }
    }
}
