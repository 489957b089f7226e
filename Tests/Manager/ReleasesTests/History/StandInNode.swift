import Model
import Platform
import Store
import TestSupport

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

/// The real planners, and an agent whose tasks succeed, fail or hang as their `Program` says.
///
/// It is also the leader's clock. Whenever a release pauses, time passes and the tasks move on. So no test waits for real time.
actor StandInNode: TimeSource {
    /// An entry of the ledger, which each task of a service `migrate` writes as it starts.
    struct Migration: Equatable {
        let stack: String
        let program: Program
    }

    /// The time that passes in a pause. It doubles while nothing happens.
    private static let ticks: ClosedRange<Duration> = .seconds(2)...(.seconds(60))
    /// The most rounds of the planners and the agent at one time.
    private static let rounds = 20

    private(set) var ledger: [Migration] = []
    private let cluster: TestCluster
    private let identifiers = SeededIdentifiers(seed: 1)
    private var reconciler = Reconciler()
    private var tick = ticks.lowerBound
    private var volumes: [NodeVolume] = []
    /// The state that the planners have seen last, and the time for which they have asked to run again.
    private var planned: (revision: UInt64, deadline: Timestamp?)?

    init(in cluster: TestCluster) { self.cluster = cluster }

    nonisolated var nanoseconds: Int64 { cluster.time.nanoseconds }

    /// Each reading is later than the one before, so that objects can be ordered by their age.
    nonisolated var wall: Timestamp {
        cluster.time.advance(by: .microseconds(1))
        return cluster.time.wall
    }

    func sleep(for duration: Duration) async throws { try await cluster.time.sleep(for: duration) }

    func pause(for duration: Duration) async throws {
        try Task.checkCancellation()
        if planned?.revision != cluster.store.revision { tick = Self.ticks.lowerBound }
        let untilDeadline = planned?.deadline.map { max($0 - wall, Self.ticks.lowerBound) } ?? tick
        cluster.time.advance(by: max(duration, min(tick, untilDeadline)))
        tick = min(tick * 2, Self.ticks.upperBound)
        let begin = wall
        for _ in 1...Self.rounds {
            let revision = cluster.store.revision
            try await plan()
            try await stepTasks(since: begin)
            if cluster.store.revision == revision { return }
            tick = Self.ticks.lowerBound
        }
    }

    /// Lets enough time pass for an update to end, and for a task that has ended to be restarted.
    func settle() async throws {
        for seconds in [0, 0, 10] { try await pause(for: .seconds(seconds)) }
    }

    private func plan() async throws {
        let (revision, now) = (cluster.store.revision, wall)
        if let planned, planned.revision == revision, planned.deadline.map({ $0 > now }) ?? true { return }
        let draft = reconciler.plan(cluster.snapshot, .all, now: now, monotonic: monotonic, identifiers: identifiers)
        planned = (revision, draft.deadlines.values.min())
        try await cluster.store.commit(draft.transaction, through: cluster.proposer)
    }

    private func stepTasks(since begin: Timestamp) async throws {
        var transaction = Transaction(cluster.snapshot, at: wall)
        for var task in cluster.snapshot.all(ClusterTask.self)
        where task.status.state >= .assigned && !task.status.state.isTerminal {
            let name = cluster.snapshot.get(Service.self, task.serviceID)?.name ?? ""
            let (program, isMigration) = (Program(image: task.spec.containerSpec?.image), name.hasSuffix("_migrate"))
            // A container lives until the next pause at least.
            let fate = task.status.timestamp < begin ? program.fate : nil
            guard let state = Self.nextState(of: task, fate, isMigration || program.fate == .works, isMigration) else {
                continue
            }
            if isMigration, task.status.state < .starting, state == .running {
                ledger.append(Migration(stack: String(name.prefix { $0 != "_" }), program: program))
            }
            if state == .ready { try createVolumes(of: task, in: &transaction) }
            var status = TaskStatus(timestamp: transaction.now, state: state)
            if state >= .starting {
                let exitCode = [TaskState.complete: 0, .failed: 1][state]
                status.containerStatus = .init(containerID: task.id, exitCode: exitCode)
            }
            if state == .failed { status.note(TaskNote("task: non-zero exit (1)", .exited)) }
            task.status = TaskNote.kept(from: task.status, in: status)
            try transaction.put(task)
        }
        try await cluster.store.commit(transaction, through: cluster.proposer)
    }

    private func createVolumes(of task: ClusterTask, in transaction: inout Transaction) throws {
        for mount in task.spec.containerSpec?.mounts ?? [] {
            guard let name = mount.source, let nodeID = task.nodeID, !volumes.contains(where: { $0.name == name })
            else { continue }
            var volume = NodeVolume(name: name)
            volume.labels = mount.volumeOptions?.labels
            volumes.append(volume)
            let report = VolumeReport(engineID: nodeID, volumes: volumes)
            _ = try VolumeInventory(report: report, nodeID: nodeID, isFirst: false).write(to: &transaction)
        }
    }

    /// - Parameter fate: nil for a task whose state has just changed.
    private static func nextState(of task: ClusterTask, _ fate: Program.Fate?, _ isHealthy: Bool, _ isMigration: Bool)
        -> TaskState?
    {
        if task.desiredState > .running { return .shutdown }
        if task.status.state < .ready { return .ready }
        if task.status.state == .ready { return task.desiredState < .running ? nil : isHealthy ? .running : .starting }
        return fate == .crashes ? .failed : fate == .works && isMigration ? .complete : nil
    }
}
