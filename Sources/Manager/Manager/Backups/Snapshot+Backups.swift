public import Model
internal import Platform
public import Store

/// Questions about backups.
extension Snapshot {
    var backupConfiguration: BackupConfiguration? { self.get(BackupConfiguration.self, BackupConfiguration.onlyID) }

    /// - Throws: `Refusal` if backups are not set up.
    func backupRepository(_ name: BackupRepository.Name) throws(Refusal) -> BackupRepository {
        guard let configuration = backupConfiguration, let target = configuration.settings.target,
            let key = name == .volumes
                ? configuration.nodeKey : configuration.settings.passphrase.map({ .init(password: $0) })
        else { throw Refusal(.invalid, "backups are not set up. Run 'clusterctl backup configure'") }
        return BackupRepository(name, of: target, key: key, clusterID: all(Cluster.self).first?.id ?? "")
    }

    /// The repository of volumes as a node gets it. Managers know the credentials in any case.
    ///
    /// - Throws: `Refusal` if backups are not set up, or the node cannot use the gateway that the settings ask for.
    func backupRepository(for nodeID: String) throws(Refusal) -> BackupRepository {
        let (repository, node) = (try backupRepository(.volumes), get(Node.self, nodeID))
        guard backupConfiguration?.settings.isAppendOnly == true, !repository.target.isFolder,
            node?.currentRole != .manager
        else { return repository }
        guard node?.reaches(dispatchLevel: DispatchLevel.backupGateway) == true else {
            throw Refusal(
                .invalid,
                "the node runs an earlier version of clusterd, which needs the credentials of the target. Upgrade it")
        }
        return repository.throughLeader
    }

    /// What the gateway lets a node do; nil if nothing. A node with volumes may remove its stale locks at any time.
    ///
    /// - Returns: with `isOrdered` while a backup runs, or the node is fetching one.
    public func backupAccess(of nodeID: String) -> (repository: BackupRepository, isOrdered: Bool)? {
        let hasVolumes = !volumes(onNode: nodeID).isEmpty
        let isRestoring = operations.contains { $0.fetchesBackup(on: nodeID) }
        guard hasVolumes || isRestoring, has(Node.self, nodeID), let repository = try? backupRepository(.volumes) else {
            return nil
        }
        return (repository, isRestoring || contains(ClusterBackup.self) { $0.phase == .running })
    }

    /// Oldest first.
    var backups: [ClusterBackup] { all(ClusterBackup.self).sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) } }

    /// False for the backup of a volume that only expired backups name.
    func isListed(_ row: VolumeBackup) -> Bool {
        get(ClusterBackup.self, row.backupID)?.phase != .expired
            || contains(ClusterBackup.self) { $0.phase == .done && $0.volumeBackups.contains(row.id) }
    }

    /// The backups of a volume, oldest first.
    func backups(of record: ClusterVolume) -> [VolumeBackup] {
        indexed(VolumeBackup.self, by: VolumeIndex.name, record.volume.name).filter { $0.isOf(record) && isListed($0) }
            .sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// The backups of the same volume that earlier backups have made, oldest first.
    fileprivate func backups(before row: VolumeBackup) -> [VolumeBackup] {
        indexed(VolumeBackup.self, by: VolumeIndex.name, row.volume.name).filter { other in
            other.createdAt < row.createdAt && isListed(other)
                && read(ClusterBackup.self, other.backupID, \.phase) != .failed
                && (other.hostname == row.hostname || other.slots.contains(where: row.slots.contains))
        }.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// The newest backup of a volume among those with these IDs. Another volume of its name may have been on its host, so slots count first.
    func backup(of record: ClusterVolume, among ids: Set<String>) -> VolumeBackup? {
        let all = backups(of: record).filter { ids.contains($0.id) }
        return all.last { $0.slots.contains(where: record.slots.contains) } ?? all.last
    }

    /// The volumes that wait to be restored after the restore of the cluster.
    var awaitedVolumes: [ClusterVolume] { indexed(ClusterVolume.self, by: VolumeIndex.awaited, VolumeIndex.awaited) }
}

extension VolumeOperation {
    /// Whether this node has to read a backup for it now.
    func fetchesBackup(on nodeID: String) -> Bool {
        course.origin == .backup && targetID == nodeID && phase == .copying
    }
}

extension VolumeBackup {
    /// The warning that it is restored in the place of a later backup.
    func ageWarning(against laterID: String) -> String {
        "\(displayName) of \(hostname) gets its data of \(Timestamp(seconds: createdAt.seconds)) from the earlier backup "
            + "\(backupID), because the backup \(laterID) has not saved it"
    }
}

extension BackupSettings {
    /// - Parameter text: the schedule of a stack; nil for that of the cluster.
    func timetable(_ text: String? = nil) throws(Refusal) -> JobSchedule {
        do { return try JobSchedule(text ?? schedule ?? Self.defaultSchedule, in: .named(timeZone ?? "UTC")) } catch {
            throw Refusal(.invalid, "the schedule: \(error)")
        }
    }
}

extension Transaction {
    /// Smaller places lose most of their bytes in ordinary use.
    private static let smallestLoss: Int64 = 64 << 10

    /// Writes the backup of a volume. If the volume has lost most of its content, its backup before that is marked and kept.
    mutating func add(_ given: VolumeBackup, to backup: ClusterBackup) throws {
        var row = given
        let isPreview = row.uses?.contains { $0.stack.flatMap { get(StackSettings.self, $0)?.preview } != nil }
        row.isTemporary = isPreview == true ? true : nil
        let earlier = snapshot.backups(before: row)
        let isNamed = backup.volumeID?.hasSuffix("/" + row.volume.name) == true
        for var old in earlier
        where old.loss?.isAccepted == false && (isNamed || row.volume.size ?? 0 >= (old.volume.size ?? 0) / 2) {
            old.loss?.isAccepted = true
            try put(old)
        }
        if var last = earlier.last, last.loss == nil, row.isTemporary != true, let before = last.volume.size,
            case let size = row.volume.size ?? 0, size < before / 2, before >= Self.smallestLoss || size == 0
        {
            last.loss = .init(noticedAt: now, size: size)
            try put(last)
        }
        try put(row)
    }

    /// Only the newest backup lists its images, because no other list is read.
    mutating func note(_ images: [BackupImage], of backup: ClusterBackup) throws {
        for var other in snapshot.backups.reversed() where other.id == backup.id || other.images != nil {
            other.images = other.id == backup.id ? images : nil
            try put(other)
        }
    }

    /// After a change of the target, lists the backups whose state it has, and no others. A change back lists the former ones again,
    /// until the next removal of old backups.
    mutating func listBackups(in stored: [StoredSnapshot]) throws {
        let present = Set(stored.filter { $0.has(BackupTag.state) }.compactMap(\.backupID))
        for var backup in snapshot.backups where backup.phase == (present.contains(backup.id) ? .expired : .done) {
            backup.phase = present.contains(backup.id) ? .done : .expired
            try put(backup)
        }
    }
}
