import Platform
import Synchronization

/// Cancels a transfer that receives no bytes for too long. A node whose daemon hangs keeps its connections open.
final class SilenceLimit: Sendable {
    /// The source sent nothing for the whole time.
    struct Passed: Error, CustomStringConvertible {
        let limit: Duration
        var description: String { "no data was received for \(limit)" }
    }

    /// Since when somebody waits; nil while nobody does.
    private let waiting = Mutex<Duration?>(nil)
    private let time: any TimeSource

    private init(_ time: any TimeSource) { self.time = time }

    /// Runs `body`, and cancels it once a single `measure` in it lasts longer than `limit`.
    ///
    /// - Throws: `Passed`, or what `body` throws.
    static func run(
        _ limit: Duration, _ time: any TimeSource, _ body: @escaping @Sendable (SilenceLimit) async throws -> Void
    ) async throws {
        let silence = SilenceLimit(time)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await body(silence) }
            group.addTask {
                while silence.duration < limit { try await time.sleep(for: limit / 4) }
                throw Passed(limit: limit)
            }
            defer { group.cancelAll() }
            _ = try await group.next()
        }
    }

    /// Counts the time of a call that waits for the other node. From any thread.
    func measure<Value>(_ wait: () throws -> Value) rethrows -> Value {
        waiting.withLock { $0 = time.monotonic }
        defer { waiting.withLock { $0 = nil } }
        return try wait()
    }

    private var duration: Duration { waiting.withLock { $0 }.map { time.monotonic - $0 } ?? .zero }
}
