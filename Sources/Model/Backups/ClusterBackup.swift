public import Platform

/// One backup of the cluster: its state, its images, and a backup of each volume.
public struct ClusterBackup: ClusterObject {
    public static let table = "backup"

    /// The phases in their order.
    public enum Phase: String, Codable, Sendable {
        /// A new leader runs it again from its beginning.
        case running
        /// The state is saved. Single volumes may have failed.
        case done
        case failed
        /// Its snapshots are being removed.
        case expired
    }

    /// A part that was not saved.
    public struct Failure: Codable, Sendable, Equatable {
        /// The IDs of the records of the volumes that it concerns.
        public var volumeIDs: [String]
        public var message: String

        public init(_ message: String, volumeIDs: [String] = []) {
            (self.message, self.volumeIDs) = (String(message.prefix(600)), volumeIDs)
        }
    }

    /// Hexadecimal digits. The snapshots have it in their tags.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var phase = Phase.running
    /// The record of the only volume that was asked for; nil for all volumes.
    public var volumeID: String?
    /// The IDs of the newest `VolumeBackup` of each volume. Earlier ones stand in for volumes that this backup has not saved.
    public var volumeBackups: [String] = []
    public var failures: [Failure] = []
    /// Why old backups could not be removed after it.
    public var removalError: String?

    public var name: String? { nil }

    public init(id: String, at now: Timestamp) { (self.id, createdAt, updatedAt) = (id, now, now) }

    /// The tag of all its snapshots.
    public var tag: String { BackupTag.backup + id }
}

/// The backup of one volume: a snapshot in the repository of volumes.
public struct VolumeBackup: ClusterObject {
    public static let table = "volume-backup"

    /// How the files were kept consistent.
    public enum Method: String, Codable, Sendable {
        case snapshot
        /// No file changed while they were read.
        case idle
        case paused
        case command
        /// They were read while the tasks ran.
        case live
    }

    /// The ID of restic's snapshot.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// The `ClusterBackup` that made it.
    public var backupID: String
    /// The volume, with the size of the saved files and the labels that only nodes may set.
    public var volume: NodeVolume
    /// The host name of the volume's node.
    public var hostname: String
    public var slots: [String]
    public var method: Method

    public var name: String? { nil }

    public init(id: String, of record: ClusterVolume, _ saved: SavedVolume, in backup: ClusterBackup) {
        (self.id, backupID, createdAt, updatedAt) = (id, backup.id, backup.createdAt, backup.createdAt)
        (volume, hostname, slots, method) = (record.volume, record.hostname, record.slots, saved.method)
        (volume.size, volume.labels, volume.containers) = (saved.size, saved.labels, nil)
        // Only the managers know the labels of a folder.
        if volume.isFolder { volume.labels = record.volume.labels }
    }

    /// Whether it is a backup of this volume, which may have moved since.
    public func isOf(_ record: ClusterVolume) -> Bool {
        volume.name == record.volume.name
            && (hostname == record.hostname || slots.contains(where: record.slots.contains))
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case backupID = "BackupID"
        case volume = "Volume"
        case hostname = "Hostname"
        case slots = "Slots"
        case method = "Method"
    }
}

/// The tags of restic's snapshots.
public enum BackupTag {
    /// These three are followed by the backup's ID, the volume's name, and the host name of its node.
    public static let backup = "backup="
    public static let volume = "volume="
    public static let node = "node="
    /// These two tell the snapshots in the repository `cluster` apart.
    public static let state = "state"
    public static let images = "images"
}

/// A snapshot as `restic snapshots --json` lists it.
public struct StoredSnapshot: Codable, Sendable, Equatable {
    public var id: String
    public var time: Timestamp
    /// See `BackupRepository.clusterID`.
    public var hostname: String?
    public var tags: [String]?

    public init(id: String, time: Timestamp, tags: [String]) { (self.id, self.time, self.tags) = (id, time, tags) }

    /// Nil for a snapshot that no cluster has made.
    public var backupID: String? { tags?.lazy.compactMap { $0.after(bytes: BackupTag.backup) }.first.map(String.init) }

    /// Whether it has this tag.
    public func has(_ tag: String) -> Bool { tags?.contains(tag) ?? false }
}
