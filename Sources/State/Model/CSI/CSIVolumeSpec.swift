/// What a user asks of a volume of a CSI plugin (Engine API `ClusterVolumeSpec`).
public struct CSIVolumeSpec: Codable, Sendable, Equatable {
    /// The nodes that may use it at one time.
    public enum Scope: String, Codable, Sendable, CaseIterable, AbsentWhenEmpty { case single, multi }

    /// The tasks that may use it at one time.
    public enum Sharing: String, Codable, Sendable, CaseIterable, AbsentWhenEmpty {
        case oneTask = "none"
        case readers = "readonly"
        case oneWriter = "onewriter"
        case all
    }

    /// `pause` gives it to no further task, and `drain` also stops those that have it.
    public enum Availability: String, Codable, Sendable, CaseIterable, AbsentWhenEmpty { case active, pause, drain }

    /// The file system on it.
    public struct FileSystem: Codable, Sendable, Equatable {
        public var type: String?
        public var mountFlags: [String]?

        public init(type: String? = nil, mountFlags: [String]? = nil) {
            (self.type, self.mountFlags) = (type, mountFlags)
        }

        enum CodingKeys: String, CodingKey {
            case type = "FsType"
            case mountFlags = "MountFlags"
        }
    }

    /// How tasks use it.
    public struct AccessMode: Codable, Sendable, Equatable {
        public var scope: Scope?
        public var sharing: Sharing?
        public var fileSystem: FileSystem?
        /// Present for a raw device, which is refused.
        public var block: [String: String]?

        public init(scope: Scope?, sharing: Sharing?, fileSystem: FileSystem) {
            (self.scope, self.sharing, self.fileSystem) = (scope, sharing, fileSystem)
        }

        enum CodingKeys: String, CodingKey {
            case scope = "Scope"
            case sharing = "Sharing"
            case fileSystem = "MountVolume"
            case block = "BlockVolume"
        }
    }

    /// A part of the storage system, such as a zone.
    public struct Topology: Codable, Sendable, Equatable {
        public var segments: [String: String]?

        public init(_ segments: [String: String]) { self.segments = segments }

        /// Whether a node with these segments is in it. Keys are compared without case.
        public func contains(_ node: [String: String]) -> Bool {
            (segments ?? [:]).allSatisfy { key, value in
                node.contains { $0.key.lowercased() == key.lowercased() && $0.value == value }
            }
        }

        enum CodingKeys: String, CodingKey { case segments = "Segments" }
    }

    /// Where it is to be created.
    public struct Accessibility: Codable, Sendable, Equatable {
        public var requisite: [Topology]?
        public var preferred: [Topology]?

        public init(requisite: [Topology]?, preferred: [Topology]?) {
            (self.requisite, self.preferred) = (requisite, preferred)
        }

        enum CodingKeys: String, CodingKey {
            case requisite = "Requisite"
            case preferred = "Preferred"
        }
    }

    /// Bytes. 0 leaves the choice to the plugin.
    public struct Capacity: Codable, Sendable, Equatable {
        public var required: Int64?
        public var limit: Int64?

        public init(required: Int64?, limit: Int64? = nil) { (self.required, self.limit) = (required, limit) }

        enum CodingKeys: String, CodingKey {
            case required = "RequiredBytes"
            case limit = "LimitBytes"
        }
    }

    /// A secret of the cluster that the plugin gets under a key.
    public struct SecretReference: Codable, Sendable, Equatable {
        public var key: String
        /// Its name or ID.
        public var secret: String

        public init(key: String, secret: String) { (self.key, self.secret) = (key, secret) }

        enum CodingKeys: String, CodingKey {
            case key = "Key"
            case secret = "Secret"
        }
    }

    /// It is stored, and has no effect.
    public var group: String?
    public var accessMode: AccessMode?
    public var accessibility: Accessibility?
    public var capacity: Capacity?
    public var secrets: [SecretReference]?
    public var availability: Availability?

    public init() {}

    public var scope: Scope { accessMode?.scope ?? .single }
    public var sharing: Sharing { accessMode?.sharing ?? .oneTask }
    public var requiredBytes: Int64 { capacity?.required ?? 0 }

    enum CodingKeys: String, CodingKey {
        case group = "Group"
        case accessMode = "AccessMode"
        case accessibility = "AccessibilityRequirements"
        case capacity = "CapacityRange"
        case secrets = "Secrets"
        case availability = "Availability"
    }
}

/// The body of `POST /volumes/create` for such a volume.
public struct CSIVolumeRequest: Codable, Sendable, Equatable {
    public var name: String?
    /// The name of the plugin.
    public var driver: String?
    /// The plugin's own parameters.
    public var options: [String: String]?
    public var labels: [String: String]?
    public var spec: CSIVolumeSpec?

    public init(name: String?, driver: String?, spec: CSIVolumeSpec?) {
        (self.name, self.driver, self.spec) = (name, driver, spec)
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case driver = "Driver"
        case options = "DriverOpts"
        case labels = "Labels"
        case spec = "ClusterVolumeSpec"
    }
}
