public import Platform

/// The body of the requests that begin a move, a promotion or the restore of a backup.
public struct OperationRequest: Codable, Sendable, Equatable {
    /// The node that gets the volumes; nil lets the managers choose.
    public var target: String?
    /// For a move: bytes a second.
    public var bandwidth: Int64?
    /// For a move: gives the named volume the driver `martlet`, with these options.
    public var options: [String: String]?
    /// For a backup: the name of a new volume that gets its files.
    public var name: String?
    /// For a backup of a volume that services have replaced: the one of their current volumes that gets its files.
    public var volume: String?
    /// Whether the tasks may start without those of their volumes that have no copy, or no backup.
    public var allowsEmpty: Bool?
    /// For a backup: whether a database starts on the files as the backup has them, without loading a dump.
    public var startsAsIs: Bool?
    /// True asks what would happen, and changes nothing.
    public var isPlan: Bool?

    public init(target: String? = nil) { self.target = target }

    enum CodingKeys: String, CodingKey {
        case target = "Target"
        case bandwidth = "Bandwidth"
        case options = "DriverOpts"
        case name = "Name"
        case volume = "Volume"
        case allowsEmpty = "AllowEmpty"
        case startsAsIs = "AsIs"
        case isPlan = "Plan"
    }
}

/// A `VolumeOperation` as the API shows it.
public struct OperationSummary: Codable, Sendable, Equatable {
    public var id: String
    /// `move`, `conversion`, `promotion`, `restore` for a snapshot, `recovery` for a backup, or `undo`.
    public var kind: String
    public var volumes: [String]
    /// The slots that stop for it, such as `db.1`.
    public var slots: [String] = []
    /// The host names of its nodes.
    public var source: String
    public var target: String
    public var targetID: String
    public var phase: VolumeOperation.Phase
    public var error: String?
    /// Bytes of the volumes; nil if they were not counted yet.
    public var size: Int64?
    public var received: Int64?
    /// For a promotion: the age of the oldest of the copies, in seconds.
    public var age: Double?
    /// Whether both nodes have cleaned up after it.
    public var isSettled = false
    /// The slots that load a dump after it.
    public var loads: [String]?
    /// In the answer to the request for a recovery: the `ClusterBackup` that is restored, and the data that does not come from it.
    public var backupID: String?
    public var warnings: [String]?
    /// For an undo: when its restore began.
    public var restoredAt: Timestamp?

    public init(_ operation: VolumeOperation, source: String, target: String) {
        id = operation.id
        kind = operation.course.name
        loads = operation.loads?.map(\.slot)
        volumes = operation.volumes.map(\.shortName)
        (self.source, self.target, targetID) = (source, target, operation.targetID)
        (phase, error) = (operation.phase, operation.error)
        if case .undo(let restores) = operation.kind { restoredAt = restores.values.first?.time }
        let sizes = operation.volumes.compactMap(\.size)
        size = sizes.count == volumes.count ? sizes.reduce(0, &+) : nil
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case kind = "Kind"
        case volumes = "Volumes"
        case slots = "Slots"
        case source = "Source"
        case target = "Target"
        case targetID = "TargetID"
        case phase = "Phase"
        case error = "Error"
        case size = "Size"
        case received = "Received"
        case age = "Age"
        case isSettled = "Settled"
        case loads = "Loads"
        case backupID = "BackupID"
        case warnings = "Warnings"
        case restoredAt = "RestoredAt"
    }
}

/// A standby copy in `VolumeSummary`.
public struct CopySummary: Codable, Sendable, Equatable {
    /// The host name of its node.
    public var node: String
    /// Seconds since the moment that it shows; nil if it is not complete, or its node is not connected.
    public var age: Double?
    /// `ok`, `copying` or `node down`.
    public var status: String

    public init(node: String, age: Double?, status: String) {
        self.node = node
        self.age = age
        self.status = status
    }

    enum CodingKeys: String, CodingKey {
        case node = "Node"
        case age = "Age"
        case status = "Status"
    }
}
