import Platform

/// All named volumes of a node, as its agent reports them.
public struct VolumeReport: Codable, Sendable, Equatable {
    /// The most volumes in a report.
    public static let limit = 5_000

    /// Identifies the node's data folder. It stays the same when the node leaves and joins again.
    public var engineID: String
    /// Sorted by name.
    public var volumes: [NodeVolume]

    public init(engineID: String, volumes: [NodeVolume]) {
        self.engineID = engineID
        self.volumes = volumes
    }
}

/// A volume, as its node describes it.
public struct NodeVolume: Codable, Sendable, Equatable {
    public var name: String
    /// Nil for a plain folder of the node. Otherwise see `mounting(driver:options:)`.
    public var mounting: String?
    /// Bytes of its files; nil until they are counted.
    public var size: Int64?
    /// For an anonymous volume of a stack: the slot whose tasks use it, such as `shop_db.1`.
    public var owner: String?
    /// Names of some containers that mount it and belong to no service.
    public var containers: [String]?
    /// See `VolumeLabel.reported(_:with:)`; nil for none.
    public var labels: [String: String]?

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
        case containers = "Containers"
        case labels = "Labels"
    }

    /// The driver's name.
    public var driver: String { mounting.map { String($0.cut(byte: " ").before) } ?? "local" }

    /// The name for messages. That of an anonymous volume has 64 digits.
    public var shortName: String { owner == nil ? name : String(name.prefix(12)) }

    /// The driver and a digest of its options, which may contain passwords; nil for the local driver without options.
    public static func mounting(driver: String?, options: [String: String]?) -> String? {
        let driver = driver.flatMap { $0.isEmpty ? nil : $0 } ?? "local"
        let pairs = (options ?? [:]).map { Array("\($0.key)=\($0.value)".utf8) + [0] }
        guard driver != "local" || !pairs.isEmpty else { return nil }
        let digest = Digest.sha256(Array(pairs.sorted { $0.lexicographicallyPrecedes($1) }.joined()))
        return "\(driver) \(Digest.hex(digest.prefix(8)))"
    }
}
