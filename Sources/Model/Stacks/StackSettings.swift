public import Platform

/// The settings of a stack that are not in its files: its variables, and how git deploys it.
public struct StackSettings: ClusterObject {
    /// A value for `${NAME}` in the Compose files, and for the environment of a stack without such files.
    public struct Variable: Codable, Sendable, Equatable {
        public var value: String
        /// Whether lists hide it, and a stack without Compose files gets it as a secret.
        public var isSecret: Bool

        public init(_ value: String, isSecret: Bool) {
            self.value = value
            self.isSecret = isSecret
        }

        enum CodingKeys: String, CodingKey {
            case value = "Value"
            case isSecret = "Secret"
        }
    }

    /// A repository elsewhere, whose branch the leader deploys whenever it changes.
    public struct Upstream: Codable, Sendable, Equatable {
        /// With the password for the repository, if it needs one. The API hides that.
        public var url: String
        public var intervalSeconds: Int
        /// The access token with whose rights the branch is deployed. The API never shows it.
        public var token: String?
        /// The last commit that was tried.
        public var commit: String?
        /// Why the last look at the repository, or the deployment of `commit`, has failed.
        public var problem: String? { didSet { statedFailedCommit = nil } }
        private var statedFailedCommit: Bool?

        /// Whether `problem` is that of `commit`, and not of reading the repository. Setting `problem` clears it.
        public var hasCommitFailed: Bool {
            get { statedFailedCommit ?? ReleasedSentences.isFailedCommit(problem) }
            set { statedFailedCommit = newValue ? true : nil }
        }

        public init(url: String, intervalSeconds: Int, token: String) {
            self.url = url
            self.intervalSeconds = intervalSeconds
            self.token = token
        }

        /// The URL without its user and password.
        public var shownURL: String { PrivateURL(url).description }

        enum CodingKeys: String, CodingKey {
            case url = "URL"
            case intervalSeconds = "IntervalSeconds"
            case token = "Token"
            case commit = "Commit"
            case problem = "Problem"
            case statedFailedCommit = "CommitFailed"
        }
    }

    /// Marks a stack as the preview of a branch.
    public struct Preview: Codable, Sendable, Equatable {
        /// The stack whose repository has the branch.
        public var parent: String
        public var branch: String
        public var expiresAt: Timestamp

        public init(parent: String, branch: String, expiresAt: Timestamp) {
            self.parent = parent
            self.branch = branch
            self.expiresAt = expiresAt
        }

        enum CodingKeys: String, CodingKey {
            case parent = "Parent"
            case branch = "Branch"
            case expiresAt = "ExpiresAt"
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
    /// Previews get these, and none of `variables`.
    public var previewVariables: [String: Variable] = [:]
    /// How long the preview of another branch stays after its last push; nil refuses other branches.
    public var previewSeconds: Int?
    public var upstream: Upstream?
    public var preview: Preview?
    /// The team's token that has chosen `labels`; nil if an administrator has chosen or confirmed them. An administrator's request
    /// confirms them with an empty text.
    public var claimant: String?

    public var name: String? { nil }

    public init(of stack: String, at now: Timestamp) {
        id = stack
        createdAt = now
        updatedAt = now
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
        case upstream = "Upstream"
        case preview = "Preview"
        case claimant = "Claimant"
    }
}
