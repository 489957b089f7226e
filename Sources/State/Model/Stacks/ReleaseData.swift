public import Platform

/// The data of a stack as it was saved before a release changed an image or ran a one-time service.
public struct ReleaseData: Codable, Sendable, Equatable {
    /// A volume or a folder of the stack.
    public struct Place: Codable, Sendable, Equatable {
        public var name: String
        /// Its name and its node, for messages.
        public var title: String
        public var source: Source

        public init(name: String, title: String, source: Source) {
            self.name = name
            self.title = title
            self.source = source
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case title = "Title"
            case source = "Source"
        }
    }

    /// Where the data of a place was saved.
    public enum Source: Codable, Sendable, Equatable {
        case snapshot(id: String, lineage: String)
        /// The ID of a `VolumeBackup`.
        case backup(id: String)
        case unsaved(reason: String)
    }

    /// Begins the names of the snapshots, and is followed by the number of the release.
    public static let snapshotPrefix = "before-release-"

    /// The `ClusterBackup` of the stack, if it has places without snapshots. It is kept as long as the release.
    public var backupID: String?
    public var places: [Place] = []
    /// When the saving began, so no place has older data. Nil until all is saved, and the release changes nothing before that.
    public var savedAt: Timestamp?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case backupID = "BackupID"
        case places = "Places"
        case savedAt = "SavedAt"
    }
}
