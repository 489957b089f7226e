public import Platform
import Synchronization

/// One end of an HTTP/2 connection over a stream of bytes.
public final class HTTP2Connection: Sendable {
    /// The end that began the connection, or the one that accepted it.
    public enum Side: Sendable { case client, server }

    private static let readBytes = 256 << 10

    private let transport: any ByteStream
    private let session: Mutex<HTTP2Session>
    private let bell = Bell()

    public init(_ transport: any ByteStream, as side: Side) {
        self.transport = transport
        session = Mutex(HTTP2Session(side))
    }

    /// Serves the connection until it ends; what is under way then is cancelled. Cancelling the caller ends it.
    ///
    /// - Parameter answer: is called for each stream that the other end begins, all at the same time, and is cancelled when the other
    ///   end takes the stream back.
    public func run(_ answer: @escaping @Sendable (HTTP2Stream) async -> Void = { _ in }) async {
        await withTaskCancellationHandler {
            await withDiscardingTaskGroup { group in
                group.addTask { await self.write() }
                while let bytes = try? await transport.read(upTo: Self.readBytes), !bytes.isEmpty {
                    let (begun, isOver) = session.withLock { session in
                        let begun = session.receive(bytes)
                        return (begun, session.failure != nil)
                    }
                    bell.ring()
                    for id in begun {
                        let stream = HTTP2Stream(id, of: self)
                        group.addTask { await self.answer(stream, answer) }
                    }
                    if isOver { break }
                }
                end()
                group.cancelAll()
            }
            transport.close()
        } onCancel: {
            end()
            transport.close()
        }
    }

    /// Ends the connection. Who waits for a stream gets an error.
    public func end() {
        session.withLock { $0.end(.closed) }
        bell.ring()
    }

    /// Begins a stream; for a client.
    func open(_ fields: [HeaderField]) throws(HTTP2Error) -> HTTP2Stream {
        let id = try session.withLock { session throws(HTTP2Error) in try session.open(fields) }
        bell.ring()
        return HTTP2Stream(id, of: self)
    }

    /// Sends what is to be sent, until the end.
    private func write() async {
        while true {
            let count = bell.count
            let (bytes, isOver) = session.withLock { ($0.takeOutput(), $0.failure != nil) }
            if !bytes.isEmpty {
                guard (try? await transport.write(bytes)) != nil else { return end() }
                // There is room again.
                bell.ring()
                continue
            }
            // The other end has heard why.
            if isOver { return transport.close() }
            if Task.isCancelled { return }
            await bell.wait(past: count)
        }
    }

    private func answer(_ stream: HTTP2Stream, _ answer: @escaping @Sendable (HTTP2Stream) async -> Void) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await answer(stream) }
            group.addTask { await self.failed(stream.id) }
            await group.next()
            group.cancelAll()
        }
    }

    /// Returns when a stream has failed, or the task is cancelled.
    private func failed(_ id: Int32) async {
        while !Task.isCancelled {
            let count = bell.count
            if session.withLock({ $0.failure != nil || $0.streams[id]?.failure != nil }) { return }
            await bell.wait(past: count)
        }
    }

    // MARK: For streams

    func next(_ id: Int32) async throws -> HTTP2Session.Part {
        while true {
            let count = bell.count
            let part = try session.withLock { session throws(HTTP2Error) in try session.take(id) }
            if let part {
                // The other end may be told that there is room.
                if case .data = part { bell.ring() }
                return part
            }
            try Task.checkCancellation()
            await bell.wait(past: count)
        }
    }

    func send(_ bytes: [UInt8], on id: Int32, isLast: Bool) async throws {
        var rest = bytes[...]
        while true {
            let count = bell.count
            let sent = try session.withLock { [rest] session throws(HTTP2Error) in
                try session.send(rest, on: id, isLast: isLast)
            }
            if let sent {
                bell.ring()
                rest = rest.dropFirst(sent)
                if rest.isEmpty { return }
            } else {
                try Task.checkCancellation()
                await bell.wait(past: count)
            }
        }
    }

    func send(_ fields: [HeaderField], on id: Int32, isLast: Bool) throws(HTTP2Error) {
        try session.withLock { session throws(HTTP2Error) in try session.send(fields, on: id, isLast: isLast) }
        bell.ring()
    }

    func close(_ id: Int32) {
        session.withLock { $0.close(id) }
        bell.ring()
    }
}

/// One exchange on a connection. Who lets go of it before its end takes it back.
public final class HTTP2Stream: Sendable {
    let id: Int32
    private let connection: HTTP2Connection

    init(_ id: Int32, of connection: HTTP2Connection) {
        self.id = id
        self.connection = connection
    }

    deinit { connection.close(id) }

    func next() async throws -> HTTP2Session.Part { try await connection.next(id) }

    /// Returns when all bytes are on their way, which a slow peer delays.
    func send(_ bytes: [UInt8], isLast: Bool = false) async throws {
        try await connection.send(bytes, on: id, isLast: isLast)
    }

    func send(_ fields: [HeaderField], isLast: Bool) throws(HTTP2Error) {
        try connection.send(fields, on: id, isLast: isLast)
    }
}
