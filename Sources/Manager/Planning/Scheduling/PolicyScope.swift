package import Model
import NetworkPolicy
import RouteLabels
package import Store

/// The services that may have a policy, and their networks. Every node with a task there has to enforce policies, because one that
/// does not would let its containers forge addresses.
package struct PolicyScope {
    private let isWholeCluster: Bool
    private var serviceIDs: Set<String> = []
    private var networkIDs: Set<String> = []

    /// The scope of all present policies; nil if there are none, or if all nodes enforce them.
    package init?(limiting snapshot: Snapshot) {
        guard snapshot.hasPolicies, !snapshot.nodesWithoutPolicies.isEmpty else { return nil }
        self.init(
            of: snapshot.services(with: .networkPolicy), in: snapshot,
            isWholeCluster: snapshot.policySettings != PolicySettings())
    }

    /// - Parameter labelled: a denial for a stack extends to the stack's other services.
    package init(of labelled: [Service], in snapshot: Snapshot, isWholeCluster: Bool = false) {
        self.isWholeCluster = isWholeCluster
        let stacks = Set(labelled.filter(\.spec.deniesForStack).compactMap(\.spec.stack))
        let shared = snapshot.all(Network.self) { $0.ingress || $0.isForProxy == true }
        for service in labelled + snapshot.all(Service.self, where: { $0.spec.stack.map(stacks.contains) == true }) {
            serviceIDs.insert(service.id)
            networkIDs.formUnion(service.spec.attachedNetworks.map(\.target))
            networkIDs.formUnion(
                shared.filter { $0.ingress ? service.publishesThroughIngress : service.spec.needsProxyNetwork }.map(
                    \.id))
        }
        networkIDs.subtract(NetworkAttachmentConfig.predefined)
    }

    package func contains(network id: String) -> Bool { isWholeCluster || networkIDs.contains(id) }

    func contains(_ task: ClusterTask) -> Bool {
        isWholeCluster || serviceIDs.contains(task.serviceID)
            || !networkIDs.isDisjoint(with: (task.spec.networks ?? []).map(\.target))
            || !networkIDs.isDisjoint(with: (task.networksAttachments ?? []).map(\.network.id))
    }

    /// - Throws: `Refusal` that names the nodes in the scope which cannot enforce policies.
    package func checkNodes(in snapshot: Snapshot) throws(Refusal) {
        let networks = networkIDs.compactMap { snapshot.get(Network.self, $0) }
        let names = snapshot.nodesWithoutPolicies.filter { node in
            isWholeCluster || networks.contains { $0.ingress || $0.nodeAddresses?[node.id] != nil }
                || snapshot.tasks(onNode: node.id).contains { !$0.status.state.isTerminal && contains($0) }
        }.map(\.description.hostname).sorted()
        guard !names.isEmpty else { return }
        throw Refusal(
            .unsupported,
            "network policies cannot be enforced on \(names.prefix(5).joined(separator: ", "))\(names.count > 5 ? " and other nodes" : ""). "
                + "Make sure that the kernel there has the module br_netfilter")
    }
}

extension Snapshot {
    /// A node that has not registered yet has no tasks and no ports.
    package var nodesWithoutPolicies: [Node] {
        all(Node.self) { $0.hasRegistered && !$0.status.hasLeft && !$0.has(.bridgeFiltering) }
    }
}

extension ServiceSpec {
    package var deniesForStack: Bool { labels?[Label.denyStack.name].map { $0 != "none" } ?? false }
}

extension Snapshot {
    package var policySettings: PolicySettings { all(Cluster.self).first?.networkPolicy ?? PolicySettings() }

    package var hasPolicies: Bool { policySettings != PolicySettings() || !services(with: .networkPolicy).isEmpty }
}
