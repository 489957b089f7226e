package import Model
import NetworkPolicy
import Planning
package import Store

/// The network policies of one snapshot, as nodes get them. Pure.
package struct PolicyPlan: Sendable {
    /// Nil in a cluster without any.
    package private(set) var policies: NetworkPolicies?
    private var sources: Projection<Service, PolicySource>
    private let settings: PolicySettings
    /// Removed services keep their policies until their last task has ended.
    private var removed: [ServicePolicy] = []

    /// - Parameter former: the plan of an earlier snapshot, which is taken over unless labels or settings have changed.
    package init(_ snapshot: Snapshot, after former: PolicyPlan? = nil) {
        sources = former?.sources ?? Projection { PolicySource($0) }
        settings = snapshot.policySettings
        guard former?.policies != nil || snapshot.hasPolicies else { return }
        sources.follow(snapshot)
        if let former, former.policies != nil, former.removed.isEmpty,
            (former.sources.edition, former.settings) == (sources.edition, settings)
        {
            policies = former.policies
            return
        }
        removed = (former?.policies?.services ?? []).filter { service in
            !snapshot.has(Service.self, service.id)
                && snapshot.tasks(ofService: service.id).contains { $0.status.state.isOnNode }
        }
        guard snapshot.hasPolicies || removed.contains(where: \.isRestricted) else { return }
        var current = NetworkPolicies(sources.entries.map(\.value), settings)
        if !removed.isEmpty { current.services = (current.services + removed).sorted { $0.id < $1.id } }
        // Arrays that share their memory are compared at once, and that happens for every node.
        policies = current == former?.policies ? former?.policies : current
    }
}
