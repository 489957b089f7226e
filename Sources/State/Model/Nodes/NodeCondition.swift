/// A fault of a host that keeps its tasks from working, such as a full disk. The node's own checks find it.
public struct NodeCondition: Codable, Sendable, Hashable {
    /// The type of a condition. Unknown values are kept, and count like the known ones.
    public struct Kind: RawRepresentable, Codable, Sendable, Hashable {
        public let rawValue: String

        public init(rawValue: String) { self.rawValue = rawValue }

        public static let diskFull = Kind(rawValue: "disk-full")
        public static let diskReadOnly = Kind(rawValue: "disk-read-only")
        public static let noInodes = Kind(rawValue: "no-inodes")
        public static let diskHanging = Kind(rawValue: "disk-hanging")
        public static let memoryPressure = Kind(rawValue: "memory-pressure")
        public static let noProcesses = Kind(rawValue: "no-processes")
        public static let connectionTableFull = Kind(rawValue: "connection-table-full")
    }

    public var kind: Kind
    /// What is wrong, for people. It has no figures that change, because each change is written to the cluster's state.
    public var message: String

    public init(_ kind: Kind, message: String) {
        self.kind = kind
        self.message = message
    }

    enum CodingKeys: String, CodingKey {
        case kind = "Kind"
        case message = "Message"
    }
}
