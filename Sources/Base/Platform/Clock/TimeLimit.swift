/// Runs work that may take only so long. After that it is cancelled.
///
/// - Parameter time: the clock that measures the limit.
/// - Throws: `late` after `limit`, or what `body` throws.
public func withTimeLimit<Value: Sendable>(
    _ limit: Duration, on time: any TimeSource = SystemTime(), orThrow late: any Error = TimeLimitPassed(),
    _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await withLimit(orThrow: late, body) { try await time.sleep(for: limit) }
}

/// Runs work until `limit` returns. After that the work is cancelled.
///
/// - Throws: `late` once `limit` has returned, or what `body` or `limit` throws.
public func withLimit<Value: Sendable>(
    orThrow late: any Error, _ body: @escaping @Sendable () async throws -> Value,
    until limit: @escaping @Sendable () async throws -> Void
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value.self) { group in
        group.addTask { try await body() }
        group.addTask {
            try await limit()
            throw late
        }
        defer { group.cancelAll() }
        guard let value = try await group.next() else { throw CancellationError() }
        return value
    }
}

/// Work took longer than `withTimeLimit` allowed.
public struct TimeLimitPassed: Error, CustomStringConvertible {
    public init() {}
    public var description: String { "no response in time" }
}
