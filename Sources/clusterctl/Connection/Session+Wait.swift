import APIClient
import Platform

extension Session {
    /// Polls a condition until it holds or `limit` has passed.
    ///
    /// - Parameters:
    ///   - interval: the pause between two checks. With `longest`, it doubles each time up to that.
    ///   - limit: nil to wait without a limit.
    ///   - pausesFirst: whether a pause precedes the first check, because the caller has just read the state.
    ///   - onTransientError: makes the wait survive elections and restarts of managers. It is called for each check that fails so.
    /// - Returns: whether the condition held.
    /// - Throws: what `condition` throws, or `CancellationError`.
    @discardableResult
    func wait(
        every interval: Duration, upTo longest: Duration? = nil, within limit: Duration? = nil,
        pausesFirst: Bool = false, until condition: () async throws -> Bool, onTransientError: (() -> Void)? = nil
    ) async throws -> Bool {
        var pauses = Backoff(from: interval, to: longest ?? interval)
        // The part of the next pause that `poll` does not take.
        var rest: Duration = pausesFirst ? pauses.next() : .zero
        return try await time.poll(every: interval, within: limit ?? .seconds(Int32.max)) {
            if rest > .zero { try await time.pause(for: rest) }
            rest = pauses.next() - interval
            do { return try await condition() } catch let error as EngineError where error.isTransient {
                guard let onTransientError else { throw error }
                onTransientError()
                return false
            }
        }
    }
}

extension EngineError {
    /// Whether the same request may succeed later: the cluster has no leader, or a manager has failed.
    var isTransient: Bool { isWithoutLeader || status >= 500 }
}
