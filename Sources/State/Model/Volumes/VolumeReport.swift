package import Platform

/// All named volumes of a node, as its agent reports them.
public struct VolumeReport: Codable, Sendable, Equatable {
    /// The most volumes in a report.
    public static let limit = 5_000

    /// Identifies the node's data folder. It stays the same when the node leaves and joins again.
    public var engineID: String
    /// Sorted by name.
    public var volumes: [NodeVolume]
    /// The standby copies that it keeps; nil if it cannot tell.
    public var standbys: [Standby]?
    /// The last step of each operation in its orders, by the operation's ID.
    public var steps: [String: VolumeOperation.Step]?
    /// Nil if it has no plugin, and claims no such volume.
    public var csi: CSIReport?
    /// The directories of its host that the leader has asked for.
    public var folders: FolderReport?

    /// A standby copy on the node.
    public struct Standby: Codable, Sendable, Equatable {
        /// The volume that it is a copy of. Its `lineage` is always set.
        public var volume: NodeVolume
        public var isComplete: Bool

        public init(_ volume: NodeVolume, isComplete: Bool) {
            self.volume = volume
            self.isComplete = isComplete
        }
    }

    public init(engineID: String, volumes: [NodeVolume]) {
        self.engineID = engineID
        self.volumes = volumes
    }
}

/// A volume, as its node describes it.
public struct NodeVolume: Codable, Sendable, Equatable {
    /// Why a volume was given another name.
    public enum SetAside: String, Codable, Sendable {
        /// Another node has the same data, or newer data.
        case moved
        /// A copy was promoted in its place. It may have writes which that copy lacks.
        case diverged
        /// A backup was restored in its place.
        case replaced
    }

    public var name: String
    /// Nil if its data is on the node. Otherwise see `mounting(driver:options:)`.
    public var mounting: String?
    /// Bytes of its files; nil until they are counted.
    public var size: Int64?
    /// For an anonymous volume that outlives its task: the slot whose tasks use it, such as `shop_db.1`.
    public var owner: String?
    /// For such a volume: its path in the container.
    public var target: String?
    /// Names of some containers that mount it and belong to no service.
    public var containers: [String]?
    /// See `VolumeLabel.reported(_:with:)`; nil for none.
    public var labels: [String: String]?
    /// For the driver `martlet`: the ID of its `VolumeCopies`, and its options.
    public var lineage: String?
    public var options: [String: String]?
    /// True if the node knows the volume, and does not find its data.
    public var isLost: Bool?
    public var setAside: SetAside?
    /// For a folder of the node; nil until the node has reported it.
    public var folderKind: FolderKind?
    /// For the kind `system`: true if it is a directory that could hold data, unlike a socket, a device or a single file.
    public var isSystemDirectory: Bool?

    public init(name: String, mounting: String? = nil, owner: String? = nil, labels: [String: String]? = nil) {
        self.labels = labels
        self.name = name
        self.mounting = mounting
        self.owner = owner
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case mounting = "Mounting"
        case size = "Size"
        case owner = "Owner"
        case target = "Target"
        case containers = "Containers"
        case labels = "Labels"
        case lineage = "Lineage"
        case options = "Options"
        case isLost = "Lost"
        case setAside = "SetAside"
        case folderKind = "FolderKind"
        case isSystemDirectory = "SystemDirectory"
    }

    /// The driver's name, or `folder`.
    public var driver: String {
        guard !isFolder else { return "folder" }
        return mounting.map { String($0.cut(byte: " ").before) } ?? (lineage == nil ? "local" : VolumeSettings.driver)
    }

    /// The name for messages. That of an anonymous volume has 64 digits.
    public var shortName: String { owner == nil ? name : String(name.prefix(12)) }

    /// The driver and a digest of its options, which may contain passwords; nil for the local driver without options, and for
    /// the driver `martlet`.
    public static func mounting(driver: String?, options: [String: String]?) -> String? {
        let driver = driver.flatMap { $0.isEmpty ? nil : $0 } ?? "local"
        let pairs = (options ?? [:]).map { Array("\($0.key)=\($0.value)".utf8) + [0] }
        guard driver != VolumeSettings.driver, driver != "local" || !pairs.isEmpty else { return nil }
        let digest = Digest.sha256(Array(pairs.sorted { $0.lexicographicallyPrecedes($1) }.joined()))
        return "\(driver) \(Digest.hex(digest.prefix(8)))"
    }
}

extension NodeVolume {
    /// Marks volumes that were made without a name (Engine API 1.42).
    package static let anonymousLabel = "com.docker.volume.anonymous"

    /// The anonymous volume of a slot at a path. Two containers that are created at once agree on its name.
    package init(ownedBy owner: String, at target: String) {
        self.init(
            name: Digest.hex(Digest.sha256(Array("\(owner)\0\(target)".utf8))), owner: owner,
            labels: [Self.anonymousLabel: "", Label.volumeOwner.name: owner, Label.volumeTarget.name: target])
        self.target = target
    }
}

extension NodeVolume.SetAside {
    /// The end of the name of data that is set aside at a time, such as `old-20260102-030405`.
    package static func suffix(at time: Timestamp) -> String {
        let digits = "\(time)".filter(\.isNumber)
        return "old-\(digits.prefix(8))-\(digits.dropFirst(8).prefix(6))"
    }
}
