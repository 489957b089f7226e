import GRPC
import Platform
import Synchronization

/// The bytes that the messages of a call carry, as a stream: a connection within a connection.
///
/// Source: moby/buildkit, session/grpchijack.
final class CallStream: ByteStream {
    private let call: GRPCCall
    private let unread = Mutex<[UInt8]>([])

    init(_ call: GRPCCall) { self.call = call }

    nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] {
        while true {
            let bytes = unread.withLock { unread in
                let head = Array(unread.prefix(max(1, limit)))
                unread.removeFirst(head.count)
                return head
            }
            if !bytes.isEmpty { return bytes }
            guard let message = try await call.receive() else { return [] }
            let data = try BytesMessage(message).data
            unread.withLock { $0 = data }
        }
    }

    nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws {
        try await call.send(BytesMessage.encode(bytes))
    }

    nonisolated(nonsending) func shutdownWrite() async throws {}
    /// The call ends with the one who answers it.
    func close() {}
}
