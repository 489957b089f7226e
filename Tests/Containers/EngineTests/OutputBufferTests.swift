import Testing

@testable import Engine

/// scenarios.md, Logs and streams: an attached client slows a program only after about 1 MB of buffer, and no longer once it is gone.
@Suite(.timeLimit(.minutes(15)))
struct OutputBufferTests {
    private static let piece = [UInt8](repeating: 7, count: OutputBuffer.limit / 2)

    private func fill(_ buffer: OutputBuffer) -> Task<Int, Never> {
        Task {
            for _ in 0..<10 { await buffer.put(Self.piece) }
            buffer.end()
            return 10
        }
    }

    @Test("a writer waits for a reader, and nothing is lost")
    func waits() async {
        let buffer = OutputBuffer()
        let writer = fill(buffer)
        var count = 0
        while let bytes = await buffer.take() {
            #expect(bytes.count <= OutputBuffer.limit + Self.piece.count)
            count += bytes.count
        }
        #expect(count == 10 * Self.piece.count)
        #expect(await writer.value == 10)
    }

    @Test("once the program has ended, or the client has left, the writer goes on alone")
    func lifted() async {
        for release in [{ $0.lift() }, { $0.discard() }] as [@Sendable (OutputBuffer) -> Void] {
            let buffer = OutputBuffer()
            let writer = fill(buffer)
            // The writer has begun, and the rest is more than fits.
            _ = await buffer.take()
            release(buffer)
            #expect(await writer.value == 10)
        }
    }
}
