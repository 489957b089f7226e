public import Platform

/// Sends pieces of a chunked response without a task, while the response's producer waits and writes nothing.
public struct ChunkOutlet: Sendable {
    /// A piece of a body, framed once for any number of responses.
    public struct Chunk: Sendable {
        fileprivate let frame: [UInt8]

        public init(_ bytes: [UInt8]) { frame = bytes.isEmpty ? [] : ChunkWriter.frame(bytes) }
    }

    /// The loop of the response's connection.
    public let loop: EventLoop
    let stream: any ByteStream

    /// Sends the chunk without waiting. Returns false, and sends nothing, if earlier bytes still wait or the connection has ended.
    public func trySend(_ chunk: Chunk) -> Bool { stream.tryWrite(chunk.frame) }
}
