import Synchronization

/// The catalog as it is between two changes, with the answers that were made from it: thousands who ask the same after one change are
/// told what was written once.
final class CatalogEdition: Sendable {
    private enum Limits {
        static let answers = 256
        /// Longer answers are not kept.
        static let bytes = 256 << 10
    }

    private struct State {
        var answers: [CatalogRead: DiscoveryAnswer] = [:]
        /// Large ones that are being made.
        var underWay: [CatalogRead: Task<DiscoveryAnswer, any Error>] = [:]
    }

    let catalog: Catalog
    private let state = Mutex(State())

    init(_ catalog: Catalog) { self.catalog = catalog }

    nonisolated(nonsending) func answer(to read: CatalogRead, datacenter: String) async throws -> DiscoveryAnswer {
        if let known = state.withLock({ $0.answers[read] }) { return known }
        guard !read.isLarge(in: catalog) else {
            let task = state.withLock { state in
                if let task = state.underWay[read] { return task }
                // Nobody cancels it: others wait for the same answer.
                let task = Task { [catalog] in
                    try await LargeReads.run { read.answer(from: catalog, datacenter: datacenter) }
                }
                state.underWay[read] = task
                return task
            }
            defer { state.withLock { $0.underWay[read] = nil } }
            return try await task.value
        }
        let answer = read.answer(from: catalog, datacenter: datacenter).forMany()
        guard answer.body.count <= Limits.bytes else { return answer }
        state.withLock { state in
            if state.answers.count >= Limits.answers { state.answers = [:] }
            state.answers[read] = answer
        }
        return answer
    }
}
