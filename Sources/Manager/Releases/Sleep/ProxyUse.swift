import Dispatcher
import Model
import Planning
import Platform
import Store

/// The reports of all proxies, as far as they concern sleep.
struct ProxyUse: Sendable {
    let plan: ProxyPlan
    private(set) var facts = SleepPolicy.Facts()

    /// - Parameters:
    ///   - revision: that of the state from which the plan was made.
    ///   - reports: by node ID.
    init(
        _ plan: ProxyPlan, asOf revision: UInt64, _ reports: [String: ProxyReport], _ snapshot: Snapshot,
        at now: Timestamp
    ) {
        self.plan = plan
        facts.followedRevision = revision
        // The proxy of a node that is down may still have visitors, until the node counts as lost.
        for id in plan.nodeIDs where snapshot.read(Node.self, id, { $0.isLost(at: now) }) == false {
            facts.usedServices.formUnion(reports[id]?.usedServices ?? [])
            if reports[id]?.usedServices == nil { facts.hearsAllProxies = false }
            if reports[id]?.revision ?? 0 < plan.table.revision { facts.followedRevision = 0 }
        }
    }
}
