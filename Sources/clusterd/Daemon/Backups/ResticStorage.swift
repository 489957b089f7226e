import Backups
import ControlAPI
import Engine
import HTTP
import Model
import Platform
import Registry
import Stacks
import Store
import Volumes

/// Carries out the leader's backups with restic: volumes on their nodes, the state and the images on this one.
struct ResticStorage: BackupStorage {
    /// The limit on a node's removal of locks. It is longer than the node waits for the target.
    private static let unlocking: Duration = .seconds(60)

    let nodeID: String
    let volumes: NodeVolumeWork
    let images: ClusterImages
    /// Has the sources of stacks. Nil in tests.
    let git: GitHost?
    let time: any TimeSource
    let client: ClusterAPI.NodeClient
    let state: @Sendable () async throws -> ThreadedPieces

    func prepare(_ cluster: BackupRepository, nodeKey: BackupRepository.Key?) async throws -> BackupRepository.Key {
        try await volumes.restic(cluster).openOrCreate()
        if let other = try await snapshots(in: cluster).first(where: {
            $0.backupID != nil && $0.hostname != cluster.clusterID
        }) {
            throw HTTPError(
                .conflict,
                "\(cluster.url) has the backups of the cluster \(other.hostname ?? ""). Choose another target, or restore that "
                    + "cluster with 'clusterctl backup recover'")
        }
        var repository = cluster
        repository.name = .volumes
        let owner = volumes.restic(repository)
        try await owner.openOrCreate()
        return try await owner.nodeKey(keeping: nodeKey)
    }

    func checkGateway(to repository: BackupRepository) async throws { try await volumes.gateway.check(repository) }

    func snapshots(in repository: BackupRepository) async throws -> [StoredSnapshot] {
        try await volumes.restic(repository).snapshots()
    }

    func hasLocks(_ repository: BackupRepository) async throws -> Bool {
        try await volumes.restic(repository).hasLocks()
    }

    func removeStaleLocks(in repository: BackupRepository, on node: Node) async throws {
        try await withTimeLimit(Self.unlocking, on: time) {
            _ = try await client(node.id, node.description.hostname).callNode(
                .post, BackupRepository.unlockPath, json: repository)
        }
    }

    func backUp(_ request: VolumeBackupRequest, on node: Node) async throws -> [SavedVolume] {
        try await client(node.id, node.description.hostname).callNode(.post, VolumeBackupRequest.path, json: request)
            .decode([SavedVolume].self)
    }

    func save(_ all: [BackupImage], to repository: BackupRepository, tag: String, readsAll: Bool) async throws
        -> [String]
    {
        let folder = volumes.backupDirectory + "/images"
        try Files.remove(folder)
        defer { try? Files.remove(folder) }
        let failures = try await images.export(all, to: folder)
        // A new link changes the time of an inode, and the name of a blob is the digest of its content.
        let options = [readsAll ? "--force" : "--ignore-inode"]
        try await volumes.restic(repository).save(folder, tags: [tag, BackupTag.images], options: options)
        return failures
    }

    func saveSources(to repository: BackupRepository, tag: String) async throws -> [String] {
        guard let git else { return [] }
        let missing = await git.completeSources()
        // Links, because the manager may remove a file while restic reads the folder.
        let folder = volumes.backupDirectory + "/sources"
        try Files.remove(folder)
        defer { try? Files.remove(folder) }
        guard try git.sources.link(into: folder) else { return missing }
        try await volumes.restic(repository).save(folder, tags: [tag, BackupTag.sources], options: ["--ignore-inode"])
        return missing
    }

    func state(in snapshotID: String, of repository: BackupRepository) async throws -> Snapshot {
        try await StoredCluster.state(from: try await volumes.restic(repository).read(BackupTag.state, in: snapshotID))
            .snapshot
    }

    func fetch(
        sources: [String], images digests: Set<String>, from snapshots: [StoredSnapshot],
        of repository: BackupRepository
    )
        async throws
    {
        let stored = StoredCluster(repository, volumes: volumes)
        if let git, !sources.isEmpty {
            try await stored.fetchSources(among: snapshots, only: sources, into: git.sources)
        }
        guard !digests.isEmpty, let snapshot = snapshots.last(where: { $0.has(BackupTag.images) }) else { return }
        if let failure = try await stored.fetchImages(snapshot.id, only: digests, into: images).0.first {
            throw HTTPError(.badGateway, failure)
        }
    }

    func saveState(to repository: BackupRepository, tags: [String]) async throws {
        var bytes: [UInt8] = []
        for try await piece in try await state() { bytes += piece }
        try await volumes.restic(repository).save(bytes, as: BackupTag.state, tags: tags + [BackupTag.state])
    }

    func verify(_ snapshotID: String, in repository: BackupRepository) async throws {
        try await volumes.restic(repository).verify(snapshotID)
    }

    func rebuildIndex(of repository: BackupRepository) async throws {
        try await volumes.restic(repository).rebuildIndex()
    }

    func file(_ path: String, in snapshotID: String, of repository: BackupRepository) async throws -> HTTPBody {
        try await volumes.restic(repository).file(path, in: snapshotID)
    }

    func remove(_ snapshotIDs: [String], from repository: BackupRepository) async throws {
        try await volumes.restic(repository).remove(snapshotIDs)
    }
}
