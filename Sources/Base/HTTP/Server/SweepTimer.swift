import Platform
import Synchronization

/// One timer for the deadlines of all connections of a server. It fires at the earliest one, and at most ten times a second.
final class SweepTimer: Sendable {
    /// The least time between two sweeps, in nanoseconds.
    private static let step: Int64 = 100_000_000

    private let loop: EventLoop
    /// When it fires, in monotonic nanoseconds. Written under the lock.
    private let due = Atomic(Int64.max)
    /// When it may fire again.
    private let earliest = Atomic<Int64>(0)
    private let state = Mutex<(timer: EventLoop.Timer?, sweep: @Sendable () -> Void)>((nil, {}))

    init(on loop: EventLoop) { self.loop = loop }

    /// - Parameter sweep: has to call `fire(by:)` for the earliest deadline that is left.
    func onFire(_ sweep: @escaping @Sendable () -> Void) { state.withLock { $0.sweep = sweep } }

    /// Makes sure that a sweep follows the deadline. The caller stores the deadline first, with sequential consistency: then a sweep
    /// that is under way reads it, or this call sets the timer.
    func fire(by deadline: Int64) {
        let time = max(deadline, earliest.load(ordering: .relaxed))
        guard time < due.load(ordering: .sequentiallyConsistent) else { return }
        state.withLock { state in
            guard time < due.load(ordering: .sequentiallyConsistent) else { return }
            due.store(time, ordering: .sequentiallyConsistent)
            state.timer?.cancel()
            state.timer = loop.schedule(after: .nanoseconds(time - loop.time.nanoseconds)) { [weak self] in self?.fire()
            }
        }
    }

    private func fire() {
        earliest.store(loop.time.nanoseconds + Self.step, ordering: .relaxed)
        let sweep = state.withLock { state in
            due.store(.max, ordering: .sequentiallyConsistent)
            return state.sweep
        }
        sweep()
    }
}
