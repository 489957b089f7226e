import APIClient
import HTTP
import Platform
import Synchronization
import Templates

/// The data of templates, kept up to date in the background.
final class TemplateData: Sendable {
    private struct State {
        var known: [TemplateSource: TemplateValue] = [:]
        var followers: [TemplateSource: Task<Void, Never>] = [:]
        var failure: (any Error)?
    }

    private let state = Mutex(State())
    private let engine: EngineClient
    private let warn: @Sendable (String) -> Void
    /// Wakes who waits for another value.
    let changes = Signal()

    init(engine: EngineClient, warn: @escaping @Sendable (String) -> Void) {
        self.engine = engine
        self.warn = warn
    }

    deinit { stop() }

    /// - Throws: why something cannot be read.
    func known() throws -> [TemplateSource: TemplateValue] {
        try state.withLock { state in
            if let failure = state.failure { throw failure }
            return state.known
        }
    }

    /// Follows these and nothing else.
    func follow(_ sources: Set<TemplateSource>) {
        state.withLock { state in
            // Once it has begun, an outage ends nothing.
            let isPatient = !state.known.isEmpty
            for (source, follower) in state.followers where !sources.contains(source) {
                follower.cancel()
                state.followers[source] = nil
                state.known[source] = nil
            }
            for source in sources where state.followers[source] == nil {
                // Ended by `follow` and `stop`: which ones are needed changes with every pass.
                state.followers[source] = Task { [weak self, engine, warn] in
                    var follower = QueryFollower(source.query, engine: engine, isPatient: isPatient, warn: warn)
                    while !Task.isCancelled {
                        let result: Result<TemplateValue, any Error>
                        do {
                            let answer = try await follower.next()
                            result = .success(
                                source.value(of: try HTTPJSON.decode(JSONValue.self, from: answer.body)))
                        } catch {
                            result = .failure(error)
                        }
                        guard self?.take(result, of: source) == true else { return }
                    }
                }
            }
        }
    }

    func stop() {
        state.withLock { state in
            for follower in state.followers.values { follower.cancel() }
            state.followers = [:]
        }
    }

    /// - Returns: false if there is nothing more to come.
    private func take(_ result: Result<TemplateValue, any Error>, of source: TemplateSource) -> Bool {
        let goesOn = state.withLock { state in
            guard state.followers[source] != nil, !Task.isCancelled else { return false }
            switch result {
            case .success(let value):
                state.known[source] = value
                return true
            case .failure(let error):
                state.failure = error
                return false
            }
        }
        changes.wake()
        return goesOn
    }
}
