import Synchronization

/// Recent results of builds, as inputs for later builds. The oldest is dropped first.
final class BuildResults: Sendable {
    private struct State {
        var results: [String: BuildBase] = [:]
        var order: [String] = []
    }

    private static let limit = 1000

    private let state = Mutex(State())

    func add(_ result: BuildBase, as name: String) {
        state.withLock { state in
            state.results[name] = result
            state.order.append(name)
            if state.order.count > Self.limit { state.results[state.order.removeFirst()] = nil }
        }
    }

    subscript(name: String) -> BuildBase? { state.withLock { $0.results[name] } }
}
