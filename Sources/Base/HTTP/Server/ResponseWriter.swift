/// Writes one answer on a connection, in the framing that its body and the client's version call for.
struct ResponseWriter {
    let connection: ServerConnection
    let head: RequestParser.Head

    static let continueBytes = Array("HTTP/1.1 100 Continue\r\n\r\n".utf8)

    /// An error answer behind which the connection closes, as bytes.
    static func refusal(_ response: HTTPResponse) -> [UInt8] {
        guard case .bytes(let body) = response.body.storage else { return [] }
        var writer = HeadWriter(response.status, capacity: body.count)
        writer.fields(response.headers)
        writer.contentLength(body.count)
        writer.field("Connection: close")
        return writer.end(with: body)
    }

    /// The client learns the body's end only by the connection's.
    func endsAtClose(_ response: HTTPResponse) -> Bool {
        if case .untilClose = framing(response) { true } else { false }
    }

    /// Head and body; a body of bytes goes with the head in one write, a stream's head goes out before the stream begins.
    nonisolated(nonsending) func write(_ response: HTTPResponse, keepAlive: Bool) async throws {
        if let takeover = response.takeover {
            try await connection.write(takeoverHead(response))
            return try await connection.takeOver(takeover)
        }
        let framing = framing(response)
        if case .bytes(let body) = response.body.storage {
            return try await writeBytes(response, body, framing, keepAlive)
        }
        try await connection.write(headBytes(response, framing, keepAlive, with: []))
        let limits = connection.settings.limits
        let limit = response.body.length == nil ? limits.pauseTimeout : limits.writeTimeout
        let sink = BodySink(framing, sliceBytes: limits.writeSliceBytes) { [connection] bytes in
            try await connection.write(bytes, within: limit)
        }
        var chunks: ChunkOutlet?
        if case .chunked = framing { chunks = ChunkOutlet(loop: connection.loop, stream: connection.stream.base) }
        try await sink.send(response.body, outlet: chunks)
    }

    private nonisolated(nonsending) func writeBytes(
        _ response: HTTPResponse, _ body: [UInt8], _ framing: BodySink.Framing, _ keepAlive: Bool
    ) async throws {
        let slice = connection.settings.limits.writeSliceBytes
        if let encoding = response.encoding, case .length = framing, keepAlive, head.version == .http11,
            body.count <= slice
        {
            let whole = encoding.bytes { headBytes(response, framing, keepAlive, with: body) }
            return try await connection.write(whole)
        }
        let isBodiless = if case .none = framing { true } else { false }
        let first = isBodiless ? [] : body.count <= slice ? body : Array(body[..<slice])
        try await connection.write(headBytes(response, framing, keepAlive, with: first))
        if !isBodiless, first.count < body.count { try await connection.write(body, from: first.count) }
    }

    /// Head and body of a response whose body is bytes.
    func bytes(of response: HTTPResponse, keepAlive: Bool) -> [UInt8] {
        guard case .bytes(let body) = response.body.storage else { preconditionFailure("a direct answer is streamed") }
        let framing = framing(response)
        if case .none = framing { return headBytes(response, framing, keepAlive, with: []) }
        return headBytes(response, framing, keepAlive, with: body)
    }

    private func framing(_ response: HTTPResponse) -> BodySink.Framing {
        if head.method == .head || response.status.isBodiless { return .none }
        if let length = response.body.length { return .length(length) }
        return head.version == .http11 ? .chunked : .untilClose
    }

    private func headBytes(
        _ response: HTTPResponse, _ framing: BodySink.Framing, _ keepAlive: Bool, with body: [UInt8]
    ) -> [UInt8] {
        var writer = HeadWriter(response.status, capacity: body.count)
        let isHead = head.method == .head
        let ownLength = isHead && response.body.length == 0 && response.headers["Content-Length"] != nil
        writer.fields(response.headers, keepingContentLength: ownLength)
        switch framing {
        case .length(let length): writer.contentLength(length)
        case .chunked: writer.field("Transfer-Encoding: chunked")
        case .none:
            if isHead, !ownLength, !response.status.isBodiless, let length = response.body.length {
                writer.contentLength(length)
            }
        case .untilClose: break
        }
        let closes = if case .untilClose = framing { true } else { !keepAlive }
        if closes {
            writer.field("Connection: close")
        } else if head.version == .http10 {
            writer.field("Connection: keep-alive")
        }
        return writer.end(with: body)
    }

    private func takeoverHead(_ response: HTTPResponse) -> [UInt8] {
        var writer = HeadWriter(response.status, capacity: 0)
        writer.fields(response.headers)
        writer.field(response.status.code == 101 ? "Connection: Upgrade" : "Connection: close")
        return writer.end()
    }
}
