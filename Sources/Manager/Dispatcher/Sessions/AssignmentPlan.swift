import Model
import Planning
import Platform
import Store

/// The assignments of all nodes, computed from one snapshot: their tasks, and the networks, secrets and configs that
/// these need. Pure. It is a class because every session would otherwise copy it at each wake.
final class AssignmentPlan: Sendable {
    struct Assignment: Sendable {
        /// All tasks of the node, as the state has them: who keeps an assignment keeps no copies.
        fileprivate(set) var all: TaskSet
        fileprivate(set) var needs: TaskNeeds
        /// Those of them that are to stop, and are told to run on for now.
        fileprivate(set) var held: Set<String>
        var networks: NodeNetworks
        /// The IDs of the secrets, configs and logins of tasks that have not ended, sorted. Deleted ones are left out.
        var files: [String] = []

        /// What the node is told of them, sorted by id.
        var tasks: [ClusterTask] { all.filter(\.isAssigned).map(told) }

        fileprivate func told(_ task: ClusterTask) -> ClusterTask {
            guard held.contains(task.id) else { return task }
            var task = task
            task.desiredState = .running
            return task
        }
    }

    private static let joinsBetweenLooks = 512

    private let snapshot: Snapshot
    private let services: ServiceOutlines
    private let endpoints: NetworkEndpoints
    private let replaced: ReplacedServices
    let networks: SharedNetworks
    let taskSizes: TaskSizes
    let proxies: ProxyPlan
    let sites: SitePlan
    private let policyPlan: PolicyPlan
    /// Ports in ingress mode, which are open on every node.
    private let ingressPorts: [PublishedPort]
    /// Running tasks that are to stop and that others may still send traffic to.
    let leaving: Set<String>

    /// - Parameter former: the plan of an earlier snapshot, of which this one shares what did not change. There may be ten thousand nodes,
    ///   and most changes are of a few tasks.
    init(_ snapshot: Snapshot, after former: AssignmentPlan? = nil) {
        self.snapshot = snapshot
        taskSizes = former?.taskSizes ?? TaskSizes()
        endpoints = NetworkEndpoints(snapshot, after: former?.endpoints)
        let publishing = snapshot.services(with: .ports)
        replaced = ReplacedServices(snapshot, endpoints: endpoints, publishing: publishing, after: former?.replaced)
        services = ServiceOutlines(snapshot, replaced: replaced.ids, after: former?.services)
        leaving = endpoints.leaving(in: snapshot)
        networks = SharedNetworks(snapshot, endpoints: endpoints, services: services, after: former?.networks)
        proxies = ProxyPlan(
            snapshot, services: services.routedIDs.compactMap { snapshot.get(Service.self, $0) },
            endpoints: endpoints, after: former?.proxies)
        sites = SitePlan(snapshot, after: former?.sites)
        policyPlan = PolicyPlan(snapshot, after: former?.policyPlan)
        let ports = Self.ingressPorts(of: publishing, in: snapshot.all(Cluster.self).first, replaced)
        ingressPorts = ports == former?.ingressPorts ? former?.ingressPorts ?? ports : ports
    }

    /// Of the state that it was computed from.
    var revision: UInt64 { snapshot.revision }

    /// Whether the node is in the cluster.
    func knows(_ nodeID: String) -> Bool { snapshot.has(Node.self, nodeID) }

    /// Whether the node has said that it leaves the cluster. It ends its tasks itself.
    func hasLeft(_ nodeID: String) -> Bool { snapshot.read(Node.self, nodeID, \.status.hasLeft) == true }

    /// The nodes whose networks, published ports, policies or sites may differ from those of the former plan.
    ///
    /// - Parameter onlyUrgent: leaves out the networks whose changes can wait.
    func nodesWithOtherNetworks(than former: AssignmentPlan, onlyUrgent: Bool = false) -> ConcernedNodes {
        guard ingressPorts == former.ingressPorts, policyPlan.policies == former.policyPlan.policies,
            networks.ingressIDs == former.networks.ingressIDs, sites.edition == former.sites.edition
        else { return .all }
        var ids: Set<String> = []
        for id in networks.changed where !onlyUrgent || networks[id]?.urgent != former.networks[id]?.urgent {
            snapshot.taskSet(onNetwork: id).each { if let nodeID = $0.nodeID { ids.insert(nodeID) } }
            if networks.ingressIDs.contains(id) {
                // All sessions look now and then, so that they release the former lists of peers.
                let steps = [networks, former.networks].map {
                    ($0[id]?.content.peers.count ?? 0) / Self.joinsBetweenLooks
                }
                guard let newcomers = networks[id]?.newcomers, !newcomers.isEmpty, steps[0] == steps[1], steps[0] > 0
                else { return .all }
                ids.formUnion(newcomers)
                continue
            }
            for entry in [networks[id], former.networks[id]] {
                ids.formUnion((entry?.content.nodeAddresses ?? [:]).keys)
            }
        }
        return .some(ids)
    }

    /// Whether networks, published ports, policies or sites have changed since another plan in a way that nodes have to hear of at once.
    func hasUrgentNews(since other: AssignmentPlan) -> Bool {
        networks.urgent != other.networks.urgent || ingressPorts != other.ingressPorts
            || policyPlan.policies != other.policyPlan.policies || sites.edition != other.sites.edition
    }

    /// - Parameters:
    ///   - held: tasks that are not told yet that they are to stop.
    ///   - former: an earlier assignment of the node, whose tasks are not read again.
    func assignment(of nodeID: String, holding held: Set<String> = [], after former: Assignment? = nil) -> Assignment {
        let all = snapshot.taskSet(onNode: nodeID)
        let needs = former.map { $0.needs.following(all, after: $0.all) } ?? TaskNeeds(all)
        // Only the tasks' own specifications and services decide which files a node gets.
        var (files, ports) = (needs.fileIDs.filter { content($0) != nil }, [PublishedPort]())
        if needs.hasHostPorts || snapshot.count(ServiceLogin.self) > 0 {
            for task in all.filter(\.status.state.isOnNode) {
                if let login = snapshot.get(ServiceLogin.self, task.serviceID)?.fileID { files.insert(login) }
                ports += hostPorts(of: task)
            }
        }
        var parts = needs.networkIDs.compactMap { networks[$0].map { NodeNetworks.Part(entry: $0, hasTasks: true) } }
        for id in networks.ids(withProxyOf: nodeID) + networks.ingressIDs where !needs.networkIDs.contains(id) {
            if let entry = networks[id] { parts.append(NodeNetworks.Part(entry: entry, hasTasks: false)) }
        }
        parts.sort { $0.id < $1.id }
        return Assignment(
            all: all, needs: needs,
            held: held.isEmpty ? [] : Set(all.filter { $0.isAssigned && held.contains($0.id) }.map(\.id)),
            networks: NodeNetworks(
                nodeID: nodeID, revision: snapshot.revision, parts: parts,
                publishedPorts: ports.isEmpty ? ingressPorts : Self.sorted(ingressPorts + ports),
                policies: policyPlan.policies),
            files: files.sorted())
    }

    /// The data of these secrets and configs, in messages of a bounded size.
    func messages(with files: [String]) -> [[AssignedFile]] {
        var messages: [[AssignedFile]] = []
        var room = 0
        for id in files {
            guard let content = content(id) else { continue }
            if content.bytes.count > room {
                messages.append([])
                room = DispatchLimits.fileBytesPerMessage
            }
            messages[messages.count - 1].append(
                AssignedFile(id: id, content: content, isTemplate: snapshot.isTemplate(id)))
            room -= content.bytes.count
        }
        return messages
    }

    private func content(_ id: String) -> Base64Bytes? {
        if let serviceID = ServiceLogin.serviceID(ofFile: id) {
            return snapshot.get(ServiceLogin.self, serviceID)?.credentials
        }
        return snapshot.get(Secret.self, id)?.spec.data ?? snapshot.get(Config.self, id)?.spec.data
    }

    private static func ingressPorts(of services: [Service], in cluster: Cluster?, _ replaced: ReplacedServices)
        -> [PublishedPort]
    {
        var ports: [PublishedPort] = []
        for service in services {
            let addresses = PortAddresses(of: service.spec)
            for port in service.endpoint.ports ?? [] where (port.publishMode ?? .ingress) == .ingress {
                guard var port = Self.port(port, of: service.id, host: nil, addresses, replaced) else { continue }
                port.keepsClientAddress = cluster?.keepsClientAddresses
                if service.spec.spreadsConnections { port.isSpread = true }
                ports.append(port)
            }
        }
        return sorted(ports)
    }

    /// A task's ports in host mode, which are open on its node alone.
    private func hostPorts(of task: ClusterTask) -> [PublishedPort] {
        guard let ports = task.ports?.filter({ $0.publishMode == .host }), !ports.isEmpty,
            task.status.state.isOnNode, task.desiredState <= .running
        else { return [] }
        // The task that it replaces may still have the same ports. If that was the only one, connections wait at the successor.
        if task.replaces != nil, task.desiredState == .ready, !replaced.ids.contains(task.serviceID) { return [] }
        let addresses = snapshot.get(Service.self, task.serviceID).map { PortAddresses(of: $0.spec) }
        let isUnready =
            task.spec.checks?.readiness != nil && (task.status.state < .running || task.status.failedReadiness != nil)
        let backend = isUnready ? PublishedPort.noTask : task.id
        return ports.compactMap { Self.port($0, of: task.serviceID, host: backend, addresses, replaced) }
    }

    private static func sorted(_ ports: [PublishedPort]) -> [PublishedPort] {
        ports.sorted { ($0.transport.rawValue, $0.port) < ($1.transport.rawValue, $1.port) }
    }

    private static func port(
        _ port: PortConfig, of serviceID: String, host taskID: String?, _ addresses: PortAddresses?,
        _ replaced: ReplacedServices
    ) -> PublishedPort? {
        guard let published = port.publishedPort, published != 0, let number = UInt16(exactly: published),
            let target = UInt16(exactly: port.targetPort)
        else { return nil }
        var result = PublishedPort(
            serviceID: serviceID, transport: port.transport ?? .tcp, port: number, targetPort: target,
            hostTaskID: taskID)
        if addresses?.isLocal(port) == true { result.isLocal = true } else { result.addresses = addresses?[port] }
        if replaced.ids.contains(serviceID) { result.expectsTask = true }
        return result
    }
}

extension AssignmentPlan.Assignment {
    /// The changes for an agent that has `previous`, networks aside; empty if nothing changed for it. A task's status
    /// comes from the agent itself and changes nothing.
    func taskChanges(since previous: AssignmentPlan.Assignment, sequence: UInt64) -> AssignmentChanges {
        let removedFiles = previous.files.filter { !files.contains($0) }
        if all.stamp == previous.all.stamp, held == previous.held {
            return AssignmentChanges(sequence: sequence, removedFiles: removedFiles)
        }
        // A task that is held, or was, differs for the node though the state has it unchanged.
        let (old, new) = all.difference(from: previous.all, including: held.symmetricDifference(previous.held))
        let before = Dictionary(old.filter(\.isAssigned).map { ($0.id, previous.told($0)) }) { first, _ in first }
        let after = new.filter(\.isAssigned).map(told)
        let removed = Set(before.keys).subtracting(after.map(\.id)).sorted()
        return AssignmentChanges(
            sequence: sequence, updatedTasks: after.filter { before[$0.id]?.isToldAlike($0) != true },
            removedTasks: removed, removedFiles: removedFiles)
    }

    /// Takes over tasks that are the same for the node, so that it keeps none that the state has no more.
    mutating func adoptTasks(of other: AssignmentPlan.Assignment) {
        all = other.all
        needs = other.needs
        held = other.held
    }
}

extension ClusterTask {
    fileprivate var isAssigned: Bool { status.state >= .assigned }

    /// Whether both are the same but for what changes while an agent works on it.
    fileprivate func isToldAlike(_ other: ClusterTask) -> Bool {
        if version == other.version, desiredState == other.desiredState { return true }
        var task = other
        (task.version, task.updatedAt, task.status) = (version, updatedAt, status)
        return task == self
    }
}
