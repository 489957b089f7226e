import Balancing
import Model
import Planning
import Platform
import Scheduler
import Store

/// Computes a `CapacityReport` from a copy of the state and the nodes' current use.
struct CapacitySurvey {
    private enum Limits {
        /// Each rehearsal of a loss reads all tasks. These are the most that one report reads, and the most for `status`.
        static let rehearsedTasks = 200_000
        static let rehearsedTasksForStatus = 5_000
        /// Above this number of tasks in the cluster, the report lists none.
        static let listedTasks = 5_000
        /// The strained nodes that get a warning, and the nodes that one warning names.
        static let warnings = 5
    }

    private typealias Loss = (name: String, nodeIDs: [String])

    private let snapshot: Snapshot
    private let usage: UsageSurvey
    private let now: Timestamp
    private let groups: ServiceGroups
    private let loads: [NodeLoad]
    private let taskCount: Int

    init(_ snapshot: Snapshot, _ usage: UsageSurvey, at now: Timestamp) {
        self.snapshot = snapshot
        self.usage = usage
        self.now = now
        groups = ServiceGroups(snapshot)
        loads = snapshot.all(Node.self) { !$0.status.hasLeft }.map { snapshot.load(of: $0) }
        taskCount = loads.reduce(0) { $0 + $1.taskCount }
    }

    func report(isCancelled: () -> Bool = { false }) -> CapacityReport {
        var report = CapacityReport()
        report.nodes = loads.map(capacity).sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        let sites = siteLosses
        let losses = sites + nodeLosses(of: loads)
        report.losses = rehearse(losses, within: Limits.rehearsedTasks, isCancelled)
        report.skippedLosses = losses.count - report.losses.count
        report.advice = snapshot.all(Service.self).sorted { ($0.name ?? "") < ($1.name ?? "") }.flatMap {
            CapacityReport.Advice.all(for: $0, snapshot, at: now)
        }
        report.warnings = warnings(Array(report.losses.dropFirst(sites.count)))
        return report
    }

    /// Only the warnings. It rehearses the losses that might not fit, so it is quick in most clusters.
    func briefReport(isCancelled: () -> Bool = { false }) -> CapacityReport {
        let takers = loads.filter(\.traits.takesTasks)
        let doubtful = loads.filter { lost in
            lost.reserved != .none
                || takers.contains { $0.traits.id != lost.traits.id && $0.overload(with: lost.need) != nil }
        }
        var report = CapacityReport()
        report.warnings = warnings(
            rehearse(nodeLosses(of: doubtful), within: Limits.rehearsedTasksForStatus, isCancelled))
        return report
    }

    private func capacity(of load: NodeLoad) -> CapacityReport.NodeCapacity {
        let id = load.traits.id
        var node = CapacityReport.NodeCapacity(id: id, name: load.traits.hostname)
        node.site = load.traits.site
        node.unavailability = load.traits.unavailability
        node.conditions = load.traits.conditions
        node.size = load.capacity.size
        node.others = load.others
        node.used = usage.nodes[id]?.tasks
        node.needed = load.need.learned
        node.reserved = load.reserved.size
        guard taskCount <= Limits.listedTasks else { return node }
        node.tasks = snapshot.activeTasks(onNode: id).map { task in
            CapacityReport.TaskCapacity(
                name: task.placeName(in: snapshot), serviceID: task.serviceID,
                needed: snapshot.learnedUsage(of: task.serviceID), hasData: groups.keepsData(task, snapshot))
        }.sorted { ($1.needed?.memoryBytes ?? 0, $0.name) < ($0.needed?.memoryBytes ?? 0, $1.name) }
        return node
    }

    // MARK: Losses

    /// The most loaded first.
    private func nodeLosses(of loads: [NodeLoad]) -> [Loss] {
        loads.filter { snapshot.isUp($0.traits.id) }.sorted {
            ($1.need.expected.memoryBytes, $0.traits.hostname) < ($0.need.expected.memoryBytes, $1.traits.hostname)
        }.map { ($0.traits.hostname, [$0.traits.id]) }
    }

    private var siteLosses: [Loss] {
        let sites = Dictionary(grouping: loads.map(\.traits).filter { snapshot.isUp($0.id) }) { $0.site ?? "" }
        guard sites.count > 1 else { return [] }
        return sites.sorted { $0.key < $1.key }.map { ("site \($0.isEmpty ? "(first)" : $0)", $1.map(\.id)) }
    }

    private func rehearse(_ losses: [Loss], within budget: Int, _ isCancelled: () -> Bool) -> [CapacityReport.Outcome] {
        losses.prefix(max(1, budget / (taskCount + loads.count + 1))).compactMap { loss in
            guard !isCancelled() else { return nil }
            return DepartureRehearsal(.loss, of: loss.nodeIDs, in: snapshot, at: now).outcome(
                named: loss.name, isCancelled)
        }
    }

    // MARK: Warnings

    /// - Parameter losses: those of single nodes.
    private func warnings(_ losses: [CapacityReport.Outcome]) -> [String] {
        let names = losses.filter { !$0.fits }.map(\.name).sorted()
        let listed =
            names.prefix(Limits.warnings).joined(separator: " or ")
            + (names.count > Limits.warnings ? " or others" : "")
        let loss = "the other nodes could not absorb the loss of \(listed). Run 'clusterctl capacity' for details"
        return (names.isEmpty ? [] : [loss])
            + NodeStrain.all(in: snapshot, usage).prefix(Limits.warnings).compactMap(warning)
    }

    /// Gives the command for the largest task of a strained node, if that task does not move by itself.
    private func warning(for strain: NodeStrain) -> String? {
        let amount = { (task: ClusterTask) in strain.cause.amount(usage.use(of: task)) }
        var tasks = snapshot.activeTasks(onNode: strain.nodeID).filter { $0.slot != nil && $0.mainTask == nil }
        if strain.cause != .condition {
            // A short peak of CPU, or programs that are not tasks, are no reason to move data.
            let load = loads.first { $0.traits.id == strain.nodeID }
            guard let load, strain.cause.amount(load.need.learned) * 2 >= strain.cause.amount(load.capacity.size) else {
                return nil
            }
        } else {
            tasks.removeAll { !stays($0) }
        }
        guard let task = tasks.max(by: { (amount($0), $1.id) < (amount($1), $0.id) }), stays(task),
            let target = RebalancePlan.target(for: task, strain, snapshot, usage).map(snapshot.hostname)
        else { return nil }
        let start = "\(strain.text(snapshot, usage)), and \(task.placeName(in: snapshot)) does not move automatically"
        if let volume = task.boundVolumes?.first {
            let source = snapshot.hostname(of: strain.nodeID)
            return
                "\(start), because its data is there. Run 'clusterctl volume move --node \(source) \(volume) \(target)'"
        }
        guard task.jobIteration != nil else {
            return "\(start), because it writes to a mount. If \(target) has the same storage, "
                + "run 'clusterctl service update --force \(task.serviceName)'"
        }
        let command =
            task.runsBeside == true
            ? "job stop \(task.serviceName) \(task.jobIteration?.index ?? 0)"
            : "service update --force \(task.serviceName)"
        return "\(start), because it is a job. Let it finish, or stop this run with 'clusterctl \(command)'"
    }

    /// Whether the task is a job, or has data that a command can take to another node.
    private func stays(_ task: ClusterTask) -> Bool {
        task.jobIteration != nil || task.boundVolumes != nil
            || groups.keepsData(task, snapshot)
                && snapshot.read(Service.self, task.serviceID, \.spec.leavesDataBehind) == false
    }
}

extension Snapshot {
    /// The tasks that the node has, and is to keep.
    func activeTasks(onNode id: String) -> [ClusterTask] {
        taskSet(onNode: id).filter {
            $0.desiredState <= .running && $0.status.state >= .assigned && !$0.status.state.isTerminal
                && $0.serviceID != ClusterTask.noService
        }
    }
}

extension NodeLoad {
    /// Says that the learned needs of its tasks, and `more`, exceed what the node has; nil if they do not.
    func overload(with more: Need = .none) -> String? {
        let needed = need.learned + more.learned
        let start = "the tasks of \(traits.hostname) would need"
        if needed.memoryBytes > available.memoryBytes {
            return
                "\(start) \(Amount.memory(needed.memoryBytes)) of memory, and it has \(Amount.memory(available.memoryBytes))"
        }
        // Tasks share the CPUs with other programs, so those do not count here.
        guard needed.milliCPUs > capacity.size.milliCPUs else { return nil }
        return
            "\(start) \(Amount.cpus(milli: needed.milliCPUs)) CPUs, and it has \(Amount.cpus(milli: capacity.size.milliCPUs))"
    }
}
