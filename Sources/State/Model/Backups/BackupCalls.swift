public import Platform

/// The leader's request that a node back up volumes as of one moment. The answer has a `SavedVolume` for each.
public struct VolumeBackupRequest: Codable, Sendable, Equatable {
    /// One of the volumes.
    public struct Item: Codable, Sendable, Equatable {
        public var name: String
        public var tags: [String]
        /// The snapshot of its last backup. Files that have not changed since are not read.
        public var parent: String?
        /// Whether its containers may be paused.
        public var mayPause: Bool
        /// For a folder: the node counts its bytes first, and reads no file if there are more.
        public var sizeLimit: Int64?

        public init(name: String, tags: [String], parent: String?, mayPause: Bool) {
            (self.name, self.tags, self.parent, self.mayPause) = (name, tags, parent, mayPause)
        }
    }

    public static let path = "/backups"

    public var repository: BackupRepository
    public var items: [Item]
    /// The shell commands that run first, by the ID of the container.
    public var commands: [String: String]
    /// How long each of them may run.
    public var commandSeconds: [String: Int64]?

    public init(_ items: [Item], commands: [String: String], to repository: BackupRepository) {
        (self.items, self.commands, self.repository) = (items, commands, repository)
    }
}

/// A node's report on a volume that it has backed up.
public struct SavedVolume: Codable, Sendable, Equatable {
    /// The ID of the snapshot, or its beginning.
    public var snapshotID: String
    public var size: Int64
    public var labels: [String: String]
    public var method: VolumeBackup.Method
    /// True if the size exceeds the item's `sizeLimit`. There is no snapshot then.
    public var isTooLarge: Bool?
    /// See `VolumeBackup.firstPassID`. It may be only the beginning of the ID.
    public var firstPassID: String?
    /// See `VolumeBackup.warning`.
    public var warning: String?

    public init(snapshotID: String, size: Int64, labels: [String: String], method: VolumeBackup.Method) {
        (self.snapshotID, self.size, self.labels, self.method) = (snapshotID, size, labels, method)
    }
}

/// An image in a backup.
public struct BackupImage: Codable, Sendable, Hashable {
    public var name: String
    public var digest: String
    /// Whether the name means this image, and is to do so after a restore.
    public var isNamed: Bool
    /// For an image that its registry no longer has: the digest under which it was pulled, which may be that of a list of manifests.
    public var origin: String?

    public init(name: String, digest: String, isNamed: Bool) {
        (self.name, self.digest, self.isNamed) = (name, digest, isNamed)
    }
}

/// The answer of `GET /cluster/backups`.
public struct BackupListing: Codable, Sendable, Equatable {
    /// A `ClusterBackup`.
    public struct Entry: Codable, Sendable, Equatable {
        public var id: String
        public var createdAt: Timestamp
        public var phase: ClusterBackup.Phase
        /// The number of volumes that it has saved, and the bytes of their files.
        public var volumes: Int
        public var size: Int64
        public var failures: [String]
        /// See `ClusterBackup.leftOut`.
        public var leftOut: [String]?
        /// `the stack shop` or `the volume data`; nil for a backup of the whole cluster.
        public var only: String?
        /// Nil unless a part of it is damaged, or may be. `failures` names that part.
        public var damage: BackupDamage.Extent?
        /// The warnings of its volumes; nil for none.
        public var warnings: [String]?
        /// See `ClusterBackup.pin`.
        public var pin: String?

        public init(_ backup: ClusterBackup, saved: [VolumeBackup]) {
            (id, createdAt, phase, failures) = (
                backup.id, backup.createdAt, backup.phase, backup.failures.map(\.message)
            )
            (volumes, size) = (saved.count, saved.compactMap(\.volume.size).reduce(0, &+))
            leftOut = backup.leftOut
            only = backup.only
            pin = backup.pin
            damage = backup.failures.contains { $0.isLost == true } ? .damaged : nil
            let all = saved.compactMap { row in row.warning.map { "\(row.displayName) on \(row.hostname): \($0)" } }
            warnings = all.isEmpty ? nil : all
        }

        /// Whether it has all data that no label excludes.
        public var isComplete: Bool { phase == .done && failures.isEmpty && leftOut == nil }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case createdAt = "CreatedAt"
            case phase = "Phase"
            case volumes = "Volumes"
            case size = "Size"
            case failures = "Failures"
            case leftOut = "LeftOut"
            case only = "Only"
            case damage = "Damage"
            case pin = "Pin"
            case warnings = "Warnings"
        }
    }

    /// A part of the running backup that is being saved.
    public struct Step: Codable, Sendable, Equatable {
        public var subject: String
        /// The bytes that were read so far.
        public var bytes: Int64?

        public init(_ subject: String, bytes: Int64? = nil) { (self.subject, self.bytes) = (subject, bytes) }

        enum CodingKeys: String, CodingKey {
            case subject = "Subject"
            case bytes = "Bytes"
        }
    }

    /// The settings, with defaults filled in and without secrets. Nil if backups were never set up.
    public var settings: BackupSettings?
    public var nextAt: Timestamp?
    /// Oldest first.
    public var backups: [Entry] = []
    public var steps: [Step] = []
    public var warnings: [String] = []
    /// After the restore of a cluster: the number of volumes that are being restored, or are about to be.
    public var restoring = 0
    /// After the restore of a cluster, until backups are turned on: every place that it had.
    public var places: [RecoveredPlace]?
    /// The dumps that restores have yet to load; nil for none.
    public var loads: [DumpLoad.Status]?
    /// While backups are not set up: the number of places of data. Nil if there are none, or the reminder is off.
    public var unsavedPlaces: Int?
    /// The archives that services keep themselves; nil for none.
    public var archives: [ArchiveStatus]?
    /// In the answer to a change of the settings: the workers that cannot open the target.
    public var targetWarnings: [String]?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case settings = "Settings"
        case nextAt = "NextAt"
        case backups = "Backups"
        case steps = "Steps"
        case warnings = "Warnings"
        case restoring = "Restoring"
        case places = "Places"
        case loads = "Loads"
        case unsavedPlaces = "UnsavedPlaces"
        case archives = "Archives"
        case targetWarnings = "TargetWarnings"
    }
}

/// One element of the answer to `POST /swarm/backups`: a backup as its target lists it.
public struct StoredBackup: Codable, Sendable, Equatable {
    public var id: String
    /// When its state was saved.
    public var time: Timestamp
    /// These two are as in `BackupListing.Entry`. Backups of version 0.4.0 and earlier do not say.
    public var only: String?
    public var isComplete: Bool?

    /// Nil for a snapshot that is not the state of a backup.
    public init?(_ snapshot: StoredSnapshot) {
        guard let id = snapshot.backupID, snapshot.has(BackupTag.state) else { return nil }
        self.id = id
        time = snapshot.time
        only = snapshot.value(of: BackupTag.only)
        isComplete = snapshot.value(of: BackupTag.complete).flatMap(Bool.init)
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case time = "Time"
        case only = "Only"
        case isComplete = "Complete"
    }
}

/// The body of `POST /swarm/recover` and `POST /swarm/backups`.
public struct RecoveryRequest: Codable, Sendable, Equatable {
    public var target: BackupTarget
    public var passphrase: String
    /// Nil for the newest backup.
    public var backupID: String?
    /// See `BackupConfiguration.restoresToSameHosts`.
    public var restoresToSameHosts: Bool?
    /// See `OperationRequest.startsAsIs`.
    public var startsAsIs: Bool?
    public var advertiseAddress: String?
    public var dataPathAddress: String?

    public init(_ target: BackupTarget, passphrase: String) { (self.target, self.passphrase) = (target, passphrase) }

    enum CodingKeys: String, CodingKey {
        case target = "Target"
        case passphrase = "Passphrase"
        case backupID = "BackupID"
        case restoresToSameHosts = "SameHosts"
        case startsAsIs = "AsIs"
        case advertiseAddress = "AdvertiseAddr"
        case dataPathAddress = "DataPathAddr"
    }
}
