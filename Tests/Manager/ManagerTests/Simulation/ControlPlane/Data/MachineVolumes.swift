import Agent
import Engine
import Model
import Platform
import Raft

@testable import Engine
@testable import ManagerTestSupport
@testable import Volumes

/// Stands in for `NodeVolumeWork` in one process of an agent: reports its disk, and does the steps of moves and restores on it.
///
/// The choice of jobs, and the rules for holds and for sending, are those of the product. @unchecked: of the simulation's thread alone.
final class MachineVolumes: NodeVolumes, VolumeWork, @unchecked Sendable {
    /// A step gives up when it has failed for so long.
    private static let patience: Duration = .seconds(45)

    private unowned let simulation: ControlPlaneSimulation
    let disk: MachineDisk
    private var orders: VolumeOrders
    private var steps: [String: VolumeOperation.Step] = [:]
    /// When each step was first tried, by its operation and phase.
    private var firstAttempts: [String: Duration] = [:]
    private var listener: Signal?
    private var isScheduled = false
    /// Set when the process ends.
    var hasEnded = false

    init(_ simulation: ControlPlaneSimulation, disk: MachineDisk) {
        self.simulation = simulation
        self.disk = disk
        orders = VolumeOrders(nodeID: disk.nodeID)
        disk.onChange = { [weak self] in self?.listener?.wake() }
    }

    // MARK: The session

    var work: (any VolumeWork)? { self }
    var abilities: [HostAbility] { [.rsync, .restic] }
    var needsLeases: Bool { false }
    func take(leases lineages: [String], from start: Duration) {}
    func reportActivity(to listener: Signal) {}

    func isOnlyHere(dataOf container: ContainerSpecification) -> Bool {
        let busy = orders.operations.filter { !$0.phase.isOver }.flatMap(\.volumes).map(\.name)
        return !container.mounts.contains { busy.contains($0.source ?? "") }
    }
    func activity() -> VolumeActivity { VolumeActivity() }
    func size(of name: String) -> Int64? { 0 }
    func notify(_ listener: Signal) { self.listener = listener }

    func report() -> VolumeReport {
        let asked = orders.folders ?? FolderOrders()
        for path in asked.used { disk.entries[path]?.isListed = true }
        var findings: [String: FolderProbe.Finding] = [:]
        for path in asked.probes.keys {
            findings[path] = disk.entries[path].map { $0.content.isEmpty ? .emptyDirectory : .content } ?? .nothing
        }
        let all = disk.entries.filter { $0.value.isListed || findings[$0.key] == .content }.map(\.value.volume)
            .sorted { $0.name < $1.name }
        var report = VolumeReport(engineID: disk.nodeID, volumes: all.filter { !$0.isFolder })
        report.folders = FolderReport(folders: all.filter(\.isFolder), findings: findings)
        report.steps = steps.isEmpty ? nil : steps
        return report
    }

    func take(_ orders: VolumeOrders) {
        guard !hasEnded else { return }
        if orders.folders != self.orders.folders { listener?.wake() }
        self.orders = orders
        steps = steps.filter { step in orders.operations.contains { $0.id == step.key } }
        disk.release { !orders.wantsHold(by: $0) }
        schedule()
    }

    // MARK: Jobs

    private var openOperations: [VolumeOperation] {
        VolumeJob.all(for: orders, having: []).sorted { $0.key < $1.key }.compactMap { _, job in
            guard case .step(let operation, _) = job, steps[operation.id]?.phase != operation.phase else { return nil }
            return operation
        }
    }

    private func schedule() {
        guard !isScheduled, !openOperations.isEmpty else { return }
        isScheduled = true
        simulation.time.after(.milliseconds(1 + simulation.random.below(600))) { [self] in
            guard !hasEnded else { return }
            isScheduled = false
            for operation in openOperations { attempt(operation) }
            schedule()
        }
    }

    private func attempt(_ operation: VolumeOperation) {
        let key = "\(operation.id) \(operation.phase)"
        let first = firstAttempts[key] ?? simulation.elapsed
        firstAttempts[key] = first
        do {
            guard try advance(operation) else { return }
            steps[operation.id] = .init(operation.phase)
        } catch {
            guard !operation.phase.isOver, isFinal(error) || simulation.elapsed - first > Self.patience else { return }
            steps[operation.id] = .init(operation.phase, error: "\(error)")
        }
        listener?.wake()
    }

    /// Installs at most one volume, so that faults fall between two of them.
    ///
    /// - Returns: whether the step is complete.
    private func advance(_ operation: VolumeOperation) throws -> Bool {
        switch operation.phase {
        case .copying:
            for volume in operation.volumes { try fetch(volume, for: operation) }
        case .finishing:
            guard let volume = operation.volumes.first(where: { disk.incoming[operation.id]?[$0.name] != nil }) else {
                return true
            }
            if operation.course.origin == .source { try fetch(volume, for: operation) }
            try install(volume, for: operation)
            return false
        default: try cleanUp(after: operation)
        }
        return true
    }

    private func fetch(_ volume: NodeVolume, for operation: VolumeOperation) throws {
        if case .recovery(let backups) = operation.kind {
            guard orders.backups != nil, let snapshot = simulation.backups.snapshot(backups[volume.name] ?? "") else {
                throw EngineError(.runtime, "the backup of \(volume.name) cannot be read")
            }
            disk.incoming[operation.id, default: [:]][volume.name] = snapshot.content
            return
        }
        if let own = disk.entries[volume.name], !volume.isFolder || !own.content.isEmpty {
            throw EngineError(.invalid, "it has \(volume.name) already")
        }
        let request = TransferRequest(
            name: volume.name, lineage: nil, operationID: operation.id, isFinal: operation.phase == .finishing)
        let source = try simulation.volumes(of: operation.sourceID, from: disk.nodeID)
        guard source.orders.bandwidth(for: request, of: disk.nodeID) != nil else {
            throw EngineError(.conflict, "the leader has not told it to send the volume")
        }
        if request.isFinal { try source.disk.hold(volume.name, by: operation.id) }
        disk.incoming[operation.id, default: [:]][volume.name] = try source.disk.entry(volume.name).content
    }

    private func install(_ volume: NodeVolume, for operation: VolumeOperation) throws {
        let isInPlace = operation.sourceID == operation.targetID
        let own = disk.entries[volume.name]
        if own != nil {
            guard isInPlace || volume.isFolder else { throw EngineError(.invalid, "it has another \(volume.name)") }
            try disk.setAside(volume.name, as: .replaced, by: operation.id)
        }
        var entry = MachineDisk.Entry(volume: isInPlace ? own?.volume ?? volume : volume)
        entry.content = disk.incoming[operation.id]?.removeValue(forKey: volume.name) ?? []
        entry.arrivedBy = isInPlace ? own?.arrivedBy : operation.id
        disk.entries[volume.name] = entry
        disk.onChange()
        simulation.volumes.installed(volume.name, by: operation)
    }

    private func cleanUp(after operation: VolumeOperation) throws {
        for name in operation.volumes.map(\.name) {
            if operation.phase == .done, operation.targetID != disk.nodeID {
                try disk.setAside(name, as: operation.course.formerData, by: operation.id)
            } else if operation.phase == .failed, disk.entries[name]?.arrivedBy == operation.id {
                try disk.setAside(name, as: .moved, by: operation.id)
            }
        }
        disk.release { $0 == operation.id }
        disk.incoming[operation.id] = nil
    }
}
