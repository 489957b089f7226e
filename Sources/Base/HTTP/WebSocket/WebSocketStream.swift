import Platform
import Synchronization

/// The server's side of a WebSocket as a stream of bytes: what is written goes out as binary messages, what comes in is read without
/// regard to where messages end.
final class WebSocketStream: ByteStream {
    private struct State {
        var decoder = WebSocketDecoder()
        var unread: [UInt8] = []
        var hasEnded = false
        var saidGoodbye = false
    }

    private enum Operation {
        static let binary: UInt8 = 2
        static let close: UInt8 = 8
        static let pong: UInt8 = 10
    }

    private static let readBytes = 64 << 10
    /// "Normal closure" and "protocol error" (RFC 6455, section 7.4.1).
    private static let (normal, protocolError): ([UInt8], [UInt8]) = ([3, 232], [3, 234])

    private let base: any ByteStream
    private let state = Mutex(State())

    init(_ base: any ByteStream) { self.base = base }

    nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] {
        while true {
            let event: WebSocketDecoder.Event?
            do {
                event = try state.withLock { state throws(WebSocketDecoder.Malformed) in
                    if state.hasEnded { return .close }
                    if !state.unread.isEmpty { return .data([]) }
                    return try state.decoder.next()
                }
            } catch {
                state.withLock { $0.hasEnded = true }
                await sayGoodbye(Self.protocolError)
                throw HTTPError(.badRequest, "malformed WebSocket frame: \(error.reason)")
            }
            switch event {
            case .data(let bytes): return keep(bytes, upTo: max(1, limit))
            case .ping(let payload): try await base.write(Self.frame(Operation.pong, payload))
            case .close:
                state.withLock { $0.hasEnded = true }
                return []
            case nil:
                let bytes = try await base.read(upTo: Self.readBytes)
                state.withLock { state in
                    if bytes.isEmpty { state.hasEnded = true } else { state.decoder.feed(bytes) }
                }
            }
        }
    }

    /// The first bytes of what is there; the rest waits for the next call.
    private func keep(_ bytes: [UInt8], upTo limit: Int) -> [UInt8] {
        state.withLock { state in
            state.unread += bytes
            let head = Array(state.unread.prefix(limit))
            state.unread.removeFirst(head.count)
            return head
        }
    }

    nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws {
        if !bytes.isEmpty { try await base.write(Self.frame(Operation.binary, bytes)) }
    }

    nonisolated(nonsending) func shutdownWrite() async throws {
        await sayGoodbye(Self.normal)
        try await base.shutdownWrite()
    }

    func close() { base.close() }

    /// Sends the last frame, once.
    private nonisolated(nonsending) func sayGoodbye(_ code: [UInt8]) async {
        let isFirst = state.withLock { state in
            defer { state.saidGoodbye = true }
            return !state.saidGoodbye
        }
        if isFirst { try? await base.write(Self.frame(Operation.close, code)) }
    }

    /// A whole message in one frame.
    private static func frame(_ operation: UInt8, _ payload: [UInt8]) -> [UInt8] {
        var bytes = [0x80 | operation]
        switch payload.count {
        case ..<126: bytes.append(UInt8(payload.count))
        case ..<65_536: bytes += [126, UInt8(payload.count >> 8), UInt8(payload.count & 255)]
        default: bytes += [127] + withUnsafeBytes(of: UInt64(payload.count).bigEndian) { Array($0) }
        }
        return bytes + payload
    }
}
