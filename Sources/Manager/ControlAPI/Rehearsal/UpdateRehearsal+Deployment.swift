import Model
import Planning
import Platform
import Reconciliation
import Store

/// Plans for the services of a deployment, which compete for the same nodes.
extension UpdateRehearsal {
    /// `former` is nil for a new service.
    typealias Change = (service: Service, former: Service?)

    /// Tries the changes in their order, each in the state that the one before has left.
    ///
    /// - Returns: the plans by the names of the services.
    static func plans(
        of changes: [Change], in snapshot: Snapshot, at now: Timestamp,
        within budget: RehearsalBudget = RehearsalBudget()
    ) -> [String: ServicePlan] {
        var last = Stage(state: snapshot, now: now, identifiers: Identifiers())
        var plans: [String: ServicePlan] = [:]
        var waiting: [(rehearsal: UpdateRehearsal, promotion: Timestamp?)] = []
        for (service, former) in changes where !budget.isCancelled {
            let rehearsal = UpdateRehearsal(service, after: former, in: last.state, at: last.now, within: budget)
            let stage = rehearsal.run(identifiers: last.identifiers)
            let plan = rehearsal.plan(at: stage)
            plans[service.name ?? ""] = plan
            waiting.removeAll { $0.rehearsal.service.id == service.id }
            // The tasks of a job end and leave their room to others.
            if service.spec.isJob { continue }
            last = stage
            if plan.steps.contains(where: { $0.action == .wait }) { waiting.append((rehearsal, stage.promotion)) }
        }
        // A later service may have made room, or be the one that these tasks must run with.
        for (rehearsal, promotion) in waiting {
            last.promotion = promotion
            last = rehearsal.resume(last)
            plans[rehearsal.service.name ?? ""] = rehearsal.plan(at: last)
        }
        return plans
    }
}
