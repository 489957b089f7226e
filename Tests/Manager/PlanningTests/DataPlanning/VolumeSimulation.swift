import Engine
import Model
import Platform
import Store
import Testing

@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Volumes

/// The service `db` with the volume `data`, on nodes that follow the leader's orders late, lose their network and lose their power.
///
/// The planners, the inventory, the leases and the nodes' choice of jobs are the real ones. The data is a list of numbered writes.
struct VolumeSimulation {
    struct Machine {
        var volume: Volume?
        var data: [Int] = []
        var setAside: [[Int]] = []
        var standby: (data: [Int], askedAt: Duration)?
        var hold: String?
        // These end with the power.
        var orders: VolumeOrders?
        var steps: [String: VolumeOperation.Step] = [:]
        var leaseEnd = Duration.zero
        var container: String?
        var isPowered = true
        var isLinked = true
        var lastHeard = Duration.zero
        var hasSession = false

        var isReachable: Bool { isPowered && isLinked }
    }

    static let lineage = "0123456789abcdef"
    var world: World
    var machines: [String: Machine]
    private(set) var failover = Failover(termBegin: .zero)
    /// The writes that the writer's volume must have.
    private(set) var acknowledged: [Int] = []
    /// Writes that a promotion or a restore has left behind.
    private(set) var leftBehind: Set<Int> = []
    private(set) var outcomes: [String: String] = [:]
    private var started: Set<String> = []
    private var nextWrite = 0
    private let nodes = ["node1", "node2", "node3"]

    /// - Parameter options: those of the driver `martlet`; nil for a plain folder.
    init(seed: UInt64, options: [String: String]?) throws {
        world = try World.withDatabase()
        world.random = SeededRandom(seed: seed)
        let machine = Machine(lastHeard: world.elapsed)
        machines = Dictionary(uniqueKeysWithValues: nodes.map { ($0, machine) })
        var volume = Volume(name: "data")
        (volume.lineage, volume.options) = (options.map { _ in Self.lineage }, options ?? [:])
        machines["node2"]?.volume = volume
        machines["node2"]?.leaseEnd = world.elapsed + VolumeSettings.lease
        for node in nodes {
            try world.change(Node.self, node) {
                $0.abilities?.append(.btrfs)
                $0.clusterAddress = "192.0.2.1:2377"
            }
        }
        try step()
    }

    var writer: String? { nodes.first { machines[$0]?.container != nil } }
    private var rules: OperationRules { OperationRules(view: AccessView(whole: world.snapshot), now: world.now) }

    // MARK: Users and faults

    mutating func move(to node: String?) throws {
        let move = try rules.move(try rules.record(named: "data", on: nil, for: .write), OperationRequest(target: node))
        try world.commit { try $0.put(move) }
    }

    mutating func promote() throws {
        let (failover, now) = (failover, world.elapsed)
        let promotion = try rules.promotion(of: try rules.copies(named: "data", on: nil), OperationRequest()) {
            failover.age(of: $0, on: $1, at: now)
        }
        try world.commit { try $0.put(promotion) }
    }

    /// Restores an empty backup. Without leases, only a user can know that a node which does not answer is off, so it stays there.
    mutating func restore(on node: String) throws {
        let record = try rules.record(named: "data", on: nil, for: .write)
        let saved = SavedVolume(snapshotID: "", size: 0, labels: [:], method: .idle)
        let backup = VolumeBackup(id: "snapshot", of: record, saved, in: ClusterBackup(id: "backup", at: world.now))
        let target = VolumeSettings(stored: record.volume.options).failsOver ? node : record.nodeID
        let recovery = try rules.recovery(of: backup, OperationRequest(target: target))
        try world.commit { try $0.put(recovery) }
    }

    mutating func changeLeader() throws {
        try world.changeLeader()
        failover = Failover(termBegin: world.elapsed)
        for node in nodes { machines[node]?.hasSession = false }
    }

    mutating func powerOff(_ node: String) {
        guard var machine = machines[node] else { return }
        (machine.isPowered, machine.orders, machine.steps, machine.leaseEnd, machine.container) = (
            false, nil, [:], .zero, nil
        )
        machines[node] = machine
    }

    mutating func disturb() throws {
        let node = nodes[world.random.below(nodes.count)]
        if world.random.chance(3) {
            (machines[node]!.isPowered, machines[node]!.isLinked) = (true, true)
        } else if world.random.chance(1), world.random.chance(60) {
            if world.random.chance(50) { powerOff(node) } else { machines[node]?.isLinked = false }
        } else if world.random.chance(1) {
            try changeLeader()
        } else if world.random.chance(6) {
            if world.random.chance(70) { try? move(to: node) } else { try? restore(on: node) }
        } else if world.random.chance(5), let id = world.snapshot.get(VolumeCopies.self, Self.lineage)?.primaryID,
            machines[id]?.isPowered == false
        {
            try? promote()
        }
    }

    // MARK: Time

    mutating func run(steps: Int) throws { for _ in 0..<steps { try step() } }

    mutating func step() throws {
        for node in nodes { try talk(node) }
        let (failover, now) = (failover, world.elapsed)
        try world.commit { try failover.plan(&$0, at: now) }
        // Now and then the leader is lost after a part of its round.
        if world.random.chance(15) {
            try world.reconcile(batches: world.random.below(4), size: 1)
        } else {
            try world.reconcile()
        }
        for operation in world.snapshot.operations where operation.phase.isOver && outcomes[operation.id] == nil {
            outcomes[operation.id] = "\(OperationSummary(operation, source: "", target: "").kind) \(operation.phase)"
            guard operation.course.origin != .source, operation.sourceID != operation.targetID,
                operation.phase == .done,
                let data = machines[operation.targetID]?.data
            else {
                continue
            }
            leftBehind.formUnion(Set(acknowledged).subtracting(data))
            acknowledged = data
        }
        try world.stepAgents()
        for node in nodes where machines[node]?.isPowered == true {
            try runContainer(on: node)
            if world.random.chance(70) { work(on: node) }
        }
        #expect(machines.values.count { $0.container != nil } <= 1, "two writers")
    }

    private mutating func talk(_ node: String) throws {
        guard let machine = machines[node] else { return }
        let now = world.elapsed
        world.machines[node]?.isUp = machine.isReachable
        guard machine.isReachable else {
            machines[node]?.hasSession = false
            failover.note(nil, from: node, at: now)
            if now - machine.lastHeard > .seconds(6) {
                try world.change(Node.self, node) { $0.status = NodeStatus(state: .down) }
            }
            return
        }
        var report = VolumeReport(engineID: node, volumes: machine.volume.map { [NodeVolume($0)] } ?? [])
        report.steps = machine.steps
        let copied = world.snapshot.get(VolumeCopies.self, Self.lineage)?.volume
        report.standbys =
            machine.volume == nil && machine.standby != nil ? copied.map { [.init($0, isComplete: true)] } : []
        if !machine.hasSession || world.random.chance(60) {
            failover.note(report, at: now)
            try world.commit {
                _ = try VolumeInventory(report: report, nodeID: node, isFirst: !machine.hasSession).write(to: &$0)
            }
        }
        try world.change(Node.self, node) { $0.status = NodeStatus(state: .ready) }
        var activity = VolumeActivity()
        activity.ages[Self.lineage] = machine.standby.map { (now - $0.askedAt).nanoseconds / 1_000_000 }
        failover.note(activity, from: node, at: now)
        if !failover.grantLeases(to: node, world.snapshot, at: now).isEmpty {
            machines[node]?.leaseEnd = now + VolumeSettings.lease
        }
        (machines[node]!.lastHeard, machines[node]!.hasSession) = (now, true)
        if world.random.chance(70) { machines[node]?.orders = world.snapshot.volumeOrders(for: node) }
    }

    private mutating func runContainer(on node: String) throws {
        guard var machine = machines[node] else { return }
        defer { machines[node] = machine }
        let hasLease = machine.volume?.settings.failsOver != true || machine.leaseEnd > world.elapsed
        if !hasLease { machine.container = nil }
        if machine.isLinked {
            let running = world.snapshot.tasks(onNode: node).filter { $0.status.state == .running }
            if !running.contains(where: { $0.id == machine.container }) { machine.container = nil }
            for task in running where task.id != machine.container {
                #expect(machine.volume != nil || started.contains(task.id), "a task has started without its data")
                if started.insert(task.id).inserted, hasLease, machine.hold == nil, machine.volume != nil {
                    machine.container = task.id
                } else {
                    try world.change(ClusterTask.self, task.id) { $0.status.state = .failed }
                }
            }
        }
        guard machine.container != nil else { return }
        #expect(machine.data == acknowledged, "an acknowledged write is lost")
        nextWrite += 1
        machine.data.append(nextWrite)
        acknowledged.append(nextWrite)
    }

    // MARK: Jobs

    private mutating func work(on node: String) {
        guard let machine = machines[node], let orders = machine.orders else { return }
        for (_, job) in VolumeJob.all(for: orders, having: machine.volume.map { [$0] } ?? []).sorted(by: {
            $0.key < $1.key
        }) {
            switch job {
            case .step(let operation, _):
                if machine.steps[operation.id]?.phase != operation.phase, perform(operation, on: node) {
                    machines[node]?.steps[operation.id] = .init(operation.phase)
                }
            case .follow(_, let source): _ = fetch(on: node, from: source.endpoint.nodeID, for: nil)
            case .drop: machines[node]?.standby = nil
            case .yield: _ = setAside(on: node, keepsCopy: false)
            }
        }
    }

    private mutating func fetch(on node: String, from sourceID: String, for operation: VolumeOperation?) -> Bool {
        let isFinal = operation?.phase == .finishing
        guard machines[node]?.isLinked == true, let source = machines[sourceID], source.isReachable,
            let volume = source.volume,
            source.orders?.bandwidth(
                for: TransferRequest(
                    name: "data", lineage: volume.lineage, operationID: operation?.id, isFinal: isFinal), of: node)
                != nil
        else { return false }
        if isFinal { machines[sourceID]?.hold = operation?.id }
        guard !isFinal || source.container == nil else { return false }
        machines[node]?.standby = (source.data, world.elapsed)
        return true
    }

    private mutating func perform(_ operation: VolumeOperation, on node: String) -> Bool {
        let own = machines[node]?.volume
        guard operation.phase.isOver else {
            if own?.arrivedBy == operation.id { return true }
            if operation.course.origin == .backup {
                guard operation.phase == .finishing else { return true }
                if own != nil { return operation.sourceID == node && replaceData(on: node) }
                machines[node]?.standby = ([], world.elapsed)
            }
            guard own == nil,
                operation.course.origin != .source || fetch(on: node, from: operation.sourceID, for: operation)
            else {
                return false
            }
            guard operation.phase == .finishing else { return true }
            guard let copy = machines[node]?.standby else { return false }
            var volume = Volume(operation.volumes[0], labels: [:], at: world.now)
            volume.arrivedBy = operation.id
            (machines[node]!.volume, machines[node]!.data, machines[node]!.leaseEnd) = (
                volume, copy.data, world.elapsed + VolumeSettings.lease
            )
            return true
        }
        let isLoser = operation.phase == .done ? node != operation.targetID : own?.arrivedBy == operation.id
        if isLoser, own != nil,
            !setAside(on: node, keepsCopy: operation.course.origin == .source || operation.phase == .failed)
        {
            return false
        }
        if machines[node]?.hold == operation.id { machines[node]?.hold = nil }
        if operation.volumes[0].lineage == nil { machines[node]?.standby = nil }
        return true
    }

    private mutating func replaceData(on node: String) -> Bool {
        guard let machine = machines[node], machine.container == nil else { return false }
        machines[node]?.setAside.append(machine.data)
        leftBehind.formUnion(acknowledged)
        (machines[node]!.data, acknowledged) = ([], [])
        return true
    }

    private mutating func setAside(on node: String, keepsCopy: Bool) -> Bool {
        guard var machine = machines[node], machine.container == nil else { return false }
        machine.setAside.append(machine.data)
        if !keepsCopy { machine.standby = nil }
        (machine.volume, machine.data, machine.hold) = (nil, [], nil)
        machines[node] = machine
        return true
    }
}
