public import Model

/// A log for one reader: some lines at a time, as they come from the nodes. Letting go of it ends the reading.
public struct LogLines: AsyncSequence, Sendable {
    typealias Stream = AsyncThrowingStream<LogReading.Piece, any Error>

    private let stream: Stream
    private let onTake: @Sendable (LogReading.Piece) -> Void

    /// - Parameter onTake: told of each piece that the reader has got.
    init(_ stream: Stream, onTake: @escaping @Sendable (LogReading.Piece) -> Void) {
        self.stream = stream
        self.onTake = onTake
    }

    /// Takes one piece after the other; nil at the end of the log.
    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate var iterator: Stream.AsyncIterator
        fileprivate let onTake: @Sendable (LogReading.Piece) -> Void

        public mutating func next() async throws -> [LogEntry]? {
            while let piece = try await iterator.next() {
                onTake(piece)
                if !piece.entries.isEmpty { return piece.entries }
            }
            return nil
        }
    }

    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(iterator: stream.makeAsyncIterator(), onTake: onTake)
    }
}
