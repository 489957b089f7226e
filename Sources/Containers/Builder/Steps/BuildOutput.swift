/// Output that a running build writes and one reader takes.
protocol BuildOutput: Sendable {
    associatedtype Piece

    /// Waits for the next piece; nil at the end.
    func next() async -> Piece?
    /// Marks the end of the output.
    func end()
    /// Notes that the reader has left, so that writers no longer wait for it.
    func abandon()
}

extension BuildOutput {
    /// Runs a build and passes its output to `send`. The build is cancelled with the calling task, or when `send` throws.
    nonisolated(nonsending) func relay<Value: Sendable>(
        to send: (Piece) async throws -> Void, during build: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        // Runs beside the loop that sends its output. It is awaited below on every path.
        let work = Task {
            defer { end() }
            return try await build()
        }
        return try await withTaskCancellationHandler {
            do {
                while let piece = await next() { try await send(piece) }
            } catch {
                abandon()
                work.cancel()
                _ = try? await work.value
                throw error
            }
            return try await work.value
        } onCancel: {
            abandon()
            work.cancel()
        }
    }
}
