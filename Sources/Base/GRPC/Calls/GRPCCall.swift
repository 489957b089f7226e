import Synchronization

/// A call at either end: messages both ways, as many as each side likes. One task at a time receives.
public final class GRPCCall: Sendable {
    /// `/package.Service/Method`.
    public let method: String
    /// The fields that came with the call; for a server.
    public let metadata: [HeaderField]
    private let stream: HTTP2Stream
    private let isClient: Bool
    private let assembly = Mutex(MessageAssembly())
    private let hasAnswered = Mutex(false)

    private static let contentType = HeaderField("content-type", "application/grpc")

    /// A call that has come in. Nil if the stream carries none; it is answered then.
    init?(accepting stream: HTTP2Stream) async {
        guard case .fields(let fields)? = try? await stream.next() else { return nil }
        guard fields[":method"] == "POST", let path = fields[":path"],
            fields["content-type"]?.hasPrefix("application/grpc") == true
        else {
            try? stream.send([HeaderField(":status", "415")], isLast: true)
            return nil
        }
        (method, metadata, isClient) = (path, fields, false)
        self.stream = stream
    }

    /// Begins a call.
    init(_ method: String, on connection: HTTP2Connection, metadata: [HeaderField]) throws(HTTP2Error) {
        (self.method, self.metadata, isClient) = (method, [], true)
        let fields = [
            HeaderField(":method", "POST"), HeaderField(":scheme", "http"), HeaderField(":path", method),
            HeaderField(":authority", "localhost"), Self.contentType, HeaderField("te", "trailers"),
        ]
        stream = try connection.open(fields + metadata)
    }

    /// The next message; nil when the other side sends no more.
    ///
    /// - Throws: `GRPCStatus` where the server has ended the call with an error.
    public func receive() async throws -> [UInt8]? {
        while true {
            if let message = try assembly.withLock({ state throws(GRPCStatus) in try state.next() }) { return message }
            switch try await stream.next() {
            case .data(let bytes): assembly.withLock { $0.feed(bytes) }
            case .fields(let fields):
                // Before the messages there is a status of HTTP, behind them one of gRPC, and both if there are none.
                guard isClient, fields[":status"] != "200" || fields["grpc-status"] != nil else { continue }
                if let status = GRPCStatus.read(fields) { throw status }
            case .end:
                guard assembly.withLock({ $0.isEmpty }) else {
                    throw GRPCStatus(.internalError, "the last message is cut short")
                }
                return nil
            }
        }
    }

    /// Returns when the message is on its way, which a slow peer delays.
    public func send(_ message: [UInt8]) async throws {
        try answer()
        try await stream.send(MessageAssembly.frame(message))
    }

    /// Says that no more messages follow. A server says it with the call's status.
    public func endSending() async throws { if isClient { try await stream.send([], isLast: true) } }

    /// Sends the head before the first message of a server.
    private func answer() throws(HTTP2Error) {
        let isFirst = hasAnswered.withLock { hasAnswered in
            defer { hasAnswered = true }
            return !hasAnswered
        }
        if !isClient, isFirst { try stream.send([HeaderField(":status", "200"), Self.contentType], isLast: false) }
    }

    /// Ends a call that has come in.
    func end(_ status: GRPCStatus?) {
        let trailers = (status ?? GRPCStatus(.ok, "")).trailers
        let isFirst = hasAnswered.withLock { !$0 }
        let head = isFirst ? [HeaderField(":status", "200"), Self.contentType] : []
        try? stream.send(head + trailers, isLast: true)
    }
}

extension GRPCCall {
    /// The only message of a call that has one.
    public func onlyMessage() async throws -> [UInt8] {
        guard let message = try await receive() else { throw GRPCStatus(.internalError, "the message is missing") }
        return message
    }
}
