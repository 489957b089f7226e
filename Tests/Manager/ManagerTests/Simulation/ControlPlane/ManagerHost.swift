import Model
import Platform
import Raft
import RaftSimulation
import Store

@testable import ControlAPI
@testable import Daemon
@testable import Dispatcher
@testable import Manager
@testable import ManagerTestSupport
@testable import Planning

/// One manager: what outlives its process, and its process while there is one. The state is in memory alone, so that a start reads
/// snapshot and log. @unchecked: of the simulation's thread alone.
final class ManagerHost: @unchecked Sendable {
    /// A process.
    final class Life: @unchecked Sendable {
        let store: Store
        let driver: RaftDriver
        var manager: Manager!
        var waiting: [UInt64: (Result<[UInt8], RaftError>) -> Void] = [:]
        /// The term that it plans in.
        var leading: Term?

        init(store: Store, driver: RaftDriver) {
            self.store = store
            self.driver = driver
        }
    }

    private unowned let simulation: ControlPlaneSimulation
    let id: String
    let place: NodeID
    let disk: SimulatedDisk
    let clock: MachineClock
    private(set) var life: Life?
    /// Somebody has asked it for something.
    private var isAsked = false
    /// A disk that hangs holds up everything that the member does.
    private var busyUntil: UInt64 = 0
    private var inbox: [Message] = []
    private var work: [(time: UInt64, work: any SnapshotWork)] = []
    private var lastToken: UInt64 = 0

    init(_ simulation: ControlPlaneSimulation, number: UInt64) {
        self.simulation = simulation
        id = "manager\(number)"
        place = NodeID(number)
        disk = SimulatedDisk(seed: simulation.random.next())
        clock = MachineClock(simulation.time)
    }

    var endpoint: ManagerEndpoint { ManagerEndpoint(nodeID: id, address: "192.0.2.\(100 + place.value):2377") }

    // MARK: Its process

    func start() throws {
        guard life == nil else { return }
        let store = Store(clock: clock)
        let driver = try RaftDriver(
            id: place, settings: simulation.settings, disk: disk, stateMachine: WatchedState(store, simulation),
            transport: simulation, seed: simulation.random.next(),
            now: MonotonicInstant(nanoseconds: simulation.time.now))
        driver.writesSnapshotsElsewhere = true
        let life = Life(store: store, driver: driver)
        life.manager = Manager(
            store: store, proposer: HostProposer(host: self, life: life), members: HostMembers(host: self, life: life),
            clock: clock, identifiers: simulation.identifiers)
        self.life = life
        isAsked = true
    }

    func stop(byPowerLoss: Bool) {
        guard let life else { return }
        simulation.loseWires(silently: byPowerLoss) { $0.managerID == self.id }
        self.life = nil
        life.driver.stop()
        life.manager.stopLeading()
        (inbox, work, busyUntil) = ([], [], 0)
        for (_, answer) in life.waiting.sorted(by: { $0.key < $1.key }) { answer(.failure(RaftError(.stopped, ""))) }
        life.waiting = [:]
        if byPowerLoss { disk.restorePower() } else { disk.processEnded() }
    }

    // MARK: Its member of the group

    /// When it wants a turn.
    var nextTime: UInt64 {
        guard let life else { return .max }
        var time = isAsked || !inbox.isEmpty ? 0 : life.driver.nextDeadline.nanoseconds
        for work in work { time = min(time, work.time) }
        return max(time, busyUntil)
    }

    /// Whether its disk hangs for long enough that the others elect a leader.
    var isStalled: Bool { simulation.managers.count > 2 && busyUntil > simulation.time.now + 1_000_000_000 }

    func receive(_ message: Message) { if life != nil { inbox.append(message) } }

    func turn() throws {
        guard let life else { return }
        isAsked = false
        let driver = life.driver
        driver.advance(to: MonotonicInstant(nanoseconds: simulation.time.now))
        for message in inbox { driver.receive(message) }
        inbox = []
        if let place = work.firstIndex(where: { $0.time <= simulation.time.now }) {
            let work = work.remove(at: place).work
            if work.isReady {
                try driver.finished(work, work.carryOut())
            } else {
                self.work.append((simulation.time.now + 10_000_000, work))
            }
        }
        try driver.run()
        for work in driver.takeSnapshotWork() {
            self.work.append((simulation.time.now + simulation.random.below(100_000_000), work))
        }
        let outcomes = driver.takeOutcomes()
        let roles = driver.takeRoleChanges()
        let stall = disk.takeStall()
        busyUntil = simulation.time.now + stall
        guard stall == 0 else {
            return simulation.time.at(busyUntil) { [self] in if self.life === life { follow(outcomes, roles, life) } }
        }
        follow(outcomes, roles, life)
    }

    private func follow(_ outcomes: [RaftDriver.Outcome], _ roles: [Raft.RoleChange], _ life: Life) {
        for outcome in outcomes {
            life.waiting.removeValue(forKey: outcome.token)?(outcome.result.map(\.bytes))
        }
        for role in roles { follow(role, life) }
    }

    /// As `ManagerRole` does: nothing is planned before the state shows all that earlier leaders committed.
    private func follow(_ change: Raft.RoleChange, _ life: Life) {
        if let leading = life.leading, change.role != .leader || change.term != leading {
            life.leading = nil
            life.manager.stopLeading()
        }
        if change.role == .leader, life.leading == nil { lead(change.term, life) }
    }

    private func lead(_ term: Term, _ life: Life) {
        let isCurrent = { life.driver.core.role == .leader && life.driver.core.term == term }
        guard self.life === life, isCurrent() else { return }
        ask(
            life, { $0.read(token: $1) },
            then: { [self] result in
                guard self.life === life, isCurrent() else { return }
                guard case .success = result else {
                    return simulation.time.after(.milliseconds(100)) { [self] in lead(term, life) }
                }
                life.leading = term
                simulation.note("\(id) leads in term \(term)")
                let calls = LeaderCalls(simulation: simulation, managerID: id)
                life.manager.startLeading(nodeClient: nil, backingUpTo: calls, drillingOn: calls)
            })
    }

    /// - Parameter question: is given a token for its answer.
    func ask(
        _ life: Life, _ question: (RaftDriver, UInt64) -> Void,
        then answer: @escaping (Result<[UInt8], RaftError>) -> Void
    ) {
        guard self.life === life else { return answer(.failure(RaftError(.stopped, ""))) }
        lastToken += 1
        life.waiting[lastToken] = answer
        life.driver.advance(to: MonotonicInstant(nanoseconds: simulation.time.now))
        question(life.driver, lastToken)
        isAsked = true
    }

    /// The leader first, as far as this member knows.
    fileprivate func endpoints(_ life: Life) -> [ManagerEndpoint] {
        let leader = life.driver.core.leader
        return (simulation.managers.filter { $0.place == leader } + simulation.managers.filter { $0.place != leader })
            .map(\.endpoint)
    }
}

/// Commands go the way of Raft, as in `RaftProposer`.
private struct HostProposer: Proposer {
    let host: ManagerHost
    let life: ManagerHost.Life

    func propose(_ command: [UInt8]) async throws -> [UInt8] {
        do {
            return try await withUnsafeThrowingContinuation { continuation in
                host.ask(
                    life, { $0.propose(command, token: $1) }, then: { continuation.resume(with: $0.mapError { $0 }) })
            }
        } catch let error as RaftError { throw RaftProposer.answer(error) }
    }
}

/// The managers are no nodes of their own here, and stay who they are.
private struct HostMembers: MemberGroup {
    struct Fixed: Error {}

    let host: ManagerHost
    let life: ManagerHost.Life

    func managerStatuses() async -> [String: ManagerStatus] { [:] }
    func managers() async -> [ManagerEndpoint] { host.endpoints(life) }
    var knowsLeader: Bool { life.driver.core.leader != nil }
    var isLeading: Bool { life.driver.core.leader == host.place }
    var isStalled: Bool { host.isStalled }
    /// A quorum confirms it, so that a deposed leader sends no orders for volumes.
    func confirmLeadership() async throws {
        _ = try await withUnsafeThrowingContinuation { (continuation: UnsafeContinuation<[UInt8], any Error>) in
            host.ask(life, { $0.read(token: $1) }, then: { continuation.resume(with: $0.mapError { $0 }) })
        }
        if !isLeading { throw Fixed() }
    }
    func members() async -> [GroupMember] { [] }
    var consensus: ConsensusSettings {
        ConsensusSettings(
            snapshotInterval: 100, keepOldSnapshots: 0, logEntriesForSlowFollowers: 8, electionTick: 5,
            heartbeatTick: 1)
    }
    func addMember(nodeID: String, incarnation: UInt32, address: String) async throws { throw Fixed() }
    func removeMember(place: UInt64) async throws { throw Fixed() }
    func transferLeadership(to nodeID: String?) async throws { throw Fixed() }
}

/// A manager's state, as Raft drives it in `clusterd`; the first who applies an entry shows it to the simulation.
private final class WatchedState: StateMachine {
    private let store: Store
    private let state: ReplicatedStore
    private unowned let simulation: ControlPlaneSimulation

    init(_ store: Store, _ simulation: ControlPlaneSimulation) {
        self.store = store
        state = ReplicatedStore(store)
        self.simulation = simulation
    }

    var appliedIndex: LogIndex { state.appliedIndex }
    var digest: UInt64? { state.digest }

    func apply(_ entries: [Entry]) throws -> [[UInt8]] {
        let results = try state.apply(entries)
        try simulation.applied(entries)
        return results
    }

    func snapshot() throws -> StateSnapshot { try state.snapshot() }
    func read(from source: any ByteSource, index: LogIndex) throws -> () -> Void {
        try state.read(from: source, index: index)
    }
}
