public import Platform
import Synchronization

/// One end of an HTTP/2 connection over a stream of bytes.
public final class HTTP2Connection: Sendable {
    /// The end that began the connection, or the one that accepted it.
    public enum Side: Sendable { case client, server }

    private static let readBytes = 256 << 10

    private let transport: any ByteStream
    private let state: Mutex<HTTP2State>
    private let bell = Bell()

    public init(_ transport: any ByteStream, as side: Side) {
        self.transport = transport
        state = Mutex(HTTP2State(side == .client ? .client : .server))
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
                    let (begun, isOver) = state.withLock { state in
                        let begun = state.receive(bytes)
                        return (begun, state.failure != nil)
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
        state.withLock { $0.end(.closed) }
        bell.ring()
    }

    /// Begins a stream; for a client.
    func open(_ fields: [HeaderField]) throws(HTTP2Error) -> HTTP2Stream {
        let id = try state.withLock { state throws(HTTP2Error) in try state.open(fields) }
        bell.ring()
        return HTTP2Stream(id, of: self)
    }

    /// Sends what is to be sent, until the end.
    private func write() async {
        while true {
            let count = bell.count
            let (bytes, isOver) = state.withLock { ($0.takeOutput(), $0.failure != nil) }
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
    private func failed(_ id: UInt32) async {
        while !Task.isCancelled {
            let count = bell.count
            if state.withLock({ $0.failure != nil || $0.streams[id]?.failure != nil }) { return }
            await bell.wait(past: count)
        }
    }

    // MARK: For streams

    func next(_ id: UInt32) async throws -> HTTP2State.Piece {
        while true {
            let count = bell.count
            let piece = try state.withLock { state throws(HTTP2Error) in try state.take(id) }
            if let piece {
                // The other end may be told that there is room.
                if case .data = piece { bell.ring() }
                return piece
            }
            try Task.checkCancellation()
            await bell.wait(past: count)
        }
    }

    func send(_ bytes: [UInt8], on id: UInt32, isLast: Bool) async throws {
        var rest = bytes[...]
        repeat {
            let count = bell.count
            let sent = try state.withLock { [rest] state throws(HTTP2Error) in
                try state.send(rest, on: id, isLast: isLast)
            }
            rest = rest.dropFirst(sent)
            if sent > 0 || bytes.isEmpty {
                bell.ring()
            } else {
                try Task.checkCancellation()
                await bell.wait(past: count)
            }
        } while !rest.isEmpty
    }

    func send(_ fields: [HeaderField], on id: UInt32, isLast: Bool) throws(HTTP2Error) {
        try state.withLock { state throws(HTTP2Error) in try state.send(fields, on: id, isLast: isLast) }
        bell.ring()
    }

    func close(_ id: UInt32) {
        state.withLock { $0.close(id) }
        bell.ring()
    }
}

/// One exchange on a connection. Who lets go of it before its end takes it back.
public final class HTTP2Stream: Sendable {
    let id: UInt32
    private let connection: HTTP2Connection

    init(_ id: UInt32, of connection: HTTP2Connection) {
        self.id = id
        self.connection = connection
    }

    deinit { connection.close(id) }

    func next() async throws -> HTTP2State.Piece { try await connection.next(id) }

    /// Returns when all bytes are on their way, which a slow peer delays.
    func send(_ bytes: [UInt8], isLast: Bool = false) async throws {
        try await connection.send(bytes, on: id, isLast: isLast)
    }

    func send(_ fields: [HeaderField], isLast: Bool) throws(HTTP2Error) {
        try connection.send(fields, on: id, isLast: isLast)
    }
}
