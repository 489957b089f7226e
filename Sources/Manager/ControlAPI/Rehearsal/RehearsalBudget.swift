import Model
import Planning
import Platform
import Store
import Synchronization

/// Limits the leader's time and memory for the plans of one request.
final class RehearsalBudget: Sendable {
    /// The most tasks that the plans of one request place.
    static let tasks = 5_000
    /// Requests that plan at the same time. Further ones wait.
    private static let turns = Gate(width: 2)

    private let left = Mutex(tasks)
    private let hasClientLeft = Atomic(false)

    var isCancelled: Bool { hasClientLeft.load(ordering: .relaxed) }

    /// Plans on a thread of its own. The planning ends early if the caller is cancelled.
    static func run<Plan: Sendable>(_ plan: @escaping @Sendable (RehearsalBudget) -> Plan) async throws -> Plan {
        await turns.enter()
        defer { turns.leave() }
        try Task.checkCancellation()
        let budget = RehearsalBudget()
        let result = try await withTaskCancellationHandler {
            try await runOnThread(named: "service-plan") { plan(budget) }
        } onCancel: {
            budget.hasClientLeft.store(true, ordering: .relaxed)
        }
        try Task.checkCancellation()
        return result
    }

    /// Takes the tasks of a service out of the budget; false if they do not fit.
    func admits(_ service: Service, in snapshot: Snapshot) -> Bool {
        let wanted =
            service.spec.isGlobal
            ? snapshot.count(Node.self) : service.spec.completions?.total ?? Int(clamping: service.spec.replicas ?? 1)
        let count = max(wanted, snapshot.taskSet(ofService: service.id).filter { $0.desiredState <= .running }.count)
        return left.withLock { left in
            guard count <= left else { return false }
            left -= count
            return true
        }
    }
}
