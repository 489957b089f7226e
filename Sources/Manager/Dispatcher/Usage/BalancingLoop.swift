import Balancing
import Model
import Planning
package import Platform
package import Store

/// The leader's loop that turns usage reports into learned needs and automatic moves.
package struct BalancingLoop: Sendable {
    private enum Limits {
        /// Agents measure every 10 s.
        static let interval: Duration = .seconds(10)
        /// A round reads all tasks, and may take a hundredth of a CPU.
        static let rest = ControlLoop.Rest.times(100, within: interval...(.seconds(60)))
    }

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let usage: UsageBoard

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, usage: UsageBoard) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.usage = usage
    }

    /// Runs until the task is cancelled at the end of the term.
    package func run() async {
        var learner = NeedLearner()
        var rebalancer = AutoRebalancer()
        await ControlLoop(to: "store the needs of services", on: clock, rest: Limits.rest).run {
            var transaction = Transaction(store.snapshot, at: clock.wall)
            let survey = UsageSurvey(transaction.snapshot, usage.figures)
            try learner.learn(from: survey, at: clock.monotonic, &transaction)
            try rebalancer.plan(from: survey, at: clock.monotonic, &transaction)
            try await store.commit(transaction, through: proposer)
            return Limits.interval
        }
    }
}
