import APIClient
import Compose
import Model
import Platform

/// Takes down the services of a stack in the order of `StopSequence`.
struct DependentsFirst {
    private enum Limits {
        static let interval: Duration = .milliseconds(100)
        /// Beyond a task's grace period, for leaving load balancing and for the report of its end.
        static let margin: Duration = .seconds(20)
    }

    let stack: String
    /// After this time of the session's monotonic clock, the remaining services wait for no others.
    let deadline: Duration
    let session: Session

    /// Calls `stop` for each service once the tasks of its dependents have ended.
    func run(_ services: [Service], stop: (Service) async throws -> Void) async throws {
        let byName = Dictionary(services.map { ($0.name ?? $0.id, $0) }) { first, _ in first }
        let sequence = StopSequence(
            services.map {
                // Open requests get a grace period before the task gets its own.
                let limit = ($0.spec.taskTemplate.containerSpec?.stopLimit ?? .zero) * 2 + Limits.margin
                return .init(
                    $0.name ?? $0.id, dependencies: $0.spec.dependencies, isGlobal: $0.spec.mode?.global != nil,
                    limit: limit)
            })
        var dueAt: [String: Duration] = [:]
        for step in sequence.steps {
            if let due = step.predecessors.compactMap({ dueAt[$0] }).max() {
                try await waitForTasks(
                    of: Set(step.predecessors.compactMap { byName[$0]?.id }), until: min(due, deadline))
            }
            if let service = byName[step.name] { try await stop(service) }
            dueAt[step.name] = session.time.monotonic + step.limit
        }
    }

    /// Tasks on nodes that are down are not waited for. Neither are those that the caller has no permission to list.
    private func waitForTasks(of serviceIDs: Set<String>, until end: Duration) async throws {
        let filters = EngineClient.filters(["label": ["\(Stack.nameLabel)=\(stack)"]])
        let limit = end - session.time.monotonic
        guard limit > .zero else { return }
        try await session.wait(every: Limits.interval, within: limit) {
            let tasks = (try? await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])) ?? []
            let running = tasks.filter {
                serviceIDs.contains($0.serviceID) && [.starting, .running].contains($0.status.state)
            }
            guard !running.isEmpty else { return true }
            let down = Set(((try? await session.engine.nodes()) ?? []).filter { $0.status.state == .down }.map(\.id))
            return running.allSatisfy { down.contains($0.nodeID ?? "") }
        }
    }
}
