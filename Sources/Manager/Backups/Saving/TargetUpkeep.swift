import DataPlanning
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// The leader's work on the target between backups: it removes stale locks and old backups, and rebuilds the index after damage.
struct TargetUpkeep: Sendable {
    /// How long the expired backups of a stack's own schedule stay in the target. Each removal reads its whole index.
    private static let removalInterval: Duration = .seconds(3_600)

    let storage: any BackupStorage
    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource

    /// restic sees that the owner of a lock has ended only on the owner's host. So each node that uses the repository is asked.
    func removeStaleLocks(in repository: BackupRepository) async throws {
        guard try await storage.hasLocks(repository) else { return }
        let writers = repository.name == .volumes ? Set(BackupSelection(store.snapshot).volumes.map(\.nodeID)) : []
        let users = store.snapshot.all(Node.self) {
            $0.status.state == .ready && ($0.currentRole == .manager || writers.contains($0.id))
        }
        await withDiscardingTaskGroup { [storage, store] tasks in
            // A lock that stays is named in the next error of restic.
            for node in users {
                guard
                    let handed = repository.name == .cluster
                        ? repository : try? store.snapshot.backupRepository(for: node.id)
                else { continue }
                tasks.addTask { try? await storage.removeStaleLocks(in: handed, on: node) }
            }
        }
    }

    /// Makes one attempt for each finding of damage. If it fails, only the next backup tries again.
    func rebuildIndexes() async throws {
        try await write { try $0.noteRepair(.needsBackup) }
        for name in [BackupRepository.Name.volumes, .cluster] {
            let repository = try store.snapshot.backupRepository(name)
            try await removeStaleLocks(in: repository)
            try await storage.rebuildIndex(of: repository)
        }
    }

    /// The state changes first, which a deposed leader cannot do. The rows go last, so that a crash leaves no unknown snapshots.
    func removeOld(after last: ClusterBackup) async throws {
        // A restore takes no lock, and the next backup catches up.
        guard !store.snapshot.operations.contains(where: { $0.course.origin == .backup && !$0.phase.isOver }) else {
            return
        }
        let (cluster, volumes) = (
            try store.snapshot.backupRepository(.cluster), try store.snapshot.backupRepository(.volumes)
        )
        let stored = (
            cluster: try await storage.snapshots(in: cluster), volumes: try await storage.snapshots(in: volumes)
        )
        // The target was changed meanwhile, and these lists say nothing about the new one.
        guard try store.snapshot.backupRepository(.cluster) == cluster else { return }
        let ownership = TargetOwnership(store.snapshot, stored: stored.cluster)
        try ownership.check()
        // An unreadable snapshot would count as lost, and the rest of its backup would be removed.
        for (repository, all) in [(cluster, stored.cluster), (volumes, stored.volumes)] {
            guard let id = all.first(where: { $0.has(BackupTag.unreadable) })?.id else { continue }
            throw HTTPError(
                .internalServerError,
                "\(repository.url) is corrupt: the snapshot \(id) cannot be read. \(StoredSnapshot.adviceOnUnreadable)",
                reason: ErrorReason.damagedBackup)
        }
        try await write { try $0.noteLostSnapshots(cluster: stored.cluster, volumes: stored.volumes) }
        let retention = {
            BackupRetention(snapshot: store.snapshot, cluster: stored.cluster, volumes: stored.volumes, now: clock.wall)
        }
        try await write { transaction in
            for var backup in retention().expired {
                backup.phase = .expired
                try transaction.put(backup)
            }
        }
        guard ownership.mayRemove(at: clock.wall) else { return }
        let plan = retention()
        let isFrequent = last.stack.flatMap { plan.snapshot.backupConfiguration?.settings.stacks?[$0]?.schedule } != nil
        let oldest = plan.forgotten.map(\.updatedAt).min() ?? clock.wall
        guard !isFrequent || clock.wall - oldest >= Self.removalInterval else { return }
        for repository in [cluster, volumes] {
            let ids = plan.snapshotIDs(in: repository.name)
            guard !ids.isEmpty else { continue }
            try await removeStaleLocks(in: repository)
            try await storage.remove(ids, from: repository)
        }
        try await write { transaction in
            for row in plan.unneeded { transaction.delete(VolumeBackup.self, row.id) }
            for backup in plan.forgotten {
                transaction.delete(ClusterBackup.self, backup.id)
            }
        }
    }

    /// Writes that may take several commands. Each is right without those after it.
    private func write(_ body: (inout Transaction) throws -> Void) async throws {
        var transaction = Transaction(store.snapshot, at: clock.wall)
        try body(&transaction)
        try await store.commit(transaction, through: proposer)
    }
}
