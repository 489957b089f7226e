import DockerAPI
import Model
import Platform
import Store
import Testing

@testable import Backups
@testable import Dispatcher
@testable import Monitoring
@testable import Planning

/// Three nodes with stacks and backups. The nodes restore, check and remove as they are told, or fail at it.
struct DrilledCluster {
    var world: World
    /// The volumes on the disk of each node.
    var disks: [String: [NodeVolume]] = [:]
    /// The ID of the `VolumeBackup` that each restored volume has got, by the ID of its record.
    var contents: [String: String] = [:]
    /// Percent of restores and calls that fail.
    var failures = 0
    var nodesWithFullDisks: Set<String> = []
    /// The answer of each check.
    var checkFailure: String?
    /// Why the state and the images of a backup cannot be read.
    var stateFailure: String?
    var hasDamagedVolumes = false
    /// The drills in which a check has succeeded.
    var checkedDrills: Set<String> = []
    private var count = 0

    init(seed: UInt64 = 1, hasWeeklyDrills: Bool? = nil) throws {
        world = try World(seed: seed, nodes: 3)
        var configuration = try BackupConfiguration.example(at: world.now)
        configuration.settings.hasWeeklyDrills = hasWeeklyDrills
        try world.commit { try $0.put(configuration) }
    }

    var snapshot: Snapshot { world.snapshot }

    static func volume(_ name: String, at target: String = "/data") -> Mount {
        Mount(type: .volume, source: name, target: target)
    }

    /// Adds a service such as `shop_db` to the stack that its name begins with, and lets it start.
    mutating func deploy(
        _ name: String, _ mounts: [Mount], labels: [String: String] = [:], memory: Int64? = nil,
        change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        let all = labels.merging([StackLabel.name: String(name.cut(byte: "_").before)]) { $1 }
        try world.add(name, labels: all, memory: memory) { spec in
            spec.taskTemplate.containerSpec?.mounts = mounts
            if spec.group == nil { spec.taskTemplate.networks = [.init(target: "app", aliases: ["short"])] }
            change(&spec)
        }
        try world.settle()
        try stepNodes()
    }

    /// Makes a backup of the selected volumes, and of further places as their nodes would describe them.
    mutating func backUp(without left: String? = nil, adding places: [(NodeVolume, slot: String)] = []) throws {
        world.elapsed += .seconds(1)
        count += 1
        var backup = ClusterBackup(id: "backup\(count)", at: world.now)
        let selection = BackupSelection(snapshot)
        var records = selection.volumes.filter { record in
            selection.includes(record) && record.volume.name != left
                && !places.contains { $0.0.name == record.volume.name }
        }
        for (volume, slot) in places {
            let node = try #require(snapshot.get(Node.self, "node1"))
            records.append(ClusterVolume(volume, on: node, state: .present, at: world.now))
            records[records.count - 1].slots = [slot]
        }
        let rows = records.map { record in
            let saved = SavedVolume(snapshotID: "", size: 100, labels: record.volume.labels ?? [:], method: .idle)
            return VolumeBackup(id: "\(backup.id) \(record.id)", of: record, saved, in: backup)
        }
        backup.phase = .done
        backup.volumeBackups = rows.map(\.id)
        try world.commit { transaction in
            for row in rows { try transaction.put(row) }
            try transaction.put(backup)
        }
    }

    private mutating func newID() -> String {
        count += 1
        return Digest.hex(Digest.sha256("\(count)").prefix(DrillName.idBytes))
    }

    /// - Returns: the IDs of the drills.
    @discardableResult
    mutating func begin(_ stack: String? = "shop", as name: String? = nil) throws -> [String] {
        var transaction = Transaction(snapshot, at: world.now)
        let request = DrillRequest(stack: stack, name: name)
        let drills =
            try name == nil
            ? DrillRules.begin(request, in: &transaction) { newID() }
            : [DrillRules.beginCopy(request, id: newID(), in: &transaction, features: idleFeatures)]
        try world.apply(transaction)
        return drills.map(\.id)
    }

    /// One round of all planners, nodes and calls.
    ///
    /// - Parameter writes: how many writes of the drills' planner are committed before its leader is lost; nil for all.
    mutating func step(writes: Int? = nil) throws {
        var transaction = Transaction(snapshot, at: world.now)
        let calls = try DrillPlanner.plan(&transaction, newID: newID(), features: idleFeatures)
        try world.apply(transaction, batches: writes, size: 1)
        if writes == nil {
            for call in calls where !world.random.chance(failures) { try make(call) }
        } else {
            try world.changeLeader()
        }
        try world.reconcile()
        try world.stepAgents()
        try stepNodes()
    }

    /// Steps until the drill is in a phase, and returns it.
    @discardableResult
    mutating func run(_ id: String, until phase: DrillSummary.Phase = .ended) throws -> DrillSummary {
        for _ in 0..<600 where summary(id)?.phase != phase && summary(id)?.phase != .ended { try step() }
        let drill = try #require(summary(id))
        try #require(drill.phase == phase, "\(drill)")
        return drill
    }

    /// Begins a drill of `shop`, and steps until it is in a phase.
    @discardableResult
    mutating func drill(as name: String? = nil, until phase: DrillSummary.Phase = .ended) throws -> DrillSummary {
        let id = try begin(as: name)[0]
        return try run(id, until: phase)
    }

    func summary(_ id: String) -> DrillSummary? { snapshot.get(Drill.self, id).map(DrillSummary.init) }

    /// The copy of a service.
    func copy(of name: String) -> Service? {
        snapshot.all(Service.self) { $0.spec.labels?[Label.copyOf.name] == name }.first
    }

    /// The names of all objects of drills, in the state and on the disks.
    var leftovers: [String] {
        (snapshot.drillObjects + disks.values.joined().map(\.name).filter { $0.hasPrefix(DrillName.prefix) }).sorted()
    }

    var alerts: [Alert] {
        var survey = ClusterSurvey()
        return survey.findings(in: snapshot, .init(), at: world.now).map(\.alert).filter {
            $0.kind != Alert.Kind.backupFailed.rawValue
        }
    }

    mutating func power(_ nodeID: String, isOn: Bool) throws {
        world.machines[nodeID]?.isUp = isOn
        try world.change(Node.self, nodeID) {
            $0.status = NodeStatus(state: isOn ? .ready : .down, address: "192.0.2.1")
        }
    }

    private mutating func make(_ call: DrillCall) throws {
        switch call {
        case .check(_, _, let drillID, let serviceID):
            let failure = checkFailure
            if failure == nil { checkedDrills.insert(drillID) }
            try world.commit { try DrillPlanner.note(failure, ofService: serviceID, drillID: drillID, in: &$0) }
        case .readState(_, let drillID):
            let failure = stateFailure
            try world.commit { try DrillPlanner.noteState(failure, drillID: drillID, in: &$0) }
        case .restoreKeys(let drillID): try world.commit { try DrillPlanner.noteKeys(nil, drillID: drillID, in: &$0) }
        case .removeKeys(let stack): Issue.record("this store has no keys, also none of \(stack)")
        case .removeVolume(let name, let nodeID):
            guard world.machines[nodeID]?.isUp == true else { return }
            disks[nodeID]?.removeAll { $0.name == name }
            contents[ClusterVolume.id(name, on: nodeID)] = nil
        }
    }

    private mutating func stepNodes() throws {
        for node in snapshot.all(Node.self) where node.status.state == .ready {
            var disk = disks[node.id] ?? []
            for task in snapshot.tasks(onNode: node.id) where (.ready ... .running).contains(task.status.state) {
                let names = task.localVolumeNames(nodeID: node.id, node.description).filter { !NodeVolume.isFolder($0) }
                for name in names where !disk.contains(where: { $0.name == name }) {
                    disk.append(NodeVolume(name: name, labels: task.labels(ofNewVolume: nil)))
                }
            }
            var steps: [String: VolumeOperation.Step] = [:]
            for operation in snapshot.volumeOrders(for: node.id).operations
            where operation.steps[node.id]?.phase != operation.phase && world.random.chance(60) {
                steps[operation.id] = perform(operation, on: &disk)
            }
            disks[node.id] = disk
            var report = VolumeReport(engineID: node.id, volumes: disk)
            report.steps = steps
            try world.commit { _ = try VolumeInventory(report: report, nodeID: node.id, isFirst: false).write(to: &$0) }
        }
    }

    private mutating func perform(_ operation: VolumeOperation, on disk: inout [NodeVolume]) -> VolumeOperation.Step? {
        guard case .recovery(let backups) = operation.kind else { return nil }
        switch operation.phase {
        case .waiting, .stopping: return nil
        case .copying:
            if hasDamagedVolumes {
                var step = VolumeOperation.Step(.copying, error: "a pack is missing")
                step.damagedVolume = operation.volumes.first?.name
                return step
            }
            let fails = nodesWithFullDisks.contains(operation.targetID) || world.random.chance(failures)
            return .init(.copying, error: fails ? "the disk is full" : nil)
        case .finishing:
            disk += operation.volumes
            for (name, id) in backups { contents[ClusterVolume.id(name, on: operation.targetID)] = id }
            return .init(.finishing, error: world.random.chance(failures) ? "cannot sync" : nil)
        case .failed:
            for index in disk.indices where backups[disk[index].name] != nil {
                disk[index].name += ".old-1"
                disk[index].setAside = .moved
            }
            return .init(.failed)
        case .done: return .init(.done)
        }
    }
}

extension Snapshot {
    /// The names of the objects that drills have made.
    var drillObjects: [String] {
        var names: [String] = all(Service.self).compactMap(\.name)
        names += all(Network.self).map(\.networkName)
        names += all(Secret.self).map(\.spec.name)
        names += all(ClusterTask.self).map(\.serviceName)
        names += all(ClusterVolume.self).map { $0.volume.owner ?? $0.volume.name }
        return names.filter { $0.hasPrefix(DrillName.prefix) }
    }
}
