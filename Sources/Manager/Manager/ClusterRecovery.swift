import Backups
import DataPlanning
import Dispatcher
public import Model
import Planning
public import Platform
import Releases
public import Store

/// Changes the state of a backup into that of a new cluster.
public struct ClusterRecovery: Sendable {
    private let backupID: String
    private let request: RecoveryRequest
    private let warnings: [String]
    private let damage: String?

    /// - Parameters:
    ///   - warnings: about the images that could not be restored.
    ///   - damage: restic's message if the target is the cause of that.
    public init(of backupID: String, _ request: RecoveryRequest, warnings: [String] = [], damage: String? = nil) {
        self.backupID = backupID
        self.request = request
        self.warnings = warnings
        self.damage = damage
    }

    /// Writes the changes to a store that has no other writer.
    ///
    /// - Parameter recovery: nil for a state without its volumes, whose workers may come back.
    public static func write(
        _ recovery: ClusterRecovery?, to store: Store, through proposer: any Proposer, at now: Timestamp
    ) async throws {
        if recovery != nil { try await StackKeys.removeExcluded(from: store.snapshot, through: proposer) }
        var transaction = Transaction(store.snapshot, at: now)
        try recovery?.noteGaps(in: &transaction)
        try turnBackupsOff(in: &transaction, restored: recovery?.backupID)
        if let recovery, let damage = recovery.damage {
            try transaction.noteReading(of: ClusterBackup.self, recovery.backupID, damage: damage)
        }
        try endReleasesWithData(in: &transaction)
        try dropIdentityKeys(in: &transaction)
        if let recovery {
            try endLogins(in: &transaction)
            try recovery.forgetNodes(in: &transaction)
        } else {
            try transaction.forgetVolumeOperations()
        }
        try await store.commit(transaction, through: proposer)
    }

    /// The cluster that has made the backup may still be running, and would share its target with this one.
    ///
    /// - Parameter backupID: the backup that the state is a part of. It is complete, although the state cannot say so.
    static func turnBackupsOff(in transaction: inout Transaction, restored backupID: String?) throws {
        guard var configuration = transaction.snapshot.backupConfiguration else { return }
        configuration.settings.isEnabled = false
        configuration.takeover = .init(since: transaction.now, backupID: backupID)
        try transaction.put(configuration)
        for var backup in transaction.snapshot.backups where backup.phase == .running {
            backup.phase = .done
            if backup.id == backupID {
                try transaction.put(backup)
            } else {
                transaction.delete(ClusterBackup.self, backup.id)
            }
        }
    }

    /// A trial must not sign tokens that pass for those of the original cluster, and the keys may have been revoked since the backup.
    /// The leader generates new ones.
    private static func dropIdentityKeys(in transaction: inout Transaction) throws {
        guard var issuer = transaction.snapshot.identityIssuer else { return }
        issuer.keys = []
        try transaction.put(issuer)
    }

    /// A login may have been ended since the backup, because its browser was lost.
    private static func endLogins(in transaction: inout Transaction) throws {
        for var token in transaction.snapshot.all(AccessToken.self, where: { $0.sessions != nil }) {
            token.sessions = nil
            try transaction.put(token)
        }
    }

    /// The backup before a release has that release under way. It must not go on: the user may be recovering from its result.
    private static func endReleasesWithData(in transaction: inout Transaction) throws {
        for release in transaction.snapshot.all(StackRelease.self, where: \.isUnderWay) {
            let isSaving = release.data != nil && release.data?.savedAt == nil
            guard isSaving || release.dataRollback.map({ $0.phase != .done }) == true else { continue }
            try transaction.end(
                release, as: .failed, failure: "the cluster was recovered from a backup made before it finished")
        }
    }

    /// Records the data that does not come back as of the backup's time. It needs the records and the settings as the backup has them.
    private func noteGaps(in transaction: inout Transaction) throws {
        let snapshot = transaction.snapshot
        guard var configuration = snapshot.backupConfiguration, configuration.takeover?.since != transaction.now,
            let backup = snapshot.get(ClusterBackup.self, backupID)
        else { return }
        var warnings = warnings.map { String($0.prefix(600)) }
        if let former = configuration.takeover, let origin = former.backupID, former.mayBeTrial(at: backup.createdAt) {
            warnings.append(
                "the backup \(backupID) is of a cluster that was itself recovered from the backup \(origin). If that was a trial, "
                    + "recover on a new host with '--backup \(origin)', or with a later backup of the real cluster")
        }
        warnings += backup.failures.filter(\.volumeIDs.isEmpty).map {
            "the recovered backup \(backupID) has not saved \($0.message)"
        }
        let selection = BackupSelection(snapshot)
        let saved = Set(backup.volumeBackups)
        var earlier: [VolumeBackup] = []
        for record in selection.volumes {
            if let row = snapshot.backup(of: record, among: saved) {
                guard row.backupID != backupID else { continue }
                if backup.isWhole { warnings.append(row.ageWarning(against: backupID)) } else { earlier.append(row) }
            } else if selection.includes(record) {
                warnings.append(
                    "the recovered backup \(backupID) has not saved \(record.volume.shortName) of \(record.hostname)")
            }
        }
        if let oldest = earlier.map(\.createdAt).min() {
            warnings.append(
                "the backup \(backupID) is of \(backup.stack.map { "the stack \($0)" } ?? "one volume") only. Other data comes "
                    + "from earlier backups, the oldest from \(Timestamp(seconds: oldest.seconds))")
        }
        warnings += RecoveryLoads(saved: saved, startsAsIs: request.startsAsIs == true, snapshot).warnings
        warnings += Self.warningsAboutPaths(in: snapshot, saved: selection.volumes)
        configuration.recoveryWarnings =
            warnings.isEmpty ? nil : Array(warnings.prefix(BackupConfiguration.recoveryWarningLimit))
        try transaction.put(configuration)
    }

    /// Read-only paths of a node, and files that no task has changed, are no data. So no backup has them. Those below `/etc` mostly
    /// come with the operating system.
    private static func warningsAboutPaths(in snapshot: Snapshot, saved: [ClusterVolume]) -> [String] {
        let folders = saved.map(\.volume.name).filter(NodeVolume.isFolder)
        let files = unchangedFiles(in: snapshot)
        return snapshot.all(Service.self).flatMap { service in
            (service.spec.taskTemplate.containerSpec?.mounts ?? []).compactMap { mount -> String? in
                guard let path = mount.folder, mount.readOnly == true || files.contains(path),
                    !Files.isWithin(path, "/etc"),
                    FolderPath.root(of: path, among: folders) == nil
                else { return nil }
                return
                    "the service \(service.name ?? service.id) reads \(path), which backups do not have. "
                    + "Copy it to its node. A file of a project can also get :ro, and be sent with "
                    + "'stack deploy --files send'"
            }
        }
    }

    private static func unchangedFiles(in snapshot: Snapshot) -> Set<String> {
        Set(snapshot.all(ClusterVolume.self) { $0.volume.folderKind == .unchangedFile }.map(\.volume.name))
    }

    /// Without the records of the former nodes, a stack would create a directory in the place of a file that the new node lacks.
    private static func forbidDirectoriesForFiles(in transaction: inout Transaction) throws {
        let files = unchangedFiles(in: transaction.snapshot)
        let forbid = { (spec: inout TaskSpec) -> Bool in
            guard var mounts = spec.containerSpec?.mounts else { return false }
            let places = mounts.indices.filter { mounts[$0].writableFolder.map(files.contains) == true }
            for place in places {
                mounts[place].bindOptions = mounts[place].bindOptions ?? Mount.BindOptions()
                mounts[place].bindOptions?.createMountpoint = false
            }
            spec.containerSpec?.mounts = mounts
            return !places.isEmpty
        }
        for var service in transaction.snapshot.all(Service.self) {
            guard forbid(&service.spec.taskTemplate) else { continue }
            try transaction.put(service)
            // The successor of a task gets its spec.
            for var task in transaction.snapshot.tasks(ofService: service.id) {
                if forbid(&task.spec) { try transaction.put(task) }
            }
        }
    }

    /// Removes all former nodes, and has their volumes wait to be restored. The leader would otherwise call the nodes of the cluster
    /// that has made the backup.
    func forgetNodes(in transaction: inout Transaction) throws {
        let (snapshot, selection) = (transaction.snapshot, BackupSelection(transaction.snapshot))
        var configuration = snapshot.backupConfiguration ?? BackupConfiguration(createdAt: transaction.now)
        let bandwidth = configuration.settings.target?.bandwidth
        (configuration.settings.target, configuration.settings.passphrase) = (request.target, request.passphrase)
        configuration.settings.target?.bandwidth = bandwidth
        configuration.restoresToSameHosts = request.restoresToSameHosts == true
        configuration.keepsSurvivors = request.backupID == nil
        let saved = Set(snapshot.get(ClusterBackup.self, backupID)?.volumeBackups ?? [])
        let dumps = RecoveryLoads(saved: saved, startsAsIs: request.startsAsIs == true, snapshot)
        configuration.recoveredPlaces = dumps.places
        for node in snapshot.all(Node.self) {
            if let labels = node.spec.labels, !labels.isEmpty {
                configuration.formerNodeLabels[node.description.hostname] = labels
            }
        }
        try transaction.put(configuration)
        try Self.forbidDirectoriesForFiles(in: &transaction)
        for node in snapshot.all(Node.self) { try CertificatePolicy.remove(node.id, in: &transaction) }
        for copies in snapshot.all(VolumeCopies.self) { transaction.delete(VolumeCopies.self, copies.id) }
        for var volume in snapshot.all(CSIVolume.self) {
            // Only a user can know that the former nodes are off.
            for place in volume.claims.indices {
                (volume.claims[place].state, volume.claims[place].tasks) = (.unmounting, [:])
            }
            try transaction.put(volume)
        }
        try transaction.forgetVolumeOperations()
        let used = Set(selection.volumes.map(\.id))
        for var record in snapshot.all(ClusterVolume.self) {
            record.awaitedBackup = snapshot.backup(of: record, among: saved)?.id
            (record.state, record.volume.containers) = (.missing, nil)
            record.loads = dumps.loads[record.id]
            // A task whose volume should have a backup and has none waits for a decision. It must not start empty.
            if used.contains(record.id), !dumps.replaced.contains(record.id),
                record.awaitedBackup != nil || !record.slots.isEmpty && selection.includes(record)
            {
                try transaction.put(record)
            } else {
                transaction.delete(ClusterVolume.self, record.id)
            }
        }
    }
}
