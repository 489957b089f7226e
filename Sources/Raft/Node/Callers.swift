internal import Synchronization

/// Callers that wait for the member's answer. Each gets one answer: from the member's thread or, if that hangs in its
/// disk, from whoever notices.
final class Callers: Sendable {
    typealias Completion = @Sendable (Result<RaftNode.Answer, any Error>) -> Void

    private struct Caller: Sendable {
        let completion: Completion
        let deadline: MonotonicInstant
    }

    private struct State: Sendable {
        var waiting: [UInt64: Caller] = [:]
        var lastToken: UInt64 = 0
    }

    private let state = Mutex(State())

    var isEmpty: Bool { state.withLock { $0.waiting.isEmpty } }

    /// Returns the token by which the caller is answered, and whether no other caller waits.
    func add(_ completion: @escaping Completion, until deadline: MonotonicInstant) -> (token: UInt64, isFirst: Bool) {
        state.withLock { state in
            state.lastToken += 1
            state.waiting[state.lastToken] = Caller(completion: completion, deadline: deadline)
            return (state.lastToken, state.waiting.count == 1)
        }
    }

    /// Answers a caller, unless it has its answer already.
    func answer(_ token: UInt64, _ result: Result<RaftNode.Answer, any Error>) {
        state.withLock { $0.waiting.removeValue(forKey: token) }?.completion(result)
    }

    func answer(_ outcomes: [RaftDriver.Outcome]) {
        if outcomes.isEmpty { return }
        let callers = state.withLock { state in outcomes.map { state.waiting.removeValue(forKey: $0.token) } }
        for (caller, outcome) in zip(callers, outcomes) {
            let result = outcome.result.map { RaftNode.Answer(index: $0.index, bytes: $0.bytes) }
            caller?.completion(result.mapError { $0 as any Error })
        }
    }

    /// Refuses those whose time is over.
    func refuse(lateAt now: MonotonicInstant, _ error: RaftError) { refuse(error) { $0.deadline <= now } }

    func refuseAll(_ error: RaftError) { refuse(error) { _ in true } }

    private func refuse(_ error: RaftError, where isMeant: (Caller) -> Bool) {
        let refused = state.withLock { state in
            let tokens = state.waiting.filter { isMeant($0.value) }.keys.sorted()
            return tokens.compactMap { state.waiting.removeValue(forKey: $0) }
        }
        for caller in refused { caller.completion(.failure(error)) }
    }
}
