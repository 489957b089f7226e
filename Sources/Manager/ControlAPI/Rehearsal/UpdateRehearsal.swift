import DockerAPI
import Model
import Planning
import Platform
import Reconciliation
import Scheduler
import Store

/// Tries a change of a service on a copy of the state: the real planners plan round by round, and all tasks are supposed to start and stop as
/// they are told. Nothing is written.
struct UpdateRehearsal {
    private enum Limits {
        static let rounds = 400
        /// An update goes in at most so many steps here, however many it will have.
        static let batches: UInt64 = 20
        /// Rounds in which only the clock moves: tasks that have no place wait for ever.
        static let waits = 6
    }

    typealias Identifiers = Rehearsal.Identifiers

    /// How far a rehearsal has come.
    struct Stage {
        var state: Snapshot
        var now: Timestamp
        let identifiers: Identifiers
        /// When the canaries were promoted.
        var promotion: Timestamp?
    }

    let service: Service
    private let former: Service?
    private let before: Snapshot
    private let begin: Timestamp
    private let budget: RehearsalBudget
    /// False if the service has too many tasks. Its plan then has only warnings.
    private let isTried: Bool

    /// - Parameter former: the service as it is; nil for a new one.
    init(
        _ service: Service, after former: Service?, in snapshot: Snapshot, at now: Timestamp,
        within budget: RehearsalBudget = RehearsalBudget()
    ) {
        self.budget = budget
        isTried = budget.admits(service, in: snapshot)
        var service = service
        // The change wakes its stack.
        service.sleep = nil
        let parallelism = service.spec.updateConfig?.parallelism ?? Defaults.updateParallelism
        if let replicas = service.spec.replicas, parallelism > 0 {
            service.spec.updateConfig = service.spec.updateConfig ?? UpdateConfig()
            service.spec.updateConfig?.parallelism = max(parallelism, replicas / Limits.batches)
        }
        self.service = service
        self.former = former
        before = snapshot
        begin = now
    }

    func plan() -> ServicePlan { plan(at: run(identifiers: Identifiers())) }

    /// The difference between the state before the change and that of the stage.
    func plan(at stage: Stage) -> ServicePlan {
        guard isTried else {
            let note =
                "the tasks of \(service.name ?? "") are not shown: a plan places at most \(RehearsalBudget.tasks)"
            return ServicePlan(
                steps: [], warnings: ServiceWarnings.all(for: service, after: former, before) + [note],
                image: service.spec.taskTemplate.containerSpec?.image)
        }
        return ServicePlan(
            steps: steps(to: stage.state, promotion: stage.promotion),
            warnings: ServiceWarnings.all(for: service, after: former, before, outcome: stage.state)
                + overloads(in: stage.state),
            image: service.spec.taskTemplate.containerSpec?.image)
    }

    /// Makes the change, and plans until nothing happens any more.
    func run(identifiers: Identifiers) -> Stage {
        resume(Stage(state: put(service, in: before, at: begin), now: begin, identifiers: identifiers))
    }

    /// Plans the service in a state that has the change already, until nothing happens any more.
    func resume(_ stage: Stage) -> Stage {
        var (state, now, promotion) = (stage.state, stage.now, stage.promotion)
        var (reconciler, waits) = (Reconciler(), 0)
        for _ in 0..<Limits.rounds where isTried && !budget.isCancelled {
            let draft = reconciler.plan(
                state, .services([service.id]), triesAll: false, folders: .known, now: now, monotonic: now - begin,
                identifiers: stage.identifiers)
            let moved = Rehearsal.step(draft.groups.completing([service.id]), in: draft.snapshot, at: now)
            state = moved ?? draft.snapshot
            // So that later tasks are younger.
            now = now + .milliseconds(1)
            if moved != nil || !draft.transaction.isEmpty {
                waits = 0
                continue
            }
            guard let current = state.get(Service.self, service.id), let status = current.updateStatus else { break }
            if status.awaitsPromotion == true {
                promotion = now
                state = put(promoted(current, at: now), in: state, at: now)
            } else if UpdateState.isUnderWay(status.state), let next = draft.deadlines[service.id], waits < Limits.waits
            {
                now = max(now, next)
                waits += 1
            } else {
                break
            }
        }
        return Stage(state: state, now: now, identifiers: stage.identifiers, promotion: promotion)
    }

    private func put(_ service: Service, in snapshot: Snapshot, at now: Timestamp) -> Snapshot {
        var transaction = Transaction(snapshot, at: now)
        // Its name was checked, and it is in no other's way.
        try? transaction.put(service)
        return transaction.snapshot
    }

    private func promoted(_ service: Service, at now: Timestamp) -> Service {
        var service = service
        service.promotedVersion = service.specVersion
        service.updateStatus = UpdateStatus(state: UpdateState.updating, startedAt: now)
        return service
    }

    // MARK: The result in words

    private typealias TimedStep = (order: Timestamp, step: ServicePlan.Step)

    private func steps(to after: Snapshot, promotion: Timestamp?) -> [ServicePlan.Step] {
        let groups = ServiceGroups(after)
        var steps = steps(of: service.id, to: after, groups, promotion: promotion)
        for id in groups.completing([service.id])
        where groups.main(of: id) == service.id && !groups.before(service.id).contains(id) {
            steps += self.steps(of: id, to: after, groups, promotion: promotion).filter { $0.step.action != .stay }
        }
        // Those of one moment in the order of their slots.
        return steps.enumerated().sorted { ($0.element.order, $0.offset) < ($1.element.order, $1.offset) }
            .map(\.element.step) + stepsWithoutNode
    }

    /// The steps of the service itself, or of one that runs beside it.
    private func steps(of serviceID: String, to after: Snapshot, _ groups: ServiceGroups, promotion: Timestamp?)
        -> [TimedStep]
    {
        let present = active(serviceID, in: after).mapValues { tasks in
            tasks.last { !isOutdated($0, after) } ?? tasks.last
        }
        let earlier = active(serviceID, in: before).mapValues(\.last)
        var steps: [TimedStep] = []
        for key in Set(present.keys).union(earlier.keys).sorted() {
            let (old, new) = (earlier[key] ?? nil, present[key] ?? nil)
            guard let task = new ?? old else { continue }
            var step = ServicePlan.Step(
                .stay, name(of: task), node: name(ofNode: task.nodeID),
                formerNode: old == nil || new == nil ? nil : name(ofNode: old?.nodeID))
            if new == nil {
                step.action = .stop
            } else if task.status.state < .assigned {
                (step.action, step.reason) = (.wait, task.status.error)
                step.namesWait = task.status.reason?.isWait == true
            } else if old == nil {
                step.action = .create
            } else if old?.id != task.id {
                (step.action, step.reason) = (.replace, old.flatMap { reason(toReplace: $0) })
            }
            if [.create, .replace].contains(step.action), let path = unaskedFolder(of: task, groups, after) {
                let doubt = "the node may differ, because only the deployment checks which node has \(path)"
                step.reason = step.reason.map { "\($0), and \(doubt)" } ?? doubt
            }
            if let promotion, task.createdAt >= promotion { step.afterPromotion = true }
            for id in new?.displaces ?? [] {
                guard before.get(ClusterTask.self, id).map({ $0.desiredState <= .running }) == true,
                    let other = after.get(ClusterTask.self, id)
                else { continue }
                let stop = ServicePlan.Step(
                    .stop, name(of: other), node: name(ofNode: other.nodeID), reason: other.status.error,
                    afterPromotion: step.afterPromotion)
                steps.append((task.createdAt, stop))
            }
            let isNews = step.action != .stay
            steps.append((isNews ? task.createdAt : Timestamp(seconds: .max), step))
        }
        return steps
    }

    /// A folder that may decide on the node of a task. Nil if the slot is bound to reported data, or only one node fits.
    private func unaskedFolder(of task: ClusterTask, _ groups: ServiceGroups, _ after: Snapshot) -> String? {
        guard let volumes = SlotVolumes(task, groups, after), volumes.isBinding,
            let path = (volumes.fixedNames + service.spec.volumeGroup).first(where: {
                NodeVolume.isFolder($0) && !before.isKnownAsNoData($0)
            }),
            !volumes.bound.contains(where: { $0.engineID != nil })
        else { return nil }
        return before.all(Node.self) { $0.hasRegistered && service.fits(on: $0) }.count > 1
            ? path : nil
    }

    /// A global service that no node takes has no task that could say why.
    private var stepsWithoutNode: [ServicePlan.Step] {
        guard service.spec.mode?.global != nil || service.spec.mode?.globalJob != nil, service.spec.group == nil else {
            return []
        }
        let available = before.all(Node.self).filter { $0.isActive && $0.status.state != .down }
        guard !available.contains(where: { service.fits(on: $0) }) else { return [] }
        let constraints = service.spec.taskTemplate.placement?.constraints ?? []
        let reason =
            available.isEmpty
            ? "all nodes are down, paused or drained"
            : "no available node matches its " + (constraints.isEmpty ? "platform" : "placement: ")
                + constraints.joined(separator: ", ")
        return [ServicePlan.Step(.wait, service.spec.name ?? service.id, reason: reason)]
    }

    private func name(of task: ClusterTask) -> String {
        task.slot.map { "\(task.serviceName).\($0)" } ?? task.serviceName
    }

    private func active(_ serviceID: String, in snapshot: Snapshot) -> [SlotKey: [ClusterTask]] {
        let slots = Slot.group(snapshot.tasks(ofService: serviceID)).filter(\.hasActive)
        return Dictionary(slots.map { ($0.key, $0.active) }) { first, _ in first }
    }

    private func isOutdated(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        guard let service = snapshot.get(Service.self, task.serviceID) else { return false }
        return TaskFactory.isDirty(task, in: service, snapshot)
    }

    private func name(ofNode id: String?) -> String? {
        id.map { before.get(Node.self, $0)?.description.hostname ?? $0 }
    }

    /// Nil if the settings of the container say enough.
    private func reason(toReplace task: ClusterTask) -> String? {
        guard task.serviceID == service.id else { return "it runs beside a task that is replaced" }
        var (have, want) = (task.spec, service.spec.effectiveTaskSpec)
        (have.placement, want.placement) = (nil, nil)
        return have.means(want) && !(former?.spec.endpointSpec != service.spec.endpointSpec)
            ? "its node does not meet the new constraints" : nil
    }

    /// Warns of nodes that get more tasks of the service, and whose learned needs then exceed their size.
    private func overloads(in after: Snapshot) -> [String] {
        let nodeIDs = Set(
            after.taskSet(ofService: service.id).filter { $0.desiredState <= .running }.compactMap(\.nodeID))
        return nodeIDs.compactMap { id -> String? in
            guard after.learnedUsage(of: service.id) != nil, let node = after.get(Node.self, id) else { return nil }
            let load = after.load(of: node)
            guard load.need.learned - before.load(of: node).need.learned != .zero else { return nil }
            return load.overload().map { "\(service.name ?? "") does not fit: \($0)" }
        }.sorted()
    }
}
