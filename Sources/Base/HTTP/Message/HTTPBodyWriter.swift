public import Platform

/// Takes the pieces of a streamed body. Each write goes out at once and returns when the peer's side has taken it.
public struct HTTPBodyWriter: Sendable {
    typealias Sink = nonisolated(nonsending) @Sendable ([UInt8]) async throws -> Void

    private let sink: Sink
    /// Nil unless the pieces go to a client in chunks.
    public internal(set) var outlet: ChunkOutlet?

    init(_ sink: @escaping Sink) { self.sink = sink }

    /// A writer that sends the pieces over a raw stream, without framing.
    public init(to stream: any ByteStream) { sink = { try await stream.write($0) } }

    /// - Throws: what the connection throws when the peer is gone.
    public nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws {
        if !bytes.isEmpty { try await sink(bytes) }
    }

    /// The same for text, as UTF-8.
    public nonisolated(nonsending) func write(_ text: String) async throws { try await write(Array(text.utf8)) }

    /// One line of JSON, as progress and event streams send them.
    public nonisolated(nonsending) func write(json value: some Encodable) async throws {
        try await write(JSON.encode(value) + [ByteClass.carriageReturn, ByteClass.lineFeed])
    }
}
