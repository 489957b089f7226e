import Store
import Synchronization

/// The answers to those who waited for one change: each different one is made once, by the first who needs it.
final class SharedAnswers: Sendable {
    private enum Answer {
        case made(DiscoveryAnswer)
        /// On a thread of its own.
        case large(Task<DiscoveryAnswer, any Error>)
    }

    private let store: Store
    private let answers = Mutex<[DiscoveryRead: Answer]>([:])

    init(store: Store) { self.store = store }

    /// From a state that shows the change.
    nonisolated(nonsending) func answer(to read: DiscoveryRead) async throws -> DiscoveryAnswer {
        let answer = answers.withLock { answers in
            if let answer = answers[read] { return answer }
            let answer = make(read)
            answers[read] = answer
            return answer
        }
        switch answer {
        case .made(let answer): return answer
        case .large(let task): return try await task.value
        }
    }

    private func make(_ read: DiscoveryRead) -> Answer {
        let snapshot = store.snapshot
        guard read.isLarge(in: snapshot) else { return .made(read.answer(from: snapshot).forMany()) }
        // Nobody cancels it: others wait for the same answer.
        return .large(Task { try await LargeReads.run { read.answer(from: snapshot) } })
    }

    /// How many were made.
    var count: Int { answers.withLock { $0.count } }
}
