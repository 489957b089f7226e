import HTTP
import Manager
import Model
import Platform
import Registry
import Store
import Volumes

/// The backups of a cluster in their target, as a node outside of any cluster reads them.
struct StoredCluster: Sendable {
    private let request: RecoveryRequest
    private let repository: BackupRepository
    private let volumes: NodeVolumeWork

    init(_ request: RecoveryRequest, volumes: NodeVolumeWork?) throws(HTTPError) {
        guard let volumes else { throw HTTPError(.notImplemented, "this node cannot run restic") }
        do { _ = try request.target.checkedPlace() } catch { throw HTTPError(.badRequest, error.description) }
        (self.request, self.volumes) = (request, volumes)
        repository = BackupRepository(
            .cluster, of: request.target, key: .init(password: request.passphrase), clusterID: "")
    }

    /// Oldest first.
    func backups() async throws -> [StoredBackup] {
        try await volumes.restic(repository).open()
        return try await volumes.restic(repository).snapshots().compactMap(StoredBackup.init)
    }

    /// Reads the state of the wanted backup, and stores its images on this node.
    func fetch(into images: ClusterImages) async throws -> (Backup, ClusterRecovery?) {
        let restic = volumes.restic(repository)
        try await restic.open()
        let stored = try await restic.snapshots()
        let states = stored.filter { $0.has(BackupTag.state) }
        let choices = states.suffix(20).map { "\n    \($0.backupID ?? "") of \(Timestamp(seconds: $0.time.seconds))" }
            .joined()
        guard let chosen = states.last(where: { $0.backupID == request.backupID ?? $0.backupID }),
            let id = chosen.backupID
        else {
            throw HTTPError(
                .notFound,
                "\(repository.url) has no "
                    + (request.backupID.map { "backup \($0.prefix(40)). It has:\(choices)" } ?? "backups"))
        }
        let state: Backup
        do {
            state = try await ThreadFeed.run(
                named: "restore", over: HTTPBody(try await readState(in: chosen.id))
            ) {
                try BackupReader.read(ManagerRole.schema, from: $0)
            }
        } catch let error where !(error is CancellationError) {
            throw HTTPError(
                .badRequest, "\(error). Nothing was changed. Choose another backup with --backup:\(choices)")
        }
        guard let snapshot = stored.last(where: { $0.has(BackupTag.images) && $0.backupID == id }) else {
            return (state, ClusterRecovery(of: id, request))
        }
        let (warnings, damage) = try await fetchImages(snapshot.id, into: images)
        return (state, ClusterRecovery(of: id, request, warnings: warnings, damage: damage))
    }

    /// One unreadable file of the index would hide all backups, and no leader is there to rebuild it.
    private func readState(in snapshotID: String) async throws -> [UInt8] {
        let restic = volumes.restic(repository)
        do { return try await restic.read(BackupTag.state, in: snapshotID) } catch let error where error.isDamagedBackup
        {
            try await restic.rebuildIndex()
            return try await restic.read(BackupTag.state, in: snapshotID)
        }
    }

    /// Stores the images that can be read.
    ///
    /// - Returns: a message for each other one, and restic's message if the target is damaged.
    private func fetchImages(_ snapshotID: String, into images: ClusterImages) async throws -> (
        [String], damage: String?
    ) {
        let folder = volumes.backupDirectory + "/images"
        try Files.remove(folder)
        try Files.createDirectories(folder, mode: 0o700)
        defer { try? Files.remove(folder) }
        var damage: String?
        do {
            try await volumes.restic(repository).restore(snapshotID, into: folder, salvages: true)
        } catch let error where error.isDamagedBackup { damage = "\(error)" }
        do { return (try await images.importImages(from: folder), damage) } catch  where damage != nil {
            return (["no image is restored, because their list is damaged"], damage)
        }
    }
}
