import HTTP
import Manager
import Model
import Platform
import Registry
import Stacks
import Store
import Volumes

/// Reads the repository `cluster` of the backups: for a recovery on a node outside of any cluster, or to bring a stack back.
struct StoredCluster: Sendable {

    private let repository: BackupRepository
    private let volumes: NodeVolumeWork

    init(_ request: RecoveryRequest, volumes: NodeVolumeWork?) throws(HTTPError) {
        guard let volumes else { throw HTTPError(.notImplemented, "this node cannot run restic") }
        do { _ = try request.target.checkedPlace() } catch { throw HTTPError(.badRequest, error.description) }
        self.volumes = volumes
        repository = BackupRepository(
            .cluster, of: request.target, key: .init(password: request.passphrase), clusterID: "")
    }

    init(_ repository: BackupRepository, volumes: NodeVolumeWork) {
        self.repository = repository
        self.volumes = volumes
    }

    /// Oldest first.
    func backups() async throws -> [StoredBackup] {
        try await volumes.restic(repository).open()
        return try await volumes.restic(repository).snapshots().compactMap(StoredBackup.init)
    }

    /// Reads the state of the wanted backup, and stores its images and the sources of its stacks on this node.
    func fetch(for request: RecoveryRequest, into images: ClusterImages, _ sources: SourceFiles) async throws -> (
        Backup, ClusterRecovery?
    ) {
        let restic = volumes.restic(repository)
        try await restic.open()
        let stored = try await restic.snapshots()
        let states = stored.filter { $0.has(BackupTag.state) }
        let choices = states.suffix(20).map { "\n    \($0.backupID ?? "") of \(Timestamp(seconds: $0.time.seconds))" }
            .joined()
        let wanted = await backupID(called: request.backupID, among: states)
        guard let chosen = states.last(where: { $0.backupID == wanted ?? $0.backupID }),
            let id = chosen.backupID
        else {
            throw HTTPError(
                .notFound,
                "\(repository.url) has no "
                    + (request.backupID.map { "backup \($0.prefix(40)). It has:\(choices)" } ?? "backups"))
        }
        let state: Backup
        do {
            state = try await Self.state(from: try await readState(in: chosen.id))
        } catch let error where !(error is CancellationError) {
            throw HTTPError(
                .badRequest, "\(error). Nothing was changed. Choose another backup with --backup:\(choices)")
        }
        var lost = stored.filter { $0.has(BackupTag.unreadable) && request.backupID == nil }.prefix(1).map {
            "the snapshot \($0.id) in \(repository.url) cannot be read. It may belong to a newer backup"
        }
        do { try await fetchSources(among: stored.filter { $0.backupID == id }, only: nil, into: sources) } catch let
            error where error.isDamagedBackup
        {
            lost += [
                "the sources of stacks are not restored: \(error). Deploy or push each stack once more before you edit it"
            ]
        }
        guard let snapshot = stored.last(where: { $0.has(BackupTag.images) && $0.backupID == id }) else {
            return (state, ClusterRecovery(of: id, request, warnings: lost))
        }
        let (warnings, damage) = try await fetchImages(snapshot.id, into: images)
        return (state, ClusterRecovery(of: id, request, warnings: warnings + lost, damage: damage))
    }

    /// Resolves the name of a pinned backup, which only the newest state knows. Anything else is returned as it is.
    private func backupID(called reference: String?, among states: [StoredSnapshot]) async -> String? {
        guard let reference, !states.contains(where: { $0.backupID == reference }), let newest = states.last,
            let state = try? await Self.state(from: try await readState(in: newest.id))
        else { return reference }
        let pinned = state.snapshot.all(ClusterBackup.self) { $0.pin == reference && $0.phase != .failed }
        return pinned.max { $0.createdAt < $1.createdAt }?.id ?? reference
    }

    /// Reads the file of a state.
    static func state(from bytes: [UInt8]) async throws -> Backup {
        try await ThreadFeed.run(named: "restore", over: HTTPBody(bytes)) {
            try BackupReader.read(ManagerRole.schema, from: $0)
        }
    }

    /// - Parameters:
    ///   - snapshots: those of one backup.
    ///   - names: nil for all sources.
    func fetchSources(among snapshots: [StoredSnapshot], only names: [String]?, into sources: SourceFiles) async throws
    {
        guard let snapshot = snapshots.last(where: { $0.has(BackupTag.sources) }) else { return }
        try await withFolder { folder in
            try await volumes.restic(repository).restore(snapshot.id, into: folder)
            try sources.take(names, from: folder)
        }
    }

    private func withFolder<Value>(_ body: (String) async throws -> Value) async throws -> Value {
        let folder = "\(volumes.backupDirectory)/fetched-\(Identifier.randomHex(bytes: 6))"
        try Files.createDirectories(folder, mode: 0o700)
        defer { try? Files.remove(folder) }
        return try await body(folder)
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
    func fetchImages(_ snapshotID: String, only digests: Set<String>? = nil, into images: ClusterImages) async throws
        -> ([String], damage: String?)
    {
        try await withFolder { folder in
            var damage: String?
            do {
                try await volumes.restic(repository).restore(snapshotID, into: folder, salvages: true)
            } catch let error where error.isDamagedBackup { damage = "\(error)" }
            do { return (try await images.importImages(from: folder, only: digests), damage) } catch
                where damage != nil
            {
                return (["no image is restored, because their list is corrupt"], damage)
            }
        }
    }
}
