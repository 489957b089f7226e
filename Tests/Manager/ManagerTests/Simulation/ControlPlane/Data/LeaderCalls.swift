import HTTP
import Model
import Platform
import Raft
import Store

@testable import Backups
@testable import Engine
@testable import ManagerTestSupport

/// The calls of one leader to the target of backups and to nodes. Each takes time, so that faults fall into it.
///
/// @unchecked: of the simulation's thread alone.
struct LeaderCalls: BackupStorage, DrillNodes, @unchecked Sendable {
    unowned let simulation: ControlPlaneSimulation
    let managerID: String

    private var target: MemoryStorage { simulation.backups.target }

    /// The managers are no nodes here, and `BackupLoop` waits until the state has this one.
    var nodeID: String { target.nodeID }

    private func pause(upTo milliseconds: UInt64 = 200) async throws {
        try await simulation.time.sleep(for: .milliseconds(1 + simulation.random.below(milliseconds)))
    }

    // MARK: Nodes

    /// As `VolumeSaver` does, it looks at the volumes before and after it reads them.
    func backUp(_ request: VolumeBackupRequest, on node: Node) async throws -> [SavedVolume] {
        let read = {
            let disk = try simulation.volumes(of: node.id, from: managerID).disk
            return try request.items.map { try disk.unheldEntry($0.name) }
        }
        try await pause()
        for container in request.commands.keys where !isRunning(container, on: node.id) {
            throw EngineError(.conflict, "the container of the command is not running")
        }
        let entries = try read()
        try await pause(upTo: 1_000)
        guard entries.allSatisfy(\.isListed), try read().map(\.arrivedBy) == entries.map(\.arrivedBy) else {
            throw EngineError(.conflict, "a volume was replaced during the backup")
        }
        var saved = try await target.backUp(request, on: node)
        for (index, entry) in entries.enumerated() {
            saved[index].labels = entry.volume.labels ?? [:]
            saved[index].labels[Label.volumeTarget.name] = entry.volume.target
            simulation.backups.saved(entry, on: node.id, as: saved[index].snapshotID)
        }
        return saved
    }

    func check(_ request: DrillCheckRequest, on nodeID: String) async throws -> String? {
        try await pause()
        _ = try simulation.volumes(of: nodeID, from: managerID)
        return isRunning(request.containerID, on: nodeID) ? nil : "cannot run"
    }

    func removeVolume(_ name: String, on nodeID: String) async throws {
        try await pause()
        simulation.volumes.checkDrill(touches: name)
        try simulation.volumes(of: nodeID, from: managerID).disk.remove(name)
    }

    private func isRunning(_ containerID: String, on nodeID: String) -> Bool {
        simulation.nodes.contains { $0.id == nodeID && $0.containers.running.values.contains { $0.id == containerID } }
    }

    // MARK: The target

    func snapshots(in repository: BackupRepository) async throws -> [StoredSnapshot] {
        try await pause()
        return try target.snapshots(in: repository)
    }

    func saveState(to repository: BackupRepository, tags: [String]) async throws {
        try await pause()
        try target.saveState(to: repository, tags: tags)
    }

    func saveSources(to repository: BackupRepository, tag: String) -> [String] { [] }

    func state(in snapshotID: String, of repository: BackupRepository) throws -> Snapshot {
        try target.state(in: snapshotID, of: repository)
    }

    func fetch(
        sources: [String], images: Set<String>, from snapshots: [StoredSnapshot], of repository: BackupRepository
    ) {}

    func remove(_ snapshotIDs: [String], from repository: BackupRepository) async throws {
        try await pause()
        try target.remove(snapshotIDs, from: repository)
    }

    func prepare(_ cluster: BackupRepository, nodeKey: BackupRepository.Key?) -> BackupRepository.Key {
        target.prepare(cluster, nodeKey: nodeKey)
    }
    func hasLocks(_ repository: BackupRepository) -> Bool { false }
    func checkGateway(to repository: BackupRepository) {}

    func removeStaleLocks(in repository: BackupRepository, on node: Node) {}
    func save(_ images: [BackupImage], to repository: BackupRepository, tag: String, readsAll: Bool) -> [String] { [] }
    func rebuildIndex(of repository: BackupRepository) {}
    func verify(_ snapshotID: String, in repository: BackupRepository) {}
    func file(_ path: String, in snapshotID: String, of repository: BackupRepository) -> HTTPBody { HTTPBody(path) }
}
