import Platform
import Synchronization

/// What the simulated nodes run, counted.
final class TaskBoard: Sendable {
    struct Tally: Encodable {
        /// Tasks that run.
        var running = 0
        /// When the last of them began, in microseconds since 1970.
        var last: Int64 = 0
    }

    private struct State {
        var total = Tally()
        var services: [String: Tally] = [:]
        /// When each connected node registered, microseconds since 1970.
        var registered: [Int: Int64] = [:]
    }

    private let state = Mutex(State())

    var total: Tally { state.withLock { $0.total } }

    /// How many nodes are connected that registered at `instant` or later, in microseconds since 1970.
    func connected(since instant: Int64) -> Int {
        state.withLock { $0.registered.values.count { $0 >= instant } }
    }

    func tally(of service: String) -> Tally { state.withLock { $0.services[service] ?? Tally() } }

    func register(_ node: Int) { state.withLock { $0.registered[node] = Self.now } }
    func disconnect(_ node: Int) { state.withLock { $0.registered[node] = nil } }

    private static var now: Int64 {
        let now = WallClock.now()
        return now.seconds * 1_000_000 + Int64(now.nanoseconds / 1_000)
    }

    /// A task begins (1) or ends (-1).
    func count(_ change: Int, of service: String) {
        let time = Self.now
        state.withLock { state in
            state.total.running += change
            state.services[service, default: Tally()].running += change
            guard change > 0 else { return }
            state.total.last = time
            state.services[service]?.last = time
        }
    }
}
