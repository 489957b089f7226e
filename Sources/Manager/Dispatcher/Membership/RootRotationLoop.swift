import Model
package import Platform
package import Store

/// The leader's part in a change of the root: tells nodes that use another than is wanted to ask for what they need, and takes
/// the next step when all have it.
package struct RootRotationLoop: Sendable {
    package let store: Store
    package let proposer: any Proposer
    package let clock: any TimeSource
    package let dispatcher: Dispatcher

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, dispatcher: Dispatcher) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.dispatcher = dispatcher
    }

    enum Limits {
        /// A cluster may have thousands of nodes that change one after the other.
        static let rest = ControlLoop.Rest.times(20, within: .milliseconds(250)...(.seconds(2)))
        /// A node is told again after so many looks.
        static let looksBetweenWords = 12
    }

    /// Until the task is cancelled: the term's end.
    package func run() async {
        var words = RenewalWords(looksBetween: Limits.looksBetweenWords)
        // Each join starts a round, and a record decodes all roots.
        var last: (wanted: RootRotation.Wanted, record: NodeCertificate)?
        let loop = ControlLoop(to: "continue the rotation of the root certificate", on: clock, rest: Limits.rest)
        await loop.run(watching: [Node.self, ClusterSecrets.self], in: store) {
            let snapshot = store.snapshot
            guard let secrets = snapshot.all(ClusterSecrets.self).first else { return nil }
            let wanted = RootRotation.Wanted(secrets)
            let record = try last.flatMap { $0.wanted == wanted ? $0.record : nil } ?? wanted.record()
            last = (wanted, record)
            let waiting = RootRotation.waiting(snapshot, for: record)
            if waiting.isEmpty, secrets.rotation != nil { try await step() }
            await words.tell(waiting.map(\.id), by: dispatcher)
            return waiting.isEmpty && secrets.rotation == nil ? nil : .zero
        }
    }

    private func step() async throws {
        let isDone = try await store.update(through: proposer, at: clock.wall) { transaction in
            try RootRotation.advance(&transaction)
        }.value
        guard isDone, let secrets = store.snapshot.all(ClusterSecrets.self).first else { return }
        Logger("root-rotation").info(
            "rotating the root certificate", ["step": secrets.rotation?.phase.rawValue ?? "done"])
    }
}
