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
        /// True if the part was saved, and the target has lost it since.
        public var isLost: Bool?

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
    /// The only stack whose data it saves.
    public var stack: String?
    /// The IDs of the newest `VolumeBackup` of each volume. Earlier ones stand in for volumes that this backup has not saved.
    public var volumeBackups: [String] = []
    public var failures: [Failure] = []
    /// A message for each place of data that backups cannot save, or that waits for a label; nil for none. Another attempt would not help.
    public var leftOut: [String]?
    /// The ID of a backup that another cluster has written to the target since this cluster's backup before.
    public var foreignBackupID: String?
    /// Why old backups could not be removed after it.
    public var removalError: String?
    /// The images that it was to save. Only the newest backup keeps this list.
    public var images: [BackupImage]?
    /// The stacks in its state, without previews.
    public var stacks: [String]?
    /// The result of the last check of its state and images.
    public var reading: BackupDamage.Reading?
    /// The name under which a user has pinned it. Retention removes no pinned backup.
    public var pin: String?

    public var name: String? { nil }

    public init(id: String, at now: Timestamp) { (self.id, createdAt, updatedAt) = (id, now, now) }

    /// Whether it is to save all volumes of the cluster.
    public var isWhole: Bool { volumeID == nil && stack == nil }

    /// `the stack shop` or `the volume data`; nil for a backup of the whole cluster.
    public var only: String? {
        stack.map { "the stack \($0)" } ?? volumeID?.cut(byte: "/").after.map { "the volume \($0)" }
    }

    /// Whether users mean it by this ID or pinned name.
    public func isCalled(_ reference: String) -> Bool { id == reference || pin == reference }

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

    /// The loss of most of a volume's content after this backup. The backup is kept for it.
    public struct Loss: Codable, Sendable, Equatable {
        /// When the next backup noticed it.
        public var time: Timestamp
        /// The bytes that were left.
        public var size: Int64
        /// Whether a user has saved the volume by name since, or it has got its size back. That ends the alert.
        public var isAccepted = false

        public init(noticedAt time: Timestamp, size: Int64) {
            self.time = time
            self.size = size
        }
    }

    /// A service that used the volume when it was saved.
    public struct Use: Codable, Sendable, Equatable {
        public var service: String
        public var stack: String?
        /// Where its containers mount the volume.
        public var paths: [String]
        /// The subpath of the volume for each of `paths` at which only a part of it is mounted. Nil in backups of earlier versions.
        public var subpaths: [String: String]?

        public init(service: String, stack: String?, paths: [String]) {
            self.service = service
            self.stack = stack
            self.paths = paths
        }

        enum CodingKeys: String, CodingKey {
            case service = "Service"
            case stack = "Stack"
            case paths = "Paths"
            case subpaths = "Subpaths"
        }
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
    /// Nil in backups of earlier versions.
    public var uses: [Use]?
    /// For a backup that was read from a local copy: the snapshot of the first pass. Only that one has the inodes of the volume, so it is
    /// the parent of the next backup.
    public var firstPassID: String?
    /// Why its tasks were paused for longer than usual.
    public var warning: String?
    public var reading: BackupDamage.Reading?
    public var loss: Loss?
    /// True for the data of a preview, which is not kept after its removal.
    public var isTemporary: Bool?

    public var name: String? { nil }

    public init(id: String, of record: ClusterVolume, _ saved: SavedVolume, in backup: ClusterBackup) {
        (self.id, backupID, createdAt, updatedAt) = (id, backup.id, backup.createdAt, backup.createdAt)
        (volume, hostname, slots, method) = (record.volume, record.hostname, record.slots, saved.method)
        (volume.size, volume.labels, volume.containers) = (saved.size, saved.labels, nil)
        warning = saved.warning.map { String($0.prefix(600)) }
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
        case uses = "Uses"
        case firstPassID = "FirstPassID"
        case warning = "Warning"
        case reading = "Reading"
        case loss = "Loss"
        case isTemporary = "Temporary"
    }
}

/// The tags of restic's snapshots.
public enum BackupTag {
    /// These three are followed by the backup's ID, the volume's name, and the host name of its node.
    public static let backup = "backup="
    public static let volume = "volume="
    public static let node = "node="
    /// These three tell the snapshots in the repository `cluster` apart.
    public static let state = "state"
    public static let images = "images"
    public static let sources = "sources"
    /// On the state of a cluster with a `BackupConfiguration.Takeover`: its time follows the first, and the second marks a confirmed one.
    public static let takeover = "takeover="
    public static let confirmed = "confirmed"
    /// On the state: `ClusterBackup.only` follows the first, and `true` or `false` the second.
    public static let only = "only="
    public static let complete = "complete="
    /// Not stored. It marks a snapshot in a listing that restic could not read.
    public static let unreadable = "unreadable"

    /// A tag with a value. restic splits tags at commas and trims white space, so such bytes are percent-encoded.
    public static func make(_ prefix: String, _ value: String) -> String {
        value.utf8.reduce(into: prefix) { tag, byte in
            let isPlain = (0x21...0x7E).contains(byte) && byte != UInt8(ascii: ",") && byte != UInt8(ascii: "%")
            tag += isPlain ? String(Unicode.Scalar(byte)) : "%" + Digest.hex([byte]).uppercased()
        }
    }
}

/// A snapshot as `restic snapshots --json` lists it.
public struct StoredSnapshot: Codable, Sendable, Equatable {
    /// What a user can do about a snapshot with `BackupTag.unreadable`.
    public static let adviceOnUnreadable =
        "If the error persists, delete the file whose name begins with this ID from the directory 'snapshots' there"

    public var id: String
    public var time: Timestamp
    /// See `BackupRepository.clusterID`.
    public var hostname: String?
    public var tags: [String]?

    public init(id: String, time: Timestamp, tags: [String]) { (self.id, self.time, self.tags) = (id, time, tags) }

    /// Nil for a snapshot that no cluster has made.
    public var backupID: String? { tags?.lazy.compactMap { $0.after(bytes: BackupTag.backup) }.first.map(String.init) }

    /// The value of a tag that `BackupTag.make` has written.
    public func value(of prefix: String) -> String? {
        guard var parts = tags?.lazy.compactMap({ $0.after(bytes: prefix) }).first?.split(byte: "%")[...] else {
            return nil
        }
        let first = Array((parts.popFirst() ?? "").utf8)
        let rest = parts.flatMap { (Digest.bytes(hex: $0.prefix(2).lowercased()) ?? []) + $0.dropFirst(2).utf8 }
        return String(decoding: first + rest, as: UTF8.self)
    }

    /// Whether it has this tag.
    public func has(_ tag: String) -> Bool { tags?.contains(tag) ?? false }
}
