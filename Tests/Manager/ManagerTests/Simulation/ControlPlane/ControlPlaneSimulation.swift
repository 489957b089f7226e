import Model
import Platform
import Raft
import RaftSimulation
import Store
import TestSupport

@testable import ManagerTestSupport
@testable import Planning

/// The control plane under one seed. Managers run consensus, store, planners and dispatcher as `clusterd` does; agents run session and
/// worker; machines, clocks, links and disks are simulated, and containers only pretend. `StateSimulation` has more faults below the store.
///
/// @unchecked: of one thread alone.
final class ControlPlaneSimulation: Transport, @unchecked Sendable {
    struct Failure: Error, CustomStringConvertible {
        let seed: UInt64
        let description: String
    }

    /// At one moment: beyond, somebody is busy for ever.
    private static let mostSteps = 200_000

    let seed: UInt64
    let isTold: Bool
    let time = VirtualTime()
    let settings: RaftSettings
    let identifiers: SeededIdentifiers
    var random: SeededGenerator
    var network = SimulatedNetwork()
    private(set) var managers: [ManagerHost] = []
    private(set) var nodes: [AgentHost] = []
    /// What users run besides ordinary services, and its services as they are created.
    let kinds: [WorkloadKind]
    let workload: [ServiceSpec]
    var containers: ContainerWatch!
    var volumes: VolumeWatch!
    var backups: BackupWatch!
    var jobs: JobWatch!
    var groups: GroupWatch!
    var leaders: LeaderWatch!
    /// How often each has happened.
    private(set) var milestones: [Milestone: Int] = [:]
    /// What the group has committed, applied once.
    let state = Store()
    /// When that last changed.
    private(set) var lastChange: UInt64 = 0
    /// Of all commands and their times.
    private(set) var fingerprint: UInt64 = 0
    /// Services that ever were to start new tasks first.
    var startFirst: Set<String> = []
    /// Machines that do not reach each other, and for how many reasons.
    var cuts: [Set<String>: Int] = [:]
    private var watch: InvariantWatch!
    private var wires: [DispatchWire] = []
    private var problem: String?

    init(seed: UInt64, nodes count: Int = 4, folder: String, isTold: Bool = false) throws {
        self.seed = seed
        self.isTold = isTold
        var random = SeededGenerator(seed: seed)
        kinds = WorkloadKind.kinds(of: seed)
        workload = kinds.flatMap { $0.services(&random) }
        self.random = random
        identifiers = SeededIdentifiers(seed: seed)
        var settings = RaftSettings()
        settings.segmentBytes = 1 << 16
        settings.snapshotAfterEntries = 200
        settings.trailingEntries = 20
        settings.checkpointInterval = nil
        self.settings = settings
        containers = ContainerWatch(self)
        volumes = VolumeWatch(self)
        backups = BackupWatch(self)
        jobs = JobWatch(self)
        groups = GroupWatch(self)
        leaders = LeaderWatch(self)
        watch = InvariantWatch(delay: .seconds(10)) { [unowned self] in fail($0) }
        for number in 1...3 as ClosedRange<UInt64> { managers.append(ManagerHost(self, number: number)) }
        let configuration = Configuration(
            voters: managers.map { Raft.Member(id: $0.place, address: $0.endpoint.address) })
        for manager in managers {
            try RaftDriver.bootstrap(
                id: manager.place, configuration: configuration, settings: settings, disk: manager.disk,
                seed: self.random.next())
        }
        for number in 1...count { nodes.append(AgentHost(self, number: number, folder: folder)) }
    }

    // MARK: What happens

    func fail(_ text: String) {
        if problem == nil { note("WRONG: \(text)") }
        problem = problem ?? "\(text) (after \(elapsed))"
    }

    func reach(_ milestone: Milestone) { milestones[milestone, default: 0] += 1 }

    func note(_ text: @autoclosure () -> String) { if isTold { print("\(elapsed) \(text())") } }

    var elapsed: Duration { .milliseconds(Int64((time.now - 1_000_000_000_000) / 1_000_000)) }

    /// Entries that a manager applies.
    func applied(_ entries: [Entry]) throws {
        for entry in entries where entry.index > state.applied.index {
            let before = state.snapshot
            let command = entry.kind == .command ? entry.data : []
            _ = try state.apply(index: entry.index, term: entry.term, command: command)
            fingerprint = (fingerprint &+ time.now &+ UInt64(CRC32C.checksum(command))) &* 0x9fb2_1c65_1e98_df25
            guard state.revision != before.revision else { continue }
            lastChange = time.now
            let after = state.snapshot
            tell(before, after)
            for service in after.all(Service.self)
            where service.spec.updateConfig?.order == "start-first" || service.spec.isBlueGreen {
                startFirst.insert(service.id)
            }
            if time.leap != .zero || managers.contains(where: { $0.clock.error != .zero }) { watch.checksRest = false }
            look(at: before, after)
            watch.check(before, after, at: elapsed)
            containers.check(before, after)
            volumes.check(before, after)
            backups.check(before, after)
            jobs.check(before, after)
            groups.check(before, after)
            leaders.check(before, after)
            StagedUpdateWatch(simulation: self).check(before, after)
            CapacityWatch(simulation: self).check(before, after)
        }
    }

    private func look(at before: Snapshot, _ after: Snapshot) {
        containers.look(at: after)
        for node in after.all(Node.self) where node.status.state == .down {
            guard before.get(Node.self, node.id)?.status.state != .down,
                let host = nodes.first(where: { $0.id == node.id })
            else { continue }
            note("\(node.id) is taken for lost")
            if host.isWell(for: .seconds(20)) { fail("\(node.id) is taken for lost, and is well") }
        }
    }

    // MARK: Links

    func send(_ message: Message, to peer: NodeID, address: String?) {
        guard let sender = managers.first(where: { $0.place == message.from }) else { return }
        network.send(message, at: time.now + sender.disk.stalled, &random)
    }

    /// Of the next message between two machines; nil while they do not reach each other.
    func delay(between one: String, _ other: String) -> Duration? {
        cuts[[one, other]] != nil ? nil : .microseconds(Int64(200 + random.below(4_000)))
    }

    func wire(between node: String, _ manager: String) -> DispatchWire {
        let wire = DispatchWire(nodeID: node, managerID: manager, time) { [unowned self] in
            delay(between: node, manager)
        }
        wires.append(wire)
        return wire
    }

    /// The process at one end of these is gone.
    func loseWires(silently: Bool, _ isConcerned: (DispatchWire) -> Bool) {
        for wire in wires where isConcerned(wire) {
            wire.loseManager(silently: silently)
            wire.loseAgent(silently: silently)
        }
        wires.removeAll(where: isConcerned)
    }

    /// A factor for pauses.
    var jitter: Double { 1 + Double(random.below(100)) / 1_000 }

    // MARK: Time

    func run(for duration: Duration) throws {
        let end = time.now + UInt64(duration.nanoseconds)
        while true {
            try settle()
            guard let next = nextTime, next <= end else { break }
            time.pass(until: next)
            try step()
        }
        time.pass(until: end)
    }

    /// Does all that takes no time.
    private func settle() throws {
        var steps = 0
        while problem == nil {
            steps += 1
            if steps > Self.mostSteps { fail("no time passes") }
            if TakenJobs.runOne(random.next()) { continue }
            guard let node = nodes.first(where: { ($0.life?.nextTime ?? .max) <= time.now }) else { break }
            node.life?.turn()
        }
        if let problem { throw Failure(seed: seed, description: problem) }
    }

    private var nextTime: UInt64? {
        var next = min(time.next ?? .max, network.nextTime ?? .max)
        for manager in managers { next = min(next, manager.nextTime) }
        for node in nodes { next = min(next, node.life?.nextTime ?? .max) }
        return next == .max ? nil : next
    }

    private func step() throws {
        if let next = network.nextTime, next <= time.now, let delivery = network.take() {
            managers.first { $0.place == delivery.to }?.receive(try Message(decoding: delivery.message))
        } else if let manager = managers.first(where: { $0.nextTime <= time.now }) {
            try manager.turn()
        } else {
            _ = time.fire()
        }
    }
}
