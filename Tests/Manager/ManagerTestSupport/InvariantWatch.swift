import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Planning

/// Holds every change of the state against what must always hold.
struct InvariantWatch {
    private let report: (String) -> Void
    private var lastHeld: [String: (owner: String, until: Duration)] = [:]
    private var held: [String: String] = [:]
    /// Services that ever were updated so: two tasks in a slot are right for them, for a while.
    private var startFirst: Set<String> = []
    /// Members whose main service ever had two tasks in a slot. Each of the two has members of its own.
    private var twoMains: Set<String> = []
    /// Tasks whose node was lost while they had a container: the managers do not wait for those.
    private var strays: Set<String> = []
    /// Since when nodes take no tasks.
    private var closed: [String: Duration] = [:]

    /// How old the state may be that a decision was made for, and the states since then.
    private let delay: Duration
    /// Whether addresses have to rest. A new leader tells by its time of day since when those of ended tasks do.
    var checksRest = true
    private var recent: [(at: Duration, state: Snapshot)] = []

    init(seed: UInt64) { self.init { Issue.record("seed \(seed): \($0)") } }

    /// - Parameters:
    ///   - delay: from a decision until it is in the state. Users may have changed their mind meanwhile.
    ///   - report: is told what should not be.
    init(delay: Duration = .zero, report: @escaping (String) -> Void) {
        self.delay = delay
        self.report = report
    }

    mutating func check(_ before: Snapshot, _ after: Snapshot, at elapsed: Duration) {
        recent.removeAll { $0.at + delay < elapsed }
        checkTasks(before, after, at: World.start + elapsed)
        recent.append((elapsed, before))
        checkPlaces(before, after, at: elapsed)
        checkSlots(after)
        checkAddresses(after, at: elapsed)
        checkPorts(after)
    }

    private func fail(_ text: String) { report(text) }

    private func checkTasks(_ before: Snapshot, _ after: Snapshot, at now: Timestamp) {
        for old in before.all(ClusterTask.self) {
            guard let new = after.get(ClusterTask.self, old.id) else {
                if !old.status.state.isTerminal && old.status.state >= .assigned {
                    let node = old.nodeID.flatMap { after.get(Node.self, $0) }
                    let isLost = node.map { $0.status.hasLeft || $0.isLost(at: now) } ?? true
                    if !isLost { fail("task \(old.id) was deleted in state \(old.status.state)") }
                }
                continue
            }
            if new.status.state < old.status.state { fail("task \(old.id) went back to \(new.status.state)") }
            if new.desiredState < old.desiredState { fail("task \(old.id) is to go back to \(new.desiredState)") }
            if let node = old.nodeID, new.nodeID != node { fail("task \(old.id) moved from \(node)") }
            if old.isServing, new.desiredState > .running, new.status.state == .running {
                let states = [before] + recent.map(\.state).filter { $0.has(Service.self, old.serviceID) }
                if !states.contains(where: { HandoverRule(before: $0, after: after).allowsStop(of: new) }) {
                    fail("task \(old.id) on \(old.nodeID ?? "-") was stopped, and its slot has no ready successor")
                }
            }
            if old.desiredState <= .running, new.desiredState > .running, !hasCause(old, new, before, after),
                !recent.contains(where: {
                    $0.state.get(Service.self, old.serviceID) != nil && hasCause(old, new, $0.state, after)
                })
            {
                fail(
                    "task \(old.id) (\(old.status.state)) on healthy \(old.nodeID ?? "-") was stopped without a cause")
            }
        }
    }

    /// New tasks go where the managers know for a while that there is somebody to take them. Members of groups follow their main task,
    /// and tasks with volumes go to a paused or drained node that has them.
    private mutating func checkPlaces(_ before: Snapshot, _ after: Snapshot, at elapsed: Duration) {
        for node in after.all(Node.self) {
            let isOpen = node.status.state == .ready && node.isActive
            closed[node.id] = isOpen ? nil : closed[node.id] ?? elapsed
        }
        for (id, since) in closed where elapsed - since > .seconds(5) {
            for task in after.tasks(onNode: id) where task.mainTask == nil && task.spec.attachment == nil {
                guard before.get(ClusterTask.self, task.id)?.nodeID == nil else { continue }
                // A global service has no other place, and the node may be there.
                if task.slot == nil, after.get(Node.self, id)?.status.state == .unknown { continue }
                if task.boundVolumes != nil,
                    after.read(Node.self, id, { $0.status.state == .ready && $0.keepsBoundTasks }) == true
                {
                    continue
                }
                fail("task \(task.id) was given \(id), which takes none")
            }
        }
    }

    /// A live task on a healthy node is only stopped for a reason.
    private func hasCause(_ task: ClusterTask, _ new: ClusterTask, _ before: Snapshot, _ after: Snapshot) -> Bool {
        // It was prepared for sleep, and the task that it was to replace goes on.
        if task.isForWaking == true, Succession.predecessor(of: task, in: after) != nil,
            after.get(Service.self, task.serviceID)?.isAsleep == false
        {
            return true
        }
        if new.status.reason == .displaced || before.isAboutToCopyData(of: task) { return true }
        // Its node has a condition, and has not started it.
        if task.status.state < .running, before.get(Node.self, task.nodeID ?? "")?.conditions != nil { return true }
        // Its move was cancelled, or the task that it was to move has finished its work.
        if task.movesFrom != nil, task.desiredState == .ready || Succession.origin(of: task, in: before) != nil {
            return true
        }
        // Its successor on another node runs.
        if after.get(Rebalance.self, Rebalance.onlyID)?.moves.contains(where: {
            $0.taskID == task.id || $0.successorID == task.id
        }) == true {
            return true
        }
        if before.csiVolumes(claimedBy: task.nodeID ?? "").contains(where: {
            $0.spec.availability == .drain && task.csiUses[$0.volumeName] != nil
        }) {
            return true
        }
        // The image of a member of its group does not run there.
        let architecture = before.read(Node.self, task.nodeID ?? "", \.architecture) ?? ""
        if before.all(Service.self).contains(where: {
            $0.spec.group?.service == task.serviceName
                && $0.imageArchitectures?.values.contains { !$0.contains(architecture) } == true
        }) {
            return true
        }
        // Another node has copied its volume.
        if before.operations.contains(where: {
            $0.sourceID == task.nodeID && !$0.phase.isOver && $0.steps[$0.targetID] != nil && task.boundVolumes != nil
        }) {
            return true
        }
        // Its volume is restored.
        if before.operations.contains(where: { !$0.phase.isOver && $0.stops(global: task, before) }) { return true }
        guard task.status.state.isOnNode, let service = before.get(Service.self, task.serviceID) else { return true }
        if service.spec.isStopped || service.isRestored == true { return true }
        guard let node = task.nodeID.flatMap({ before.get(Node.self, $0) }) else { return true }
        guard node.status.state == .ready, node.isActive else { return true }
        // What ran before it has failed.
        if task.status.state == .ready, new.status.state == .failed { return true }
        if let main = task.mainTask {
            guard let main = after.get(ClusterTask.self, main.id), main.desiredState <= .running,
                !main.status.state.isTerminal
            else { return true }
        }
        let others = before.tasks(ofService: service.id).filter { Slot.key(of: $0) == Slot.key(of: task) }
        // It is of a paused update, and the older task of its slot has to move with the version that works.
        var rules = DepartureRules(
            service, Draft(before, now: new.updatedAt, monotonic: .zero, identifiers: SeededIdentifiers(seed: 0)))
        if service.isUpdatePaused, task.status.state < .running,
            others.contains(where: { $0.isServing && $0.createdAt < task.createdAt && rules.departure(of: $0) != nil })
        {
            return true
        }
        if others.contains(where: { $0.replaces == task.id && $0.status.state == .ready }) { return true }
        if let run = after.get(Service.self, service.id)?.jobStatus?.timedOutRun, run == task.jobIteration?.index {
            return true
        }
        // The task before it has done the job's work after all.
        if service.spec.isJob, task.desiredState == .ready,
            others.contains(where: { $0.status.state == .complete && $0.jobIteration == task.jobIteration })
        {
            return true
        }
        // Its next run may be due.
        if service.spec.isScheduled, service.spec.replacesRuns { return true }
        let slots = Slot.group(before.tasks(ofService: service.id)).filter(\.hasActive)
        let isSurplus =
            service.spec.completions.map { task.slot ?? 0 > $0.total }
            ?? service.spec.replicas.map { slots.count > Int($0) } ?? false
        return isSurplus || TaskFactory.isDirty(task, in: service, before)
            || !service.fits(on: node)
    }

    private mutating func checkSlots(_ after: Snapshot) {
        for node in after.all(Node.self) {
            let isLost = node.status.state == .down
            for task in after.tasks(onNode: node.id) where task.hasContainer {
                if isLost {
                    strays.insert(task.id)
                } else if task.desiredState <= .running, !after.hasSuccessor(task) {
                    strays.remove(task.id)
                }
            }
        }
        let services = after.all(Service.self)
        let groups = ServiceGroups(after)
        for service in services {
            if service.spec.updateConfig?.order == "start-first" || service.spec.isBlueGreen || service.serving != nil {
                startFirst.insert(service.id)
            }
        }
        for service in services {
            let startsFirst = startFirst.contains(service.id) || after.get(Rebalance.self, Rebalance.onlyID) != nil
            let tasks = after.tasks(ofService: service.id)
            if groups.main(of: service.id).map(startFirst.contains) == true { twoMains.insert(service.id) }
            // What runs once for each version has its node as its slot, where two versions may meet.
            let hasTwoMains = twoMains.contains(service.id) || service.spec.group?.isOnce == true
            for part in hasTwoMains ? Array(Dictionary(grouping: tasks, by: \.mainTask?.id).values) : [tasks] {
                checkSlots(of: service, part, most: startsFirst ? 2 : 1, after)
            }
        }
    }

    private func checkSlots(of service: Service, _ tasks: [ClusterTask], most: Int, _ snapshot: Snapshot) {
        // A task on a silent node goes on beside its successor, and so do its sidecars. In a blue-green update, each side may move.
        let isLeaving = { (task: ClusterTask) in
            let main = task.mainTask.flatMap { snapshot.get(ClusterTask.self, $0.id) } ?? task
            let isSideBySide = snapshot.get(Service.self, main.serviceID)?.spec.isBlueGreen == true
            return strays.contains(main.id) || isSideBySide && snapshot.hasSuccessor(main)
        }
        for slot in Slot.group(tasks) {
            // A held task is only prepared beside the one that it replaces, and so are its sidecars.
            let isHeld = { (task: ClusterTask) in
                let main = task.mainTask.flatMap { snapshot.get(ClusterTask.self, $0.id) }
                return task.desiredState == .ready
                    && (slot.active.contains { $0.id == task.replaces }
                        || main.flatMap { Succession.predecessor(of: $0, in: snapshot) } != nil)
            }
            let live = slot.active.filter { !$0.status.state.isTerminal && !isHeld($0) && !isLeaving($0) }
            if live.count > most { fail("\(live.count) live tasks in slot \(slot.key)") }
        }
        // Those that are to stop have one until they have.
        let started = tasks.filter { $0.hasContainer && !strays.contains($0.id) && !isLeaving($0) }
        for (key, tasks) in Dictionary(grouping: started, by: Slot.key) where tasks.count > most {
            fail("\(tasks.count) containers of \(service.id) in \(key.map { "\($0)" } ?? "no slot")")
        }
    }

    private mutating func checkAddresses(_ after: Snapshot, at elapsed: Duration) {
        var present: [String: String] = [:]
        func take(_ network: String, _ address: String, _ owner: String) {
            let key = "\(network) \(address)"
            if let other = present[key] { fail("\(key) is held by \(other) and \(owner)") }
            present[key] = owner
        }
        for task in after.all(ClusterTask.self) where !task.status.state.isTerminal {
            for attachment in task.networksAttachments ?? [] {
                for address in attachment.addresses { take(attachment.network.id, address, task.id) }
            }
        }
        for service in after.all(Service.self) {
            for vip in service.endpoint.virtualIPs ?? [] { take(vip.networkID, vip.address, service.id) }
        }
        for network in after.all(Network.self) {
            for (node, address) in network.nodeAddresses ?? [:] { take(network.id, address, node) }
        }
        // Whoever leads then: what was given up stands in the state.
        for (key, owner) in held where present[key] != owner {
            lastHeld[key] = (owner, elapsed + .seconds(29))
        }
        for (key, owner) in present where held[key] != owner {
            // On a small network who needs an address gets one that still rests.
            if key.hasPrefix("small ") { continue }
            if checksRest, let last = lastHeld[key], last.owner != owner, last.until > elapsed {
                fail("\(key) went from \(last.owner) to \(owner) without rest")
            }
        }
        held = present
    }

    private func checkPorts(_ after: Snapshot) {
        var holders: [String: String] = [:]
        for service in after.all(Service.self) {
            for port in service.endpoint.ports ?? [] where port.publishMode == .ingress {
                let key = "\(port.transport?.rawValue ?? "tcp") \(port.publishedPort ?? 0)"
                if let other = holders[key] { fail("port \(key) is held by \(other) and \(service.id)") }
                holders[key] = service.id
            }
        }
    }
}

extension ClusterTask {
    /// As far as the managers know.
    fileprivate var hasContainer: Bool { status.state >= .starting && status.state <= .running }
}

extension Snapshot {
    /// Whether another task on its node is prepared to copy a place that the task mounts.
    func isAboutToCopyData(of task: ClusterTask) -> Bool {
        let sources = task.dataMounts(nodeID: task.nodeID ?? "", nil).map(\.source)
        return tasks(onNode: task.nodeID ?? "").contains { other in
            let copied = (other.data?.copies ?? [:]).values
            return other.status.state == .ready
                && copied.contains { source in sources.contains { FolderPath.overlap($0, source) } }
        }
    }

    /// Whether a task was created to move this one, and has not ended.
    func hasSuccessor(_ task: ClusterTask) -> Bool {
        taskSet(ofService: task.serviceID).contains { $0.movesFrom == task.id && !$0.status.state.isTerminal }
    }
}
