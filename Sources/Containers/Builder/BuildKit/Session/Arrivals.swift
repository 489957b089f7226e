import Engine
import Platform
import Synchronization

/// Values by name. A lookup waits briefly for a missing value, because a client's connections arrive in any order.
final class Arrivals<Value: Sendable>: Sendable {
    private struct State {
        var values: [String: Value] = [:]
        var waiting: [String: [Promise<Value?>]] = [:]
    }

    private static var patience: Duration { .seconds(5) }

    private let loop: EventLoop
    private let state = Mutex(State())

    init(loop: EventLoop) { self.loop = loop }

    func add(_ value: Value, as name: String) {
        let waiting = state.withLock { state in
            state.values[name] = value
            return state.waiting.removeValue(forKey: name) ?? []
        }
        for promise in waiting { promise.resolve(value) }
    }

    func remove(_ name: String) { state.withLock { $0.values[name] = nil } }

    /// Nil if nothing of that name comes in time.
    func value(_ name: String) async -> Value? {
        let promise = Promise<Value?>()
        let value = state.withLock { state in
            if state.values[name] == nil { state.waiting[name, default: []].append(promise) }
            return state.values[name]
        }
        if let value { return value }
        let timer = loop.schedule(after: Self.patience) { promise.resolve(nil) }
        defer { timer.cancel() }
        let late = await promise.value
        if late == nil {
            state.withLock { state in
                state.waiting[name]?.removeAll { $0 === promise }
                if state.waiting[name]?.isEmpty == true { state.waiting[name] = nil }
            }
        }
        return late
    }
}
