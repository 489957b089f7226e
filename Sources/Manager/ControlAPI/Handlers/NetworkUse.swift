package import Model
import Planning
package import Store

/// The users of a network of the cluster.
package struct NetworkUse {
    let network: Network
    private let services: [Service]
    private let tasks: [ClusterTask]
    private let snapshot: Snapshot

    package init(of network: Network, in snapshot: Snapshot) {
        self.network = network
        self.snapshot = snapshot
        services = snapshot.all(Service.self).filter { service in
            network.ingress
                ? service.publishesThroughIngress
                : service.spec.attachedNetworks.contains { $0.target == network.id }
        }
        tasks = snapshot.all(ClusterTask.self).filter { task in
            !task.status.state.isTerminal
                && (task.networksAttachments ?? []).contains { $0.network.id == network.id }
        }
    }

    /// The services that ask for it, or else tasks that are still on it, in words.
    package var users: [String] {
        if !services.isEmpty { return services.map { "service \($0.spec.name ?? $0.id)" } }
        return tasks.map { $0.spec.attachment == nil ? "task \($0.id)" : "container \($0.containerName)" }
    }

    /// What to do so that the network can be removed; nil if `users` says it all.
    var advice: String? {
        let owners =
            services.isEmpty
            ? tasks.filter { $0.desiredState <= .running }.compactMap { snapshot.get(Service.self, $0.serviceID) }
            : services
        let names = Set(owners.map { $0.spec.name ?? $0.id }).sorted().joined(separator: ", ")
        if names.isEmpty { return nil }
        if services.isEmpty {
            return
                "Tasks of these services are still on it: \(names). Replace their tasks with 'clusterctl service update --force SERVICE'"
        }
        guard network.ingress else { return nil }
        return
            "These services publish ports: \(names). Run 'clusterctl service update --publish-rm PORT --force SERVICE' for each"
    }

    /// Whether nothing uses the network but tasks that were told to stop.
    var isEnding: Bool {
        guard services.isEmpty, !tasks.isEmpty else { return false }
        // The planners have not looked at the tasks of a service that was removed just now.
        return tasks.allSatisfy { task in
            task.desiredState > .running
                || task.spec.attachment == nil && snapshot.get(Service.self, task.serviceID) == nil
        }
    }
}
