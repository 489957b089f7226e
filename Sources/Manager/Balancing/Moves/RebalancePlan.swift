package import Model
import Planning
import Scheduler
package import Store

/// Moves that relieve strained nodes, make room for tasks that fit nowhere, and even out what nodes do. Pure.
///
/// A task moves only where the scheduler would place it today, and only for a clear improvement: the next plan after these moves is empty.
package struct RebalancePlan {
    package enum Limits {
        package static let moves = 100
        /// Tasks that move so that one other gets a node, or that one node is relieved.
        static let forOne = 4
        /// Tasks that are looked at to make room, and to relieve a node.
        static let candidates = 200
        static let candidatesForRelief = 20
        /// The percentage of an overloaded node that a task must use to be worth a move.
        static let leastShare: Int64 = 2
        /// How many more tasks than another a node has to run before one moves for that alone; or a quarter of its tasks, if these are
        /// more.
        static let difference = 2
    }

    let snapshot: Snapshot
    let survey: UsageSurvey
    /// Nil in a plan for a user.
    let restraint: MoveRestraint?
    private let context: PlacementContext
    let nodes: [Node]
    let indices: [String: Int]
    // By the index of the node, after the moves so far.
    private(set) var loads: [NodeLoad]
    private(set) var tasks: [[ClusterTask]]
    private(set) var uses: [ComputeSize]
    private(set) var moves: [TaskMove] = []

    var limit: Int { restraint == nil ? Limits.moves : AutoRebalancer.Limits.moves }

    /// The moves that a user is offered, in the order in which they are to be carried out.
    package static func moves(_ snapshot: Snapshot, _ survey: UsageSurvey = UsageSurvey()) -> [TaskMove] {
        moves(snapshot, survey, relieving: NodeStrain.all(in: snapshot, survey), within: nil)
    }

    static func moves(
        _ snapshot: Snapshot, _ survey: UsageSurvey, relieving strains: [NodeStrain], within restraint: MoveRestraint?
    ) -> [TaskMove] {
        var plan = RebalancePlan(snapshot, survey, restraint)
        for strain in strains { plan.relieve(strain) }
        plan.makeRoom()
        plan.evenOut()
        return plan.moves
    }

    /// The moves after which a waiting task would have a node; none if it has to wait for something else.
    package static func moves(makingRoomFor task: ClusterTask, _ snapshot: Snapshot) -> [TaskMove] {
        var plan = RebalancePlan(snapshot, UsageSurvey(), nil)
        plan.makeRoom(for: task)
        return plan.moves
    }

    /// The node that could take a task off a strained node, whatever keeps the task from moving by itself.
    package static func target(
        for task: ClusterTask, _ strain: NodeStrain, _ snapshot: Snapshot, _ survey: UsageSurvey
    ) -> String? {
        let plan = RebalancePlan(snapshot, survey, nil)
        let target = plan.indices[strain.nodeID].flatMap {
            plan.place(task, from: $0, avoidsIt: true, for: strain.cause)
        }
        return target.map { plan.nodes[$0].id }
    }

    private init(_ snapshot: Snapshot, _ survey: UsageSurvey, _ restraint: MoveRestraint?) {
        self.snapshot = snapshot
        self.survey = survey
        self.restraint = restraint
        context = PlacementContext(snapshot)
        nodes = snapshot.all(Node.self)
        indices = Dictionary(nodes.indices.map { [nodes] in (nodes[$0].id, $0) }) { first, _ in first }
        tasks = nodes.map { node in
            snapshot.taskSet(onNode: node.id).filter { $0.status.state >= .assigned && !$0.status.state.isTerminal }
        }
        loads = zip(nodes, tasks).map { node, tasks in snapshot.load(of: node, with: tasks) }
        uses = nodes.map { survey.nodes[$0.id]?.total ?? .zero }
    }

    // MARK: Movable tasks

    /// - Parameter cause: nil for a move that spreads replicas or makes room.
    func mayMove(_ task: ClusterTask, for cause: NodeStrain.Cause? = nil) -> Bool {
        guard let service = snapshot.get(Service.self, task.serviceID), Rebalancer.mayMove(service),
            restraint?.allows(task, of: service, for: cause) ?? true, !moves.contains(where: { $0.taskID == task.id })
        else { return false }
        return Rebalancer.mayMove(task, of: service, in: snapshot)
    }

    /// Where the scheduler would place the task if it was new.
    func place(_ task: ClusterTask, from index: Int, avoidsIt: Bool, for cause: NodeStrain.Cause? = nil) -> Int? {
        var pending = context.pending(task)
        pending.nodeID = nil
        let allowed = restraint?.targets(for: task)
        let targets = nodes.indices.filter { target in
            guard target != index else { return false }
            guard restraint != nil || cause != nil else { return true }
            return allowed?.contains(nodes[target].id) ?? true
                && hasRoom(for: task, needing: pending.need, on: target, cause)
        }
        if avoidsIt, targets.isEmpty { return nil }
        var loads = loads
        loads[index] = snapshot.load(of: nodes[index], with: tasks[index].filter { $0.id != task.id })
        // The others stay in the list, because their tasks count for the spread over labels and sites.
        for other in Set(nodes.indices).subtracting(targets) where other != index || avoidsIt {
            loads[other].traits.unavailability = "not a target"
        }
        return Scheduler.place([PendingGroup(pending, count: 1)], on: loads)[0].nodeIDs.first.flatMap { indices[$0] }
    }

    mutating func move(_ task: ClusterTask, from index: Int, to target: Int, _ reason: String) {
        tasks[index].removeAll { $0.id == task.id }
        loads[index] = snapshot.load(of: nodes[index], with: tasks[index])
        tasks[target].append(task)
        loads[target].add(task, peak: snapshot.learnedUsage(of: task.serviceID))
        uses[index] = uses[index] - survey.use(of: task)
        uses[target] = uses[target] + survey.use(of: task)
        var move = TaskMove(
            taskID: task.id, taskName: task.placeName(in: snapshot), serviceID: task.serviceID, from: nodes[index].id,
            to: nodes[target].id, reason: reason)
        move.isAutomatic = restraint == nil ? nil : true
        moves.append(move)
    }

    // MARK: Room for others

    /// Tasks that could be elsewhere may have what a waiting one needs and finds on their node only.
    private mutating func makeRoom() {
        var seen: Set<String> = []
        for task in snapshot.waitingTasks
        where task.status.state == .pending && task.status.error != nil && task.displaces == nil
            && seen.insert("\(task.serviceID) \(task.nodeID ?? "")").inserted
        {
            guard moves.count < limit else { return }
            makeRoom(for: task)
        }
    }

    private mutating func makeRoom(for waiting: ClusterTask) {
        let pending = context.pending(waiting)
        var left = Limits.candidates
        var plan = self
        let choice = Scheduler.displacement(for: pending, on: loads, most: Limits.forOne) { nodeID in
            guard let index = indices[nodeID] else { return [] }
            return tasks[index].filter { task in
                guard left > 0, task.serviceID != waiting.serviceID, mayMove(task) else { return false }
                left -= 1
                return place(task, from: index, avoidsIt: true) != nil
            }.map { Displacement.Tenant($0, priority: context.priority(of: $0.serviceID)) }
        }
        guard let choice, let index = indices[choice.nodeID] else { return }
        for id in choice.taskIDs {
            // Together they may not fit where each of them does.
            guard let task = plan.tasks[index].first(where: { $0.id == id }),
                let target = plan.place(task, from: index, avoidsIt: true)
            else { return }
            plan.move(task, from: index, to: target, "frees capacity for \(waiting.placeName(in: snapshot))")
        }
        plan.loads[index].add(pending)
        self = plan
    }

    // MARK: Evenness

    private mutating func evenOut() {
        var places: [String: Set<Int>] = [:]
        for (index, tasks) in tasks.enumerated() {
            for task in tasks { places[task.serviceID, default: []].insert(index) }
        }
        for service in snapshot.all(Service.self) where Rebalancer.mayMove(service) {
            if restraint != nil, service.spec.replicas == 1 { continue }
            var indices = places[service.id] ?? []
            while moves.count < limit, let target = improve(service, on: indices) { indices.insert(target) }
        }
    }

    /// Moves one task away from the node that has most of the service, if that helps; returns the index of its new node.
    private mutating func improve(_ service: Service, on places: Set<Int>) -> Int? {
        let view = ServiceSpread(service, on: places, loads)
        let ordered = places.sorted { left, right in
            let (one, other) = (view.figures(of: loads[left]), view.figures(of: loads[right]))
            return one == other ? left < right : other.lexicographicallyPrecedes(one)
        }
        for index in ordered {
            let task = tasks[index].first { $0.serviceID == service.id && mayMove($0) }
            guard let task else { continue }
            guard let target = place(task, from: index, avoidsIt: false), target != index,
                let reason = view.gain(from: loads[index], to: loads[target], countsAllTasks: restraint == nil)
            else { return nil }
            move(task, from: index, to: target, reason)
            return target
        }
        return nil
    }
}

/// How evenly a service is spread: over the labels that it names, then over nodes, then with all others.
private struct ServiceSpread {
    private let name: String
    private let serviceID: String
    private let subjects: [Constraint.Subject]
    /// Tasks of the service by the values of the labels, the outermost first.
    private var branches: [[String]: Int] = [:]

    init(_ service: Service, on places: Set<Int>, _ loads: [NodeLoad]) {
        name = service.spec.name ?? service.id
        serviceID = service.id
        subjects = (service.spec.taskTemplate.placement?.preferences ?? []).compactMap {
            $0.spread.flatMap { Constraint.Subject($0.descriptor) }
        }
        guard !subjects.isEmpty else { return }
        for load in places.map({ loads[$0] }) {
            for depth in 1...subjects.count {
                branches[values(load, depth), default: 0] += load.tasksByService[serviceID] ?? 0
            }
        }
    }

    private func values(_ load: NodeLoad, _ depth: Int) -> [String] {
        subjects.prefix(depth).map { $0.value(on: load.traits) }
    }

    /// The less the better, the first figure first.
    func figures(of load: NodeLoad) -> [Int] {
        subjects.indices.map { branches[values(load, $0 + 1)] ?? 0 }
            + [load.tasksByService[serviceID] ?? 0, load.taskCount]
    }

    /// The benefit of moving a task; nil if there clearly is none.
    ///
    /// - Parameter countsAllTasks: whether a node with many tasks of other services is a reason.
    func gain(from load: NodeLoad, to target: NodeLoad, countsAllTasks: Bool) -> String? {
        let (has, gets) = (figures(of: load), figures(of: target))
        for level in has.indices.dropLast(countsAllTasks ? 0 : 1) {
            // Nodes of one branch share its figure.
            if level < subjects.count, values(load, level + 1) == values(target, level + 1) { continue }
            let isLast = level == has.count - 1
            let gain = has[level] - 1 - gets[level]
            if gain >= (isLast ? max(RebalancePlan.Limits.difference, has[level] / 4) : 1) {
                return reason(level, load, target, has[level], gets[level])
            }
            if gain != 0 { return nil }
        }
        return nil
    }

    private func reason(_ level: Int, _ load: NodeLoad, _ target: NodeLoad, _ has: Int, _ gets: Int) -> String {
        if level < subjects.count {
            let (one, other) = (subjects[level].value(on: load.traits), subjects[level].value(on: target.traits))
            return "'\(one)' has \(has) tasks of \(name), '\(other)' \(gets)"
        }
        let what = level == subjects.count ? "tasks of \(name)" : "tasks"
        return "\(load.traits.hostname) runs \(has) \(what), \(target.traits.hostname) \(gets)"
    }
}
