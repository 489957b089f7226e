import Platform
import Synchronization

/// Limits how long a deployment waits for registries. A registry that has just timed out is skipped for names that have a build, so
/// that a cluster behind a firewall waits once and not for every service.
final class SilentRegistries: Sendable {
    /// A registry has not answered in time.
    struct Timeout: Error, CustomStringConvertible {
        var domain: String
        var limit: Duration

        var description: String { "\(domain) does not respond within \(limit)" }
    }

    private static let skipTime: Duration = .seconds(60)

    private let clock: any TimeSource
    /// The end of the time in which a registry is skipped, by its domain.
    private let ends = Mutex<[String: Duration]>([:])

    init(clock: any TimeSource) { self.clock = clock }

    /// Runs a request to a registry.
    ///
    /// - Parameter maySkip: whether the caller can do without the answer.
    /// - Throws: `Timeout`, or the request's error.
    func ask<Value: Sendable>(
        _ domain: String, within limit: Duration, maySkip: Bool, _ request: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let (timeout, start) = (Timeout(domain: domain, limit: limit), clock.monotonic)
        let isSilent = ends.withLock { ends in
            ends = ends.filter { start < $0.value }
            return ends[domain] != nil
        }
        if isSilent, maySkip { throw timeout }
        do {
            let value = try await withTimeLimit(limit, on: clock, orThrow: timeout, request)
            ends.withLock { $0[domain] = nil }
            return value
        } catch {
            let end = error is Timeout ? clock.monotonic + Self.skipTime : nil
            ends.withLock { $0[domain] = end }
            throw error
        }
    }
}
