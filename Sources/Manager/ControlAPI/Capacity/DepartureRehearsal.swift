import Model
import Planning
import Platform
import Reconciliation
import RouteLabels
import Scheduler
import Store

/// Tries the loss or the drain of nodes with the real planners, and says what becomes of tasks, services and routes.
struct DepartureRehearsal {
    enum Kind: Equatable {
        case loss
        case drain(stopsAll: Bool)
    }

    private typealias TaskOutcome = CapacityReport.TaskOutcome

    private let kind: Kind
    private let nodeIDs: [String]
    private let leaving: Set<String>
    private let before: Snapshot
    private let now: Timestamp

    init(_ kind: Kind, of nodeIDs: [String], in snapshot: Snapshot, at now: Timestamp) {
        self.kind = kind
        self.nodeIDs = nodeIDs
        leaving = Set(nodeIDs)
        before = snapshot
        self.now = now
    }

    func outcome(named name: String, _ isCancelled: () -> Bool = { false }) -> CapacityReport.Outcome {
        var outcome = CapacityReport.Outcome(name: name, nodeIDs: nodeIDs)
        let managers = before.managers.filter { $0.currentRole == .manager }
        let remaining = managers.count { !leaving.contains($0.id) && before.isUp($0.id) && !$0.status.awaitsDaemon }
        outcome.losesQuorum = kind == .loss && !managers.isEmpty && remaining * 2 <= managers.count
        var tasks = nodeIDs.flatMap(before.activeTasks)
        var rehearsal = Rehearsal(before, at: now)
        rehearsal.change(takeNodesAway)
        if !outcome.losesQuorum { rehearsal.settle(Set(tasks.map(\.serviceID)), isCancelled: isCancelled) }
        let after = rehearsal.state
        tasks += rehearsal.displacedTaskIDs.compactMap { before.get(ClusterTask.self, $0) }

        var landing = Landing(after)
        var failingOver: Set<String> = []
        for task in tasks where task.slot != nil && task.mainTask == nil {
            let result =
                outcome.losesQuorum
                ? TaskOutcome(
                    name: task.placeName(in: before), fate: .stays, reason: "there is no leader to replace it")
                : fate(of: task, &landing)
            if result.fate == .failsOver { failingOver.formUnion(landing.groups.completing([task.serviceID])) }
            outcome.tasks.append(result)
        }
        outcome.tasks.sort { $0.name < $1.name }
        outcome.overloads = landing.overloads
        let services = Set(tasks.map(\.serviceID)).subtracting(failingOver).compactMap { before.get(Service.self, $0) }
        let down = services.filter { !$0.spec.isJob && !hasTask($0, in: after) }
        outcome.servicesDown = down.map { $0.name ?? $0.id }.sorted()
        outcome.routesDown = routes(of: losesAllProxies ? before.all(Service.self) : down)
        return outcome
    }

    private func takeNodesAway(_ transaction: inout Transaction) {
        for var node in nodeIDs.compactMap({ before.get(Node.self, $0) }) {
            if case .drain(let stopsAll) = kind {
                node.spec.availability = .drain
                var labels = node.spec.labels ?? [:]
                labels[Label.drainStopsAll.name] = stopsAll ? "true" : nil
                node.spec.labels = labels
            } else {
                node.status = NodeStatus(state: .down, address: node.status.address)
            }
            // Its name stays what it is.
            try? transaction.put(node)
        }
    }

    // MARK: Tasks

    /// The state after the planners, and the nodes that have got tasks.
    private struct Landing {
        let state: Snapshot
        let context: PlacementContext
        let groups: ServiceGroups
        var targets: [String: NodeLoad] = [:]

        init(_ state: Snapshot) {
            self.state = state
            context = PlacementContext(state)
            groups = ServiceGroups(state)
        }

        func load(of node: Node) -> NodeLoad { targets[node.id] ?? state.load(of: node) }

        var overloads: [String] { targets.values.compactMap { $0.overload() }.sorted() }
    }

    private func fate(of task: ClusterTask, _ landing: inout Landing) -> TaskOutcome {
        let (name, after) = (task.placeName(in: before), landing.state)
        let slot = after.taskSet(ofService: task.serviceID).filter {
            Slot.key(of: $0) == Slot.key(of: task) && $0.desiredState <= .running && !$0.status.state.isTerminal
        }
        let successor = slot.first { $0.status.state >= .assigned && !leaving.contains($0.nodeID ?? "") }
        if let node = successor?.nodeID.flatMap({ after.get(Node.self, $0) }) {
            landing.targets[node.id] = landing.load(of: node)
            return TaskOutcome(name: name, fate: .moves, node: node.description.hostname)
        }
        if let volumes = task.boundVolumes {
            guard kind == .loss, let node = standby(of: volumes, on: task.nodeID ?? "") else {
                let hint = kind == .loss ? "" : ", and moves only with --move-volumes"
                let host = before.hostname(of: task.nodeID ?? "")
                return TaskOutcome(name: name, fate: .stays, reason: "the data is on \(host)\(hint)")
            }
            var (load, pending) = (landing.load(of: node), landing.context.pending(task))
            pending.nodeID = node.id
            if let objection = Scheduler.objection(to: pending, on: load) {
                return TaskOutcome(name: name, fate: .noCapacity, reason: "\(node.description.hostname): \(objection)")
            }
            load.add(pending)
            landing.targets[node.id] = load
            return TaskOutcome(name: name, fate: .failsOver, node: node.description.hostname)
        }
        guard let waiting = slot.first(where: { $0.status.state < .assigned }) else {
            let reason = slot.first?.status.error ?? "its settings allow no replacement"
            return TaskOutcome(name: name, fate: .stays, reason: reason)
        }
        var unreserved = landing.context.pending(waiting)
        unreserved.reservation = .none
        let lacksRoom =
            waiting.status.reason?.isWait != true
            && after.contains(Node.self) { Scheduler.objection(to: unreserved, on: landing.load(of: $0)) == nil }
        return TaskOutcome(name: name, fate: lacksRoom ? .noCapacity : .stays, reason: waiting.status.error)
    }

    /// A remaining node with a complete copy of each volume, if all of them fail over by themselves.
    private func standby(of volumes: [String], on nodeID: String) -> Node? {
        let all = before.indexed(VolumeCopies.self, by: VolumeIndex.node, nodeID).filter {
            $0.primaryID == nodeID && $0.settings.failsOver && volumes.contains($0.volume.name)
        }
        guard all.count == Set(volumes).count else { return nil }
        let id = all.first?.standbys.map(\.nodeID).first { id in
            !leaving.contains(id) && before.isUp(id) && all.allSatisfy { $0[standby: id] == .complete }
        }
        return id.flatMap { before.get(Node.self, $0) }
    }

    // MARK: Services and routes

    /// Whether the service has a task that runs, or that waits on its node while its stack sleeps.
    private func hasTask(_ service: Service, in state: Snapshot) -> Bool {
        state.taskSet(ofService: service.id).contains { task in
            task.desiredState <= .running && task.status.state >= .assigned && !task.status.state.isTerminal
                && state.isUp(task.nodeID ?? "")
        }
    }

    private var losesAllProxies: Bool {
        guard kind == .loss else { return false }
        var proxies = ProxyNodes()
        proxies.follow(before)
        let working = proxies.ids.filter(before.isUp)
        return !working.isEmpty && working.allSatisfy(leaving.contains)
    }

    private func routes(of services: [Service]) -> [String] {
        let routes = services.filter { RouteSet.mayBeIn($0.spec) }.flatMap {
            RouteSet(of: $0, before.proxySettings).routes
        }
        return Set(routes.filter(\.reachesTasks).map { $0.tcpPort == nil ? $0.host.text + $0.path : $0.place }).sorted()
    }
}
