import Platform

/// Computes long answers on threads of their own, so that other requests do not wait for them.
enum LargeReads {
    /// Of keys and values in an answer: more is large.
    static let bytes = 256 << 10
    /// In an answer: more is large.
    static let sessions = 1_000
    /// Of the catalog, in an answer: more is large.
    static let entries = 1_000
    /// Further ones wait: each holds its whole answer in memory.
    private static let places = Gate(width: 2)

    /// - Throws: what `body` throws, or `SystemError` where there is no thread to be had.
    nonisolated(nonsending) static func run(
        _ body: @escaping @Sendable () throws -> DiscoveryAnswer
    ) async throws -> DiscoveryAnswer {
        await places.enter()
        defer { places.leave() }
        return try await runOnThread(named: "large read", body)
    }
}
