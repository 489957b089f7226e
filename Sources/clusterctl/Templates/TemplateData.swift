import APIClient
import GoTemplate
import HTTP
import Platform
import Synchronization

/// The data of templates, kept up to date in the background.
final class TemplateData: Sendable {
    private struct State {
        var known: [TemplateSource: TemplateValue] = [:]
        var failure: (any Error)?
    }

    private let state = Mutex(State())
    private let followers = KeyedJobs<TemplateSource>()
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
        followers.cancel { !sources.contains($0) }
        let isPatient = state.withLock { state in
            defer { state.known = state.known.filter { sources.contains($0.key) } }
            // Once there are values, an outage is waited out.
            return !state.known.isEmpty
        }
        for source in sources {
            followers.start(source) { [weak self, engine, warn] in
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

    func stop() { followers.cancelAll() }

    /// - Returns: false if there is nothing more to come.
    private func take(_ result: Result<TemplateValue, any Error>, of source: TemplateSource) -> Bool {
        let goesOn = state.withLock { state in
            guard !Task.isCancelled else { return false }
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
