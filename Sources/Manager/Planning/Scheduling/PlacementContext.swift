package import Model
package import Scheduler
package import Store

/// Placement rules from the labels of all services, as of one state: priorities, and services that belong together or
/// apart.
package struct PlacementContext {
    private let snapshot: Snapshot
    /// Only of services that have such labels: most have none.
    private var labels: [String: PlacementLabels] = [:]
    private var companions: [String: Companions] = [:]
    private let groups: ServiceGroups
    private let encryptedNetworks: Set<String>
    private let ipv6Networks: Set<String>
    private let policyScope: PolicyScope?

    package init(_ snapshot: Snapshot) {
        self.snapshot = snapshot
        groups = ServiceGroups(snapshot)
        policyScope = PolicyScope(limiting: snapshot)
        let networks = snapshot.all(Network.self) { $0.isEncrypted || $0.enableIPv6 }
        encryptedNetworks = Set(networks.filter(\.isEncrypted).map(\.id))
        ipv6Networks = Set(networks.filter(\.enableIPv6).map(\.id))
        let labelled = snapshot.all(Service.self) { PlacementLabels.areIn($0.spec.labels) }
        for service in labelled { labels[service.id] = try? PlacementLabels(service.spec) }
        for service in labelled {
            guard let labels = labels[service.id] else { continue }
            for companion in labels.with {
                let member = member(companion.name, of: service)
                if companion.isPreference {
                    companions[service.id, default: .none].preferablyWith.append(member)
                } else {
                    companions[service.id, default: .none].with.append(member)
                }
            }
            for companion in labels.apart {
                let member = member(companion.name, of: service)
                if companion.isPreference {
                    companions[service.id, default: .none].preferablyApart.append(member)
                    continue
                }
                companions[service.id, default: .none].apart.append(member)
                // The other one does not come to it either, unless it is another team's.
                guard let id = member.id, id != service.id,
                    service.team?.owns(snapshot.get(Service.self, id)?.spec.labels) ?? true
                else { continue }
                companions[id, default: .none].apart.append(
                    Companions.Member(id: service.id, name: service.spec.name ?? service.id))
            }
        }
    }

    package func priority(of serviceID: String) -> Int {
        labels[serviceID]?.priority ?? PlacementLabels.defaultPriority
    }

    /// Whether a task of the service may displace any other at all.
    package func mayDisplace(_ serviceID: String) -> Bool {
        let lowest = min(PlacementLabels.defaultPriority, labels.values.map(\.priority).min() ?? 100)
        return priority(of: serviceID) - PlacementLabels.displacingDifference >= lowest
    }

    /// The teams to whose tasks the service is limited when it displaces others: its own, and those of the members that need room beside it.
    func teams(limiting serviceID: String) -> [Team] {
        ([serviceID] + groups.beside(serviceID)).compactMap { id in
            snapshot.read(Service.self, id) { $0.displacesOtherTeams == true ? nil : $0.lastTeam ?? $0.team } ?? nil
        }
    }

    package func pending(_ task: ClusterTask) -> PendingTask {
        var pending = PendingTask(task, companions: companions[task.serviceID] ?? .none)
        pending.require(snapshot.read(Service.self, task.serviceID) { $0.platforms(for: task.spec) } ?? nil)
        pending.need = Need(task.spec.resources, peak: snapshot.learnedUsage(of: task.serviceID))
        pending.keepsData = hasLocalVolume(task)
        groups.add(to: &pending, snapshot)
        pending.isBoundToData = task.mainTask != nil && snapshot.isBound(task)
        pending.isEncrypted = isOn(encryptedNetworks, task)
        if isOn(ipv6Networks, task) { pending.abilities.insert(.ipv6) }
        if policyScope?.contains(task) == true { pending.abilities.insert(.bridgeFiltering) }
        return pending
    }

    /// Whether the task is on one of these networks, by their ids.
    private func isOn(_ networks: Set<String>, _ task: ClusterTask) -> Bool {
        if networks.isEmpty { return false }
        // Those of a service that is only examined have no addresses yet.
        let asked = task.spec.networks ?? snapshot.get(Service.self, task.serviceID)?.spec.attachedNetworks ?? []
        return asked.contains { networks.contains($0.target) }
            || (task.networksAttachments ?? []).contains { networks.contains($0.network.id) }
    }

    /// Room on nodes that members of groups have yet to take.
    package func keptRoom(in snapshot: Snapshot) -> [ServiceGroups.KeptRoom] { groups.keptRoom(in: snapshot) }

    /// Whether the task's data, or that of its group, would not follow it to another node.
    func hasLocalVolume(_ task: ClusterTask) -> Bool { groups.hasLocalVolume(task, snapshot) }

    /// Nil for a task that has no local volumes, or whose node is given.
    package func volumes(of task: ClusterTask) -> SlotVolumes? {
        hasLocalVolume(task) ? SlotVolumes(task, groups, snapshot) : nil
    }

    /// Services whose tasks only go where tasks of these are: a new one there may be what they wait for.
    func followers(of serviceIDs: [String]) -> [String] {
        let ids = Set(serviceIDs)
        return companions.filter { entry in
            !ids.contains(entry.key) && entry.value.with.contains { $0.id.map(ids.contains) ?? false }
        }.keys.sorted()
    }

    /// In a stack, names are first those of its own services.
    private func member(_ name: String, of service: Service) -> Companions.Member {
        let stack = service.spec.stack
        let own = stack.flatMap { snapshot.named(Service.self, "\($0)_\(name)").first }
        return Companions.Member(id: (own ?? snapshot.named(Service.self, name).first)?.id, name: name)
    }
}

extension Service {
    /// The platforms that a task with this spec may run on: those that its user has named, or else those of its image. Nil for any.
    func platforms(for spec: TaskSpec) -> [NodeDescription.Platform]? {
        if let named = spec.placement?.platforms, !named.isEmpty { return named }
        return imageArchitectures?[PinnedImage(spec.containerSpec?.image ?? "").digest ?? ""]?.map {
            .init(architecture: $0, os: nil)
        }
    }
}

extension Snapshot {
    /// Whether the secret or config with this ID is a template.
    package func isTemplate(_ id: String) -> Bool {
        (get(Secret.self, id)?.spec ?? get(Config.self, id)?.spec)?.templating != nil
    }
}
