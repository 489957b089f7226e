public import Platform

/// The record of a stack: its owner, its variables, and how git deploys it.
public struct StackSettings: ClusterObject {
    /// Whom a stack belongs to.
    public struct Owner: Codable, Sendable, Equatable, CustomStringConvertible {
        /// Nil for the administrators. The stack's services have the trust of this team in routes, groups and network policies.
        public var team: Team?
        /// The stack that a deployer has restored under this name.
        public var original: String?

        public init(team: Team?, original: String? = nil) {
            self.team = team
            self.original = original
        }

        public var description: String {
            guard let team else { return "administrators" }
            return Array(team.labels.keys) == [StackLabel.name] ? "deployers" : team.description
        }

        enum CodingKeys: String, CodingKey {
            case team = "Team"
            case original = "Original"
        }
    }

    /// A value for `${NAME}` in the Compose files, and for the environment of a stack without such files.
    public struct Variable: Codable, Sendable, Equatable {
        public var value: String
        /// Whether lists hide it, and a stack without Compose files gets it as a secret.
        public var isSecret: Bool
        /// True for a secret that processes get as a variable, which no service shows. An extra field.
        public var asVariable: Bool?

        /// Whether the node fills its value in when a container starts.
        public var isHidden: Bool { isSecret && asVariable == true }

        public init(_ value: String, isSecret: Bool) {
            self.value = value
            self.isSecret = isSecret
        }

        enum CodingKeys: String, CodingKey {
            case value = "Value"
            case isSecret = "Secret"
            case asVariable = "AsVariable"
        }
    }

    /// Marks a stack as the preview of a branch.
    public struct Preview: Codable, Sendable, Equatable {
        /// The stack whose repository has the branch.
        public var parent: String
        public var branch: String
        public var expiresAt: Timestamp
        /// True if it starts with a copy of the parent's data, and is isolated for that reason. The leader sets it once.
        public var hasData: Bool?

        public init(parent: String, branch: String, expiresAt: Timestamp) {
            self.parent = parent
            self.branch = branch
            self.expiresAt = expiresAt
        }

        enum CodingKeys: String, CodingKey {
            case parent = "Parent"
            case branch = "Branch"
            case expiresAt = "ExpiresAt"
            case hasData = "HasData"
        }
    }

    /// The data of a stack's previews, who may visit them, and when they sleep.
    public struct PreviewOptions: Codable, Sendable, Equatable {
        /// Whether new previews start with a copy of the stack's data.
        public var copiesData = false
        /// The variables and external secrets of the stack that previews with its data get; sorted.
        public var shared: [String] = []
        /// The option `allow` of all their routes.
        public var allow: String?
        /// The option `auth` of all their routes: the name of a secret.
        public var auth: String?
        /// The label `Label.sleep` of all their services.
        public var sleep: String?

        public init() {}

        enum CodingKeys: String, CodingKey {
            case copiesData = "CopiesData"
            case shared = "Shared"
            case allow = "Allow"
            case auth = "Auth"
            case sleep = "Sleep"
        }
    }

    public static let table = "stack-settings"

    /// The name of the stack.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// For all objects that git deploys. They also decide which tokens may use these settings.
    public var labels: [String: String] = [:]
    /// The branch that deploys the stack; nil for that of its last push, or at first `main` or `master`.
    public var branch: String?
    public var variables: [String: Variable] = [:]
    /// Previews get these in place of `variables`.
    public var previewVariables: [String: Variable] = [:]
    /// How long the preview of another branch stays after its last push; nil refuses other branches.
    public var previewSeconds: Int?
    public var previewOptions: PreviewOptions?
    /// The folder of the repository that has the project; nil for its top.
    public var folder: String?
    /// `X-Registry-Auth` by registry or git host, for base images, the images of services and submodules.
    public var logins: [String: String]?
    public var upstream: Upstream?
    public var preview: Preview?
    public var staging: Staging?
    /// The secret of the webhook that starts a look for newer images.
    public var imageWebhookSecret: String?
    /// The team's token that has chosen `labels`; nil if an administrator has chosen or confirmed them. An administrator's request
    /// confirms them with an empty text.
    public var claimant: String?
    /// Nil before the first deployment. The managers set it, and ignore it in requests.
    public var owner: Owner?
    /// The IDs of the networks that its deployers may attach its services to without reading them; sorted. The managers set it, and
    /// ignore it in requests.
    public var grantedNetworks: [String]?
    /// Marks the record of a removed stack, which keeps its variables until its data is deleted. It has the named volumes that the
    /// services mounted, because external ones lack the stack's label. The managers set it.
    public var keptForVolumes: [String]?

    public var name: String? { nil }
    /// The stack that this one belongs to, as its preview, its staging stack or its copy.
    public var parent: String? { isolatedFrom ?? owner?.original }

    /// Whether it has nothing but the owner.
    public var isBlank: Bool {
        var blank = StackSettings(of: id, at: createdAt)
        blank.version = version
        blank.updatedAt = updatedAt
        blank.owner = owner
        // Before the first deployment, a grant keeps other teams from taking the name.
        if owner != nil { blank.grantedNetworks = grantedNetworks }
        return self == blank
    }

    public init(of stack: String, at now: Timestamp) {
        id = stack
        createdAt = now
        updatedAt = now
    }

    /// The variables that one of its previews may read. Copied data has the stack's own passwords, so shared variables win.
    public func variables(of preview: Preview) -> [String: Variable] {
        let shared = preview.hasData == true ? previewOptions?.shared ?? [] : []
        return variables.filter { ["COMPOSE_FILE", "COMPOSE_PROFILES"].contains($0.key) }
            .merging(previewVariables) { $1 }.merging(variables.filter { shared.contains($0.key) }) { $1 }
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case labels = "Labels"
        case branch = "Branch"
        case variables = "Variables"
        case previewVariables = "PreviewVariables"
        case previewSeconds = "PreviewSeconds"
        case previewOptions = "PreviewOptions"
        case folder = "Folder"
        case logins = "Logins"
        case upstream = "Upstream"
        case preview = "Preview"
        case staging = "Staging"
        case imageWebhookSecret = "ImageWebhookSecret"
        case claimant = "Claimant"
        case owner = "Owner"
        case grantedNetworks = "GrantedNetworks"
        case keptForVolumes = "KeptForVolumes"
    }
}
