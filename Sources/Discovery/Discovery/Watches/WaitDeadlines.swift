import Platform
import Synchronization

private enum Limits {
    /// A wait may take a sixteenth longer, at most this.
    static let tick = Duration.milliseconds(100)
    /// Waiters that are kept before those that have ended are looked for.
    static let waiters = 1_024
}

/// Ends waits that nothing else has ended in time. Those that end at about the same time share a timer: with one each, thousands who are
/// woken at once would first take back thousands of timers.
final class WaitDeadlines<News: Sendable>: Sendable {
    typealias Waiter = BlockingWaiter<News>

    private struct State {
        /// By the monotonic time of their end, in nanoseconds. Each has a timer.
        var waiters: [Int64: [Waiter]] = [:]
        var count = 0
        var limit = Limits.waiters

        mutating func removeFinished() {
            waiters = waiters.mapValues { $0.filter { !$0.isFinished } }
            count = waiters.values.reduce(0) { $0 + $1.count }
            limit = max(Limits.waiters, count * 2)
        }
    }

    private let loop: EventLoop
    private let state = Mutex(State())

    init(loop: EventLoop) { self.loop = loop }

    /// How many are kept, some of which have ended already.
    var count: Int { state.withLock { $0.count } }

    /// Ends the waiter with `timedOut` after that time, unless something else has before.
    func end(_ waiter: Waiter, after wait: Duration) {
        let (now, wait) = (loop.time.nanoseconds, min(max(0, wait.nanoseconds), .max / 4))
        let tick = max(1, min(Limits.tick.nanoseconds, wait / 16))
        let time = (now + wait + tick - 1) / tick * tick
        let isFirst = state.withLock { state in
            let isFirst = state.waiters[time] == nil
            state.waiters[time, default: []].append(waiter)
            state.count += 1
            if state.count > state.limit { state.removeFinished() }
            return isFirst
        }
        if isFirst { loop.schedule(after: .nanoseconds(time - now)) { self.end(at: time) } }
    }

    private func end(at time: Int64) {
        let waiters = state.withLock { state in
            let waiters = state.waiters.removeValue(forKey: time) ?? []
            state.count -= waiters.count
            return waiters
        }
        for waiter in waiters { waiter.finish(.timedOut) }
    }
}
