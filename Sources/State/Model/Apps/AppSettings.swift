public import Platform

/// The settings of the cluster for templates and newer images. There is at most one.
public struct AppSettings: ClusterObject {
    public static let table = "app-settings"
    /// The ID of the only one.
    public static let onlyID = "apps"
    /// Dokploy's templates, under the MIT licence.
    public static let defaultTemplates = "https://github.com/Dokploy/templates.git"

    public var id = AppSettings.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// A git address, or a folder that each manager has.
    public var templates = AppSettings.defaultTemplates
    /// Whether the leader looks for newer images once a day.
    public var looksDaily = true
    /// When it has last done so.
    public var lookedAt: Timestamp?

    public var name: String? { nil }

    public init(at now: Timestamp) {
        createdAt = now
        updatedAt = now
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case templates = "Templates"
        case looksDaily = "LooksDaily"
        case lookedAt = "LookedAt"
    }
}
