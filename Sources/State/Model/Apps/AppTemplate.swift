/// A template of an application in Dokploy's format, as its folder has it. A release keeps the one that it was made from.
public struct AppTemplate: Codable, Sendable, Equatable {
    /// What lists show of a template: the members of its `meta.json`.
    public struct Summary: Codable, Sendable, Equatable {
        /// The name of its folder.
        public var id: String
        public var name: String?
        public var version: String?
        public var description: String?
        public var tags: [String]?
        /// True for a template that comes with Martlet.
        public var isBuiltIn: Bool?

        public init(id: String) { self.id = id }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case name = "Name"
            case version = "Version"
            case description = "Description"
            case tags = "Tags"
            case isBuiltIn = "BuiltIn"
        }
    }

    public static let settingsFile = "template.toml"
    public static let composeFile = "docker-compose.yml"

    public var summary: Summary
    /// The text of `settingsFile`.
    public var settings: String
    /// The text of `composeFile`.
    public var compose: String
    /// The texts in its directory `files`, by their paths from the template's directory; nil if it has none.
    public var files: [String: String]?

    public init(_ summary: Summary, settings: String, compose: String) {
        self.summary = summary
        self.settings = settings
        self.compose = compose
    }

    enum CodingKeys: String, CodingKey {
        case summary = "Summary"
        case settings = "Settings"
        case compose = "Compose"
        case files = "Files"
    }
}
