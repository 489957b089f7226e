public import HTTP
public import Model
public import Store

/// The work that backups need from restic, on the leader and on other nodes.
public protocol BackupStorage: Sendable {
    /// The node that it runs on.
    var nodeID: String { get }

    /// Opens the target's repositories, and creates those that are missing.
    ///
    /// - Parameter nodeKey: the present key of the nodes, which stays if it opens this target.
    /// - Returns: the key of the nodes.
    func prepare(_ cluster: BackupRepository, nodeKey: BackupRepository.Key?) async throws -> BackupRepository.Key

    /// Checks that this node can write to the repository and read it for workers that may only add to it.
    func checkGateway(to repository: BackupRepository) async throws
    func snapshots(in repository: BackupRepository) async throws -> [StoredSnapshot]
    func hasLocks(_ repository: BackupRepository) async throws -> Bool
    func removeStaleLocks(in repository: BackupRepository, on node: Node) async throws
    func backUp(_ request: VolumeBackupRequest, on node: Node) async throws -> [SavedVolume]

    /// - Parameter readsAll: true takes nothing from the last backup of the images.
    /// - Returns: a message for each image that could not be fetched. The others are saved.
    func save(_ images: [BackupImage], to repository: BackupRepository, tag: String, readsAll: Bool) async throws
        -> [String]

    /// Saves the sources of stacks, after fetching those that only other managers have.
    ///
    /// - Returns: the names of those that no manager has handed out.
    func saveSources(to repository: BackupRepository, tag: String) async throws -> [String]
    /// The state in a snapshot with the tag `BackupTag.state`.
    func state(in snapshotID: String, of repository: BackupRepository) async throws -> Snapshot
    /// Gives this node some sources and images of a backup. Those that the backup lacks are left out.
    func fetch(
        sources: [String], images digests: Set<String>, from snapshots: [StoredSnapshot],
        of repository: BackupRepository)
        async throws
    func saveState(to repository: BackupRepository, tags: [String]) async throws
    func verify(_ snapshotID: String, in repository: BackupRepository) async throws
    /// Takes missing packs and unreadable files out of the index.
    func rebuildIndex(of repository: BackupRepository) async throws
    func remove(_ snapshotIDs: [String], from repository: BackupRepository) async throws

    /// The content of a regular file in the backup of a volume.
    ///
    /// - Parameter path: relative to the root of the volume.
    func file(_ path: String, in snapshotID: String, of repository: BackupRepository) async throws -> HTTPBody
}
