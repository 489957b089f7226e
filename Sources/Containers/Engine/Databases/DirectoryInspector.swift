import Platform
import Synchronization

/// Reads directories on threads of their own, and stops waiting for a file system that does not respond.
final class DirectoryInspector: Sendable {
    private static let limit: Duration = .seconds(10)

    private let time: any TimeSource
    /// Since when a read of each source is under way. A source that hangs gets no further threads.
    private let pending = Mutex<[String: Duration]>([:])

    init(time: any TimeSource) { self.time = time }

    /// The result of blocking work on a volume or bind mount; nil if that has not responded in time.
    func read<Value: Sendable>(_ source: String, _ body: @escaping @Sendable () -> Value) async -> Value? {
        let now = time.monotonic
        let since = pending.withLock { pending in
            if pending[source] == nil { pending[source] = now }
            return pending[source] ?? now
        }
        guard now - since < Self.limit else { return nil }
        let (values, continuation) = AsyncStream<Value>.makeStream()
        startThread(named: "database") {
            let value = body()
            self.pending.withLock { $0[source] = nil }
            continuation.yield(value)
        }
        return try? await withTimeLimit(Self.limit, on: time) { await values.first { _ in true } }
    }
}
