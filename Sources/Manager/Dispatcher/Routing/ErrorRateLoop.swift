import Model
import Planning
package import Platform
package import Store

/// Marks an update as failed when its new tasks answer too many requests with errors. `UpdateSupervisor` then takes it back.
package struct ErrorRateLoop: Sendable {
    enum Limits {
        /// Proxies report as often during such an update.
        static let interval: Duration = .seconds(1)
        /// Fewer requests say too little.
        static let leastRequests: Int64 = 20
    }

    package let store: Store
    package let proposer: any Proposer
    package let clock: any TimeSource
    package let traffic: TrafficBoard

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, traffic: TrafficBoard) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.traffic = traffic
    }

    /// Runs until the term ends.
    package func run() async {
        let loop = ControlLoop(
            to: "stop an update", on: clock, wokenBy: traffic.taskReports, rest: .fixed(Limits.interval / 2))
        await loop.run {
            try await check()
            return nil
        }
    }

    func check() async throws {
        let snapshot = store.snapshot
        var watched: Set<String> = []
        for service in snapshot.all(Service.self, where: \.watchesErrors) {
            let new = snapshot.tasks(ofService: service.id).filter { $0.specVersion == service.specVersion }.map(\.id)
            watched.formUnion(new)
            let count = traffic.total(ofTasks: new)
            guard let limit = service.spec.maxErrorShare, count.requests >= Limits.leastRequests,
                Double(count.errors) > Double(count.requests) * limit / 100
            else { continue }
            try await store.update(through: proposer, at: clock.wall) { transaction in
                guard var current = transaction.get(Service.self, service.id), current.watchesErrors,
                    current.specVersion == service.specVersion
                else { return }
                current.updateStatus?.errorRate =
                    "the new tasks responded to \(count.errors) of \(count.requests) requests with errors"
                try transaction.put(current)
            }
        }
        traffic.forgetTasks(besides: watched)
    }
}
