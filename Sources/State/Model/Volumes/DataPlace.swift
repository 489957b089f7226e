public import Platform

/// One element of `GET /cluster/data`: a place where a service keeps data.
public struct DataPlace: Codable, Sendable, Equatable {
    /// What holds the data.
    public enum Kind: String, Codable, Sendable {
        case volume
        case anonymousVolume = "anonymous volume"
        case folder, file
        /// A folder on a network file system, or below a `shared-path`.
        case sharedFolder = "shared folder"
        /// A volume of a plugin, or one with driver options.
        case externalVolume = "external volume"
        /// The container's own files, which are lost with its task.
        case container
    }

    /// The path of the node's route that answers with the bytes which each running container of a task has written, by its ID.
    public static let writtenPath = "/written"
    /// Bytes of a container's own files from which it is listed.
    public static let listedContainerSize: Int64 = 100_000_000

    public var service: String
    public var stack: String?
    /// The path in the container.
    public var path: String
    public var kind: Kind
    /// The volume's name, or the path on the node; nil for a container.
    public var source: String?
    /// The host name of the node; nil if the data is on none.
    public var node: String?
    /// Bytes; nil if they were not counted.
    public var size: Int64?
    /// The host names of the nodes with a complete standby copy.
    public var copies: [String] = []
    public var lastBackup: Timestamp?
    /// Why backups do not save it; nil if they do.
    public var unsaved: String?
    /// The last drill of its stack.
    public var lastDrill: Timestamp?
    public var drillResult: Drill.Result?
    /// Set if its service archives it in place of backups. The last backup and the last drill are then those of the archive.
    public var archive: ArchiveStatus?

    public init(of service: ServiceSpec, at path: String, _ kind: Kind) {
        self.service = service.name ?? ""
        stack = service.stack
        self.path = path
        self.kind = kind
    }

    enum CodingKeys: String, CodingKey {
        case service = "Service"
        case stack = "Stack"
        case path = "Path"
        case kind = "Kind"
        case source = "Source"
        case node = "Node"
        case size = "Size"
        case copies = "Copies"
        case lastBackup = "LastBackup"
        case unsaved = "NotSaved"
        case lastDrill = "LastDrill"
        case drillResult = "DrillResult"
        case archive = "Archive"
    }
}
