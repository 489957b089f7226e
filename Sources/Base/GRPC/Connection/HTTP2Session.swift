import CNghttp2

/// One end of an HTTP/2 connection (RFC 9113), without a socket or a clock. One thread at a time.
///
/// nghttp2 handles frames, HPACK and flow control. Received data waits here until it is taken, and only then may the peer send more.
/// Every method moves the frames that it causes to `output` before it returns.
final class HTTP2Session {
    /// The parts of a stream, in this order.
    enum Part: Equatable {
        /// Headers before the data, trailers after it.
        case fields([HeaderField])
        case data([UInt8])
        case end
    }

    struct Stream {
        var parts: [Part] = []
        var failure: HTTP2Error?
        var hasSentEnd: Bool = false
        var hasReceivedHeaders: Bool = false
        var hasReceivedEnd: Bool = false
        /// nghttp2 has closed the stream. Without a `failure`, the peer has finished and needs no more data.
        var isClosed: Bool = false
    }

    enum Limits {
        /// Bytes of one stream that wait to be taken.
        static let streamWindow: Int = 1 << 20
        /// The window that all streams share. nghttp2 reopens a window when half of it is taken, so three unread streams block no others.
        static let connectionWindow: Int = 6 * streamWindow
        /// Concurrent streams. `buildx bake` holds up to four for each target, and needs them all to make progress.
        static let streams: Int = 2_048
        /// Bytes of `output` at which senders of data wait.
        static let output: Int = 256 << 10
        /// Bytes of `output` at which the connection ends, because the peer keeps sending and reads nothing.
        static let unreadOutput: Int = 4 << 20
        /// Decoded bytes of a received header block.
        static let receivedHeaders: Int = 64 << 10
        /// Bytes of a sent header block, which can hold all patterns of a `.dockerignore`. The limit of Go's gRPC.
        static let sentHeaders: Int = 16 << 20
        /// Open streams that the peer may reset.
        static let resets: Int = 10_000
    }

    private let side: HTTP2Connection.Side
    private var session: OpaquePointer?
    private(set) var streams: [Int32: Stream] = [:]
    /// Bytes to be sent.
    private(set) var output: [UInt8] = []
    /// Why the connection has ended.
    private(set) var failure: HTTP2Error?
    private var resets: Int = 0

    // The callbacks of one call into nghttp2 use these.
    private var headerBlock: (fields: [HeaderField], size: Int) = ([], 0)
    private var newStreams: [Int32] = []
    private var outgoingData: ArraySlice<UInt8> = []
    /// A reason to end the connection, which is not safe inside a callback.
    private var violation: HTTP2Error?

    init(_ side: HTTP2Connection.Side) {
        self.side = side
        var options: OpaquePointer?
        precondition(nghttp2_option_new(&options) == 0, "out of memory")
        defer { nghttp2_option_del(options) }
        nghttp2_option_set_no_auto_window_update(options, 1)
        // gRPC's fields break HTTP's rules: a status message may end with a space, for example.
        nghttp2_option_set_no_http_messaging(options, 1)
        nghttp2_option_set_max_send_header_block_length(options, Limits.sentHeaders)
        let callbacks = Self.makeCallbacks()
        defer { nghttp2_session_callbacks_del(callbacks) }
        let create = side == .client ? nghttp2_session_client_new2 : nghttp2_session_server_new2
        let status = create(&session, callbacks, Unmanaged.passUnretained(self).toOpaque(), options)
        precondition(status == 0, "out of memory")

        let settings = [
            (NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, Limits.streams),
            (NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, Limits.streamWindow),
            (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, Limits.receivedHeaders),
        ]
        let entries = (settings + (side == .client ? [(NGHTTP2_SETTINGS_ENABLE_PUSH, 0)] : [])).map {
            nghttp2_settings_entry(settings_id: Int32($0.rawValue), value: UInt32($1))
        }
        nghttp2_submit_settings(session, 0, entries, entries.count)
        nghttp2_session_set_local_window_size(session, 0, 0, Int32(Limits.connectionWindow))
        flush()
    }

    deinit { nghttp2_session_del(session) }

    func takeOutput() -> [UInt8] {
        defer { output = [] }
        return output
    }

    /// Ends the connection, and sends the error's code in a GOAWAY frame.
    func end(_ error: HTTP2Error) {
        guard failure == nil else { return }
        violation = error
        nghttp2_session_terminate_session(session, error.code.number)
        flush()
        failure = error
    }

    /// Processes bytes from the peer, and returns the streams that it has opened. A protocol violation ends the connection.
    func receive(_ bytes: [UInt8]) -> [Int32] {
        guard failure == nil else { return [] }
        defer { newStreams = [] }
        let count = nghttp2_session_mem_recv(session, bytes, bytes.count)
        if count < 0 { failure = HTTP2Error(library: count) }
        flush()
        if output.count > Limits.unreadOutput { end(HTTP2Error(.tooMuch, "the client does not read responses")) }
        if let violation { end(violation) }
        return newStreams
    }

    /// The next part of a stream; nil until more arrives. Parts that arrived before a failure can still be taken.
    func take(_ id: Int32) throws(HTTP2Error) -> Part? {
        guard streams[id] != nil else { throw failure ?? .closed }
        guard let part = streams[id]?.parts.first else {
            if let error = streams[id]?.failure ?? failure { throw error }
            return nil
        }
        streams[id]?.parts.removeFirst()
        if case .data(let bytes) = part, failure == nil {
            nghttp2_session_consume(session, id, bytes.count)
            flush()
        }
        return part
    }

    /// Opens a stream with the headers of a request.
    func open(_ fields: [HeaderField]) throws(HTTP2Error) -> Int32 {
        if let failure { throw failure }
        guard streams.count < Limits.streams else { throw HTTP2Error(.refusedStream, "too many calls at a time") }
        let id = try submit(fields, on: -1, isLast: false)
        streams[id] = Stream()
        flush()
        return id
    }

    /// Sends the headers of a response, or trailers.
    func send(_ fields: [HeaderField], on id: Int32, isLast: Bool) throws(HTTP2Error) {
        guard try needsData(id) else { return }
        _ = try submit(fields, on: id, isLast: isLast)
        streams[id]?.hasSentEnd = isLast
        flush()
    }

    /// Sends as many bytes as flow control allows, and returns their count; nil if the sender must wait.
    ///
    /// - Parameter isLast: whether the stream ends after the last of `bytes`.
    func send(_ bytes: ArraySlice<UInt8>, on id: Int32, isLast: Bool) throws(HTTP2Error) -> Int? {
        guard try needsData(id) else { return bytes.count }
        // A stream's window is -1 while the peer's limit of concurrent streams holds back its headers.
        let window = min(
            nghttp2_session_get_remote_window_size(session), nghttp2_session_get_stream_remote_window_size(session, id))
        let capacity = min(Int(window), Limits.output - output.count)
        guard capacity > 0 else { return nil }
        let count = min(capacity, bytes.count)
        let isEnd = isLast && count == bytes.count
        var provider = nghttp2_data_provider()
        provider.read_callback = { _, _, buffer, capacity, flags, _, owner in
            let owner = HTTP2Session.from(owner)
            let chunk = owner.outgoingData.prefix(capacity)
            chunk.withUnsafeBytes { UnsafeMutableRawBufferPointer(start: buffer, count: capacity).copyMemory(from: $0) }
            owner.outgoingData = owner.outgoingData.dropFirst(capacity)
            if owner.outgoingData.isEmpty { flags?.pointee |= NGHTTP2_DATA_FLAG_EOF.rawValue }
            return chunk.count
        }
        let status = nghttp2_submit_data(session, isEnd ? Self.endStream : 0, id, &provider)
        guard status == 0 else { throw HTTP2Error(library: Int(status)) }
        streams[id]?.hasSentEnd = isEnd
        // The bytes fit both windows, so nghttp2 reads all of them now.
        outgoingData = bytes.prefix(count)
        flush()
        outgoingData = []
        return count
    }

    /// Forgets a stream, and resets it if it is still open.
    func close(_ id: Int32) {
        guard let stream = streams.removeValue(forKey: id), failure == nil else { return }
        for case .data(let bytes) in stream.parts { nghttp2_session_consume_connection(session, bytes.count) }
        if !stream.isClosed { reset(id, side == .server && stream.hasSentEnd ? .none : .cancelled) }
        flush()
    }

    private static let endStream: UInt8 = UInt8(NGHTTP2_FLAG_END_STREAM.rawValue)

    /// False if the peer has finished the stream early, so that anything more can be dropped.
    private func needsData(_ id: Int32) throws(HTTP2Error) -> Bool {
        if let error = failure ?? streams[id]?.failure { throw error }
        guard let stream = streams[id], !stream.hasSentEnd else { throw .closed }
        return !stream.isClosed
    }

    /// Queues a header block. The `id` -1 opens a stream, whose ID is returned.
    private func submit(_ fields: [HeaderField], on id: Int32, isLast: Bool) throws(HTTP2Error) -> Int32 {
        var text = fields.flatMap { Array($0.name.utf8) + $0.value.utf8 }
        let result = text.withUnsafeMutableBufferPointer { text in
            var next = text.baseAddress
            let pairs = fields.map { field in
                let (name, value) = (field.name.utf8.count, field.value.utf8.count)
                defer { next = next?.advanced(by: name + value) }
                return nghttp2_nv(name: next, value: next?.advanced(by: name), namelen: name, valuelen: value, flags: 0)
            }
            return nghttp2_submit_headers(session, isLast ? Self.endStream : 0, id, nil, pairs, pairs.count, nil)
        }
        guard result >= 0 else { throw HTTP2Error(library: Int(result)) }
        return result
    }

    private func reset(_ id: Int32, _ code: HTTP2Error.Code) { nghttp2_submit_rst_stream(session, 0, id, code.number) }

    private func flush() {
        while failure == nil {
            var bytes: UnsafePointer<UInt8>?
            let count = nghttp2_session_mem_send(session, &bytes)
            if count < 0 { failure = HTTP2Error(library: count) }
            guard count > 0 else { return }
            output += UnsafeBufferPointer(start: bytes, count: count)
        }
    }
}

// MARK: Callbacks

extension HTTP2Session {
    private static func from(_ owner: UnsafeMutableRawPointer?) -> HTTP2Session {
        guard let owner else { preconditionFailure("nghttp2 passes the pointer that it was created with") }
        return Unmanaged.fromOpaque(owner).takeUnretainedValue()
    }

    private static func makeCallbacks() -> OpaquePointer? {
        var callbacks: OpaquePointer?
        precondition(nghttp2_session_callbacks_new(&callbacks) == 0, "out of memory")
        nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks) { _, _, owner in
            HTTP2Session.from(owner).headerBlock = ([], 0)
            return 0
        }
        nghttp2_session_callbacks_set_on_header_callback(callbacks) { _, _, name, nameCount, value, count, _, owner in
            HTTP2Session.from(owner).receivedField(
                UnsafeBufferPointer(start: name, count: nameCount), UnsafeBufferPointer(start: value, count: count))
            return 0
        }
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) { _, _, id, bytes, count, owner in
            HTTP2Session.from(owner).receivedData(UnsafeBufferPointer(start: bytes, count: count), on: id)
            return 0
        }
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { _, frame, owner in
            if let frame { HTTP2Session.from(owner).receivedFrame(frame.pointee) }
            return 0
        }
        nghttp2_session_callbacks_set_on_frame_send_callback(callbacks) { _, frame, owner in
            // nghttp2 reports most protocol violations only by the GOAWAY that it sends.
            guard let frame, frame.pointee.hd.type == NGHTTP2_GOAWAY.rawValue else { return 0 }
            let (owner, code) = (HTTP2Session.from(owner), frame.pointee.goaway.error_code)
            let name = String(cString: nghttp2_http2_strerror(code))
            owner.failure = owner.violation ?? HTTP2Error(.init(number: code), "invalid HTTP/2: \(name)")
            return 0
        }
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks) { _, id, code, owner in
            HTTP2Session.from(owner).closed(id, HTTP2Error.Code(number: code))
            return 0
        }
        return callbacks
    }

    private func receivedField(_ name: UnsafeBufferPointer<UInt8>, _ value: UnsafeBufferPointer<UInt8>) {
        // RFC 7541, section 4.1.
        headerBlock.size += name.count + value.count + 32
        if headerBlock.size > Limits.receivedHeaders {
            violation = HTTP2Error(.tooMuch, "header fields of more than \(Limits.receivedHeaders) bytes")
        }
        guard violation == nil else { return }
        headerBlock.fields.append(
            HeaderField(String(decoding: name, as: UTF8.self), String(decoding: value, as: UTF8.self)))
    }

    private func receivedData(_ bytes: UnsafeBufferPointer<UInt8>, on id: Int32) {
        if streams[id] == nil { nghttp2_session_consume_connection(session, bytes.count) }
        if violation == nil { streams[id]?.parts.append(.data(Array(bytes))) }
    }

    private func receivedFrame(_ frame: nghttp2_frame) {
        guard violation == nil else { return }
        let (id, isLast) = (frame.hd.stream_id, frame.hd.flags & Self.endStream != 0)
        switch UInt32(frame.hd.type) {
        case NGHTTP2_HEADERS.rawValue:
            if frame.headers.cat == NGHTTP2_HCAT_REQUEST {
                // Unlike nghttp2's count, this one includes streams that were reset and are still being handled.
                guard streams.count < Limits.streams else { return reset(id, .refusedStream) }
                streams[id] = Stream()
                newStreams.append(id)
            }
            // Flow control does not limit header blocks, so only trailers may follow the first one.
            guard isLast || streams[id]?.hasReceivedHeaders != true else {
                violation = HTTP2Error(.protocolError, "header fields in the middle of stream \(id)")
                return
            }
            streams[id]?.hasReceivedHeaders = true
            streams[id]?.parts.append(.fields(headerBlock.fields))
            fallthrough
        case NGHTTP2_DATA.rawValue:
            guard isLast else { return }
            streams[id]?.hasReceivedEnd = true
            streams[id]?.parts.append(.end)
        case NGHTTP2_RST_STREAM.rawValue where streams[id] != nil:
            resets += 1
            if resets > Limits.resets { violation = HTTP2Error(.tooMuch, "too many calls were cancelled") }
        default: break
        }
    }

    private func closed(_ id: Int32, _ code: HTTP2Error.Code) {
        streams[id]?.isClosed = true
        guard code != .none || streams[id]?.hasReceivedEnd == false else { return }
        streams[id]?.failure = HTTP2Error(code, "the other end cancelled the call")
    }
}
