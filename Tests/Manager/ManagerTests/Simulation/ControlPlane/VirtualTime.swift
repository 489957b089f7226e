import Platform

/// Time that passes when nothing is left to do, and what is to happen at later moments of it. @unchecked: of the simulation's
/// thread alone.
final class VirtualTime: @unchecked Sendable {
    private struct Event {
        let time: UInt64
        let order: UInt64
        let body: () -> Void
    }

    /// Nanoseconds.
    private(set) var now: UInt64 = 1_000_000_000_000
    /// How far all times of day were set forward.
    var leap: Duration = .zero
    /// The soonest last, so that taking is cheap.
    private var events: [Event] = []
    private var order: UInt64 = 0

    var next: UInt64? { events.last?.time }

    func pass(until instant: UInt64) { now = max(now, instant) }

    func after(_ delay: Duration, _ body: @escaping () -> Void) {
        at(now &+ UInt64(max(0, delay.nanoseconds)), body)
    }

    func at(_ time: UInt64, _ body: @escaping () -> Void) {
        var (low, high) = (0, events.count)
        while low < high {
            let middle = (low + high) / 2
            if events[middle].time > time { low = middle + 1 } else { high = middle }
        }
        order += 1
        events.insert(Event(time: time, order: order, body: body), at: low)
    }

    /// Does the next thing, if its time has come.
    func fire() -> Bool {
        guard let event = events.last, event.time <= now else { return false }
        events.removeLast()
        event.body()
        return true
    }

    /// Throws `CancellationError` where the task is cancelled before.
    func sleep(for duration: Duration) async throws {
        let sleeper = Sleeper()
        try await withTaskCancellationHandler {
            try await withUnsafeThrowingContinuation { (continuation: UnsafeContinuation<Void, any Error>) in
                guard !sleeper.isOver else { return continuation.resume(throwing: CancellationError()) }
                sleeper.continuation = continuation
                after(duration) { sleeper.end(.success(())) }
            }
        } onCancel: {
            sleeper.end(.failure(CancellationError()))
        }
    }

    /// @unchecked: as the time.
    private final class Sleeper: @unchecked Sendable {
        var continuation: UnsafeContinuation<Void, any Error>?
        private(set) var isOver = false

        func end(_ result: Result<Void, any Error>) {
            isOver = true
            continuation?.resume(with: result)
            continuation = nil
        }
    }
}

/// The clocks of one machine. @unchecked: as the time.
final class MachineClock: TimeSource, @unchecked Sendable {
    private let time: VirtualTime
    /// What the time of day is ahead of the others'.
    var error: Duration = .zero

    init(_ time: VirtualTime) { self.time = time }

    var nanoseconds: Int64 { Int64(time.now) }
    var wall: Timestamp { Timestamp(seconds: 1_800_000_000) + monotonic + time.leap + error }
    func sleep(for duration: Duration) async throws { try await time.sleep(for: duration) }
    func pause(for duration: Duration) async throws { try await time.sleep(for: duration) }
}
