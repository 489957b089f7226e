extension TimeSource {
    /// Checks a condition at once and then after each `interval`, until it holds or `limit` has passed.
    ///
    /// - Returns: whether the condition held.
    /// - Throws: what `condition` throws, or `CancellationError`.
    @discardableResult
    public nonisolated(nonsending) func poll(
        every interval: Duration, within limit: Duration, until condition: () async throws -> Bool
    ) async throws -> Bool {
        let deadline = monotonic + limit
        while try await !condition() {
            guard monotonic < deadline else { return false }
            try await pause(for: interval)
        }
        return true
    }
}
