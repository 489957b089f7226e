public import Model
import Platform
public import Store

/// Questions about backups.
extension Snapshot {
    package var backupConfiguration: BackupConfiguration? {
        self.get(BackupConfiguration.self, BackupConfiguration.onlyID)
    }

    /// - Throws: `Refusal` if backups are not set up.
    package func backupRepository(_ name: BackupRepository.Name) throws(Refusal) -> BackupRepository {
        guard let configuration = backupConfiguration, let target = configuration.settings.target,
            let key = name == .volumes
                ? configuration.nodeKey : configuration.settings.passphrase.map({ .init(password: $0) })
        else { throw Refusal(.invalid, "backups are not set up. Run 'clusterctl backup configure'") }
        return BackupRepository(name, of: target, key: key, clusterID: all(Cluster.self).first?.id ?? "")
    }

    /// The repository of volumes as a node gets it. Managers know the credentials in any case.
    ///
    /// - Throws: `Refusal` if backups are not set up.
    package func backupRepository(for nodeID: String) throws(Refusal) -> BackupRepository {
        let (repository, node) = (try backupRepository(.volumes), get(Node.self, nodeID))
        guard backupConfiguration?.settings.isAppendOnly == true, !repository.target.isFolder,
            node?.currentRole != .manager
        else { return repository }
        return repository.throughLeader
    }

    /// What the gateway lets a node do; nil if nothing. A node with volumes may remove its stale locks at any time.
    public func backupAccess(of nodeID: String) -> (repository: BackupRepository, access: BackupAccess)? {
        let hasVolumes = !volumes(onNode: nodeID).isEmpty
        let isRestoring = operations.contains { $0.fetchesBackup(on: nodeID) }
        guard hasVolumes || isRestoring, has(Node.self, nodeID), let repository = try? backupRepository(.volumes) else {
            return nil
        }
        if isRestoring { return (repository, .restore) }
        return (repository, contains(ClusterBackup.self) { $0.phase == .running } ? .backup : .locks)
    }

    /// Oldest first.
    package var backups: [ClusterBackup] {
        all(ClusterBackup.self).sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// False for the backup of a volume that only expired backups name.
    package func isListed(_ row: VolumeBackup) -> Bool {
        get(ClusterBackup.self, row.backupID)?.phase != .expired
            || contains(ClusterBackup.self) { $0.phase == .done && $0.volumeBackups.contains(row.id) }
    }

    /// The backups of a volume, oldest first.
    package func backups(of record: ClusterVolume) -> [VolumeBackup] {
        indexed(VolumeBackup.self, by: VolumeIndex.name, record.volume.name).filter { $0.isOf(record) && isListed($0) }
            .sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// The newest backup of a volume among those with these IDs. Another volume of its name may have been on its host, so slots count first.
    package func backup(of record: ClusterVolume, among ids: Set<String>) -> VolumeBackup? {
        let all = backups(of: record).filter { ids.contains($0.id) }
        return all.last { $0.slots.contains(where: record.slots.contains) } ?? all.last
    }

    /// The volumes that wait to be restored after the restore of the cluster.
    package var awaitedVolumes: [ClusterVolume] {
        indexed(ClusterVolume.self, by: VolumeIndex.awaited, VolumeIndex.awaited)
    }
}

extension VolumeOperation {
    /// Whether this node has to read a backup for it now.
    package func fetchesBackup(on nodeID: String) -> Bool {
        course.origin == .backup && targetID == nodeID && phase == .copying
    }
}

extension VolumeBackup {
    /// The warning that it is restored in the place of a later backup.
    package func ageWarning(against laterID: String) -> String {
        "\(displayName) of \(hostname) gets its data of \(Timestamp(seconds: createdAt.seconds)) from the earlier backup "
            + "\(backupID), because the backup \(laterID) has not saved it"
    }
}

extension BackupConfiguration {
    /// The most warnings that the recovery of a cluster leaves.
    package static let recoveryWarningLimit = 100

    /// Stores the outcome for one place, if the cluster was recovered. At the limit, a missing place is the last to be dropped.
    package mutating func note(_ place: RecoveredPlace) {
        guard var places = recoveredPlaces?.filter({ !$0.isSame(as: place) }) else { return }
        if places.count >= 2 * RecoveredPlace.limit {
            places.remove(at: places.firstIndex { $0.state != .missing } ?? 0)
        }
        recoveredPlaces = places + [place]
    }
}

extension Transaction {
    /// Records that the recovery of the cluster has left a volume as it has survived on its host.
    package mutating func noteKept(_ volume: NodeVolume, of hostname: String, hasBackup: Bool) throws {
        guard var configuration = snapshot.backupConfiguration, configuration.recoveredPlaces != nil else { return }
        let note = hasBackup ? "'clusterctl backup restore \(volume.shortName)' restores the backup" : nil
        configuration.note(RecoveredPlace(volume, of: hostname, .kept, note: note))
        try put(configuration)
    }
}
