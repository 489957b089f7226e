import Platform

/// A stream that reports when nothing more can be read from it: the peer has left, or the stream was closed.
struct HangUpStream: ByteStream {
    let base: any ByteStream
    let onHangUp: @Sendable () async -> Void

    nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] {
        do {
            let bytes = try await base.read(upTo: limit)
            if bytes.isEmpty { await onHangUp() }
            return bytes
        } catch {
            await onHangUp()
            throw error
        }
    }

    nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws { try await base.write(bytes) }
    nonisolated(nonsending) func shutdownWrite() async throws { try await base.shutdownWrite() }
    func close() { base.close() }
}
