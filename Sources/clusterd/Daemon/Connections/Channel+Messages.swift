package import Channels
import Platform
import Synchronization

/// The other end of a channel did not answer in time.
struct SilentPeer: Error, CustomStringConvertible {
    let limit: Duration

    var description: String { "no response within \(limit)" }
}

/// The kind of a frame's payload.
private enum FrameType {
    static let json: UInt8 = 1
    static let bytes: UInt8 = 3
}

/// Messages over a framed channel: JSON, and plain bytes.
extension Channel {
    package func send(json message: some Encodable) async throws {
        try await send(Frame(type: FrameType.json, payload: JSON.encode(message)))
    }

    /// See `trySend`.
    func trySend(bytes: [UInt8]) -> Bool { trySend(Frame(type: FrameType.bytes, payload: bytes)) }

    func send(bytes: [UInt8]) async throws { try await send(Frame(type: FrameType.bytes, payload: bytes)) }

    /// Nil when the other end has closed.
    package func receive<Message: Decodable>(json type: Message.Type) async throws -> Message? {
        guard let payload = try await payload(of: FrameType.json) else { return nil }
        return try Self.decode(type, from: payload)
    }

    private static func decode<Message: Decodable>(_ type: Message.Type, from payload: [UInt8]) throws -> Message {
        do { return try JSON.decode(type, from: payload) } catch { throw ChannelError.malformed("\(error)") }
    }

    /// A message that came as JSON, or as the bytes that `decode` takes. Nil when the other end has closed.
    func receive<Message: Decodable>(
        json type: Message.Type, orBytes decode: ([UInt8]) throws -> Message
    ) async throws -> Message? {
        guard let frame = try await receive() else { return nil }
        switch frame.type {
        case FrameType.json: return try Self.decode(type, from: frame.payload)
        case FrameType.bytes: return try decode(frame.payload)
        case let type: throw ChannelError.malformed("frame of type \(type)")
        }
    }

    /// Sends a message whole, also where the task is cancelled meanwhile: half a message ends the channel, and with it what others say
    /// over it.
    func sendWhole(_ bytes: [UInt8]?, orJSON message: some Encodable & Sendable) async throws {
        let frame = try Frame(
            type: bytes == nil ? FrameType.json : FrameType.bytes, payload: bytes ?? JSON.encode(message))
        // Mostly there is room, and a task of its own would cost more than the message.
        if trySend(frame) { return }
        // Ends with the message, or with the channel.
        try await Task { try await send(frame) }.value
    }

    /// Closes the channel where `body` takes longer, and then throws `SilentPeer`.
    func closing<T>(after limit: Duration, _ loop: EventLoop, _ body: () async throws -> T) async throws -> T {
        let isLate = Mutex(false)
        let timer = loop.schedule(after: limit) {
            isLate.withLock { $0 = true }
            self.close()
        }
        defer { timer.cancel() }
        do { return try await body() } catch {
            if isLate.withLock({ $0 }) { throw SilentPeer(limit: limit) }
            throw error
        }
    }

    func receiveBytes() async throws -> [UInt8]? { try await payload(of: FrameType.bytes) }

    private func payload(of type: UInt8) async throws -> [UInt8]? {
        guard let frame = try await receive() else { return nil }
        guard frame.type == type else { throw ChannelError.malformed("frame of type \(frame.type)") }
        return frame.payload
    }
}
