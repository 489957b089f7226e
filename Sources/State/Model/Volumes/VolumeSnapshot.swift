public import Platform

/// A read-only state of a volume of the driver `martlet`.
public struct VolumeSnapshot: Codable, Sendable, Equatable {
    /// Why it was taken.
    public enum Kind: String, Codable, Sendable {
        case manual, scheduled
        /// Before a service started with another image, command or variables. It has a name if a release has asked for it.
        case update
        /// Before another snapshot was restored.
        case restore
        /// For a standby copy or a move. Users do not see these.
        case copy
    }

    /// Hexadecimal digits.
    public var id: String
    public var name: String?
    public var kind: Kind
    public var createdAt: Timestamp

    public init(id: String, name: String? = nil, kind: Kind, createdAt: Timestamp) {
        self.id = id
        self.name = name
        self.kind = kind
        self.createdAt = createdAt
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case kind = "Kind"
        case createdAt = "CreatedAt"
    }

    /// Whether users mean it by this name or ID.
    public func isCalled(_ reference: String) -> Bool { kind != .copy && (id == reference || name == reference) }
}

/// The body of `POST /cluster/volumes/{name}/snapshots` and `/clone`.
public struct SnapshotRequest: Codable, Sendable, Equatable {
    /// The name of the new snapshot, or of the new volume.
    public var name: String?
    /// For a clone: the snapshot; nil for the present state.
    public var snapshot: String?

    public init(name: String?, snapshot: String? = nil) {
        self.name = name
        self.snapshot = snapshot
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case snapshot = "Snapshot"
    }
}

/// The leader's request that a node take snapshots of one moment before a release. The answer has one for each volume.
public struct ReleaseSnapshotRequest: Codable, Sendable, Equatable {
    public static let path = "/release-snapshots"

    /// The names of the volumes.
    public var volumes: [String]
    /// The number of the release.
    public var release: Int

    public init(volumes: [String], release: Int) {
        self.volumes = volumes
        self.release = release
    }
}

/// The leader's request that a node clone volumes of the driver `martlet` as of one moment. It does nothing if all clones exist.
public struct CloneRequest: Codable, Sendable, Equatable {
    public static let path = "/clones"

    /// A new volume, and the name of its original.
    public struct Clone: Codable, Sendable, Equatable {
        public var source: String
        public var name: String
        public var labels: [String: String]

        public init(of source: String, name: String, labels: [String: String]) {
            self.source = source
            self.name = name
            self.labels = labels
        }
    }

    public var clones: [Clone]

    public init(_ clones: [Clone]) { self.clones = clones }
}
