public import Platform

/// One numbered version of a stack, and how far its rollout has come. Its settings are in a `ReleaseContent`.
public struct StackRelease: ClusterObject {
    /// How far a release has come.
    public enum State: String, Codable, Sendable {
        /// The leader creates and updates its objects.
        case applying
        /// All objects are written, and the leader waits for the tasks.
        case settling
        case done
        case failed
        /// A later release was made before this one ended.
        case replaced
    }

    /// The commit that a release was built from.
    public struct Source: Codable, Sendable, Equatable {
        public var commit: String
        public var branch: String?

        public init(commit: String, branch: String?) {
            self.commit = commit
            self.branch = branch
        }

        enum CodingKeys: String, CodingKey {
            case commit = "Commit"
            case branch = "Branch"
        }
    }

    public static let table = "stack-release"
    /// How many are kept of each stack.
    public static let limit = 10

    /// `STACK.NUMBER`
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var stack: String
    /// Counts the releases of the stack from 1.
    public var number: Int
    /// For a rollback, the release that it returns to. Otherwise its own number.
    public var origin: Int
    public var author: String?
    /// The token with whose rights it is rolled out; nil for an author who may do everything.
    public var tokenID: String?
    /// The labels that all its services have. They decide which tokens may see it.
    public var labels: [String: String] = [:]
    /// The action that made it: `deploy`, `push`, `rollback to 3`.
    public var reason: String
    public var source: Source?
    /// For a release from local files: the commit that was checked out, with `dirtySuffix` if files differed from it. Unlike `source`,
    /// the managers do not have this commit.
    public var checkout: String?
    /// The ID of the template that the stack is installed from.
    public var template: String?
    /// The images of its services, with digests where these are known. Sorted.
    public var images: [String] = []
    /// Those of its images that the stack builds. The cluster also knows them by the tag `release-NUMBER`.
    public var builtImages: [String] = []
    /// The names of its services, and of the others that it keeps. Nil if an earlier version has written it.
    public var services: [String]?
    /// The names of the services that others await as healthy; nil for none.
    public var healthyDependencies: [String]?
    /// The names of its secrets and configs.
    public var files: [String] = []
    /// The same for two releases with the same settings and images.
    public var digest = ""
    public var state = State.applying
    /// The IDs of the services that the leader waits for; nil until all objects are written.
    public var awaited: [String]?
    /// Why it failed, and what to do.
    public var failure: String?
    /// The release that replaced it, or that rolls it back.
    public var successor: Int?
    public var endedAt: Timestamp?
    /// Nil unless it changes an image or runs a one-time service, and is no rollback.
    public var data: ReleaseData?
    /// Nil unless it is a rollback with data.
    public var dataRollback: DataRollback?
    /// The name of the file in which the managers keep its source.
    public var sourceID: String?
    /// The effects that need a user's agreement, such as a route that loses its login; nil for none.
    public var hazards: [String]?
    /// The limit of each of its waits in nanoseconds; nil for `defaultTimeout`.
    public var timeout: Int64?
    /// For a release that leaves the stack half deployed, such as an edit: the failed release that is neither completed nor taken back.
    public var incomplete: Int?

    /// The limit of each wait, unless the user has chosen one.
    public static let defaultTimeout: Duration = .seconds(300)

    /// Marks a `checkout` with uncommitted changes, as `git describe` does.
    public static let dirtySuffix = "-dirty"

    /// The abbreviated commit of `source` or `checkout`.
    public var shortCommit: String? { (source?.commit ?? checkout).map { Self.abbreviated($0) } }

    /// The first digits of a commit, with its `dirtySuffix`.
    public static func abbreviated(_ commit: String, to digits: Int = 8) -> String {
        commit.prefix(digits) + (commit.hasSuffix(dirtySuffix) ? dirtySuffix : "")
    }

    public var name: String? { nil }
    public var isUnderWay: Bool { state == .applying || state == .settling }

    public init(stack: String, number: Int, reason: String, at now: Timestamp) {
        id = Self.id(of: stack, number)
        createdAt = now
        updatedAt = now
        self.stack = stack
        self.number = number
        origin = number
        self.reason = reason
    }

    /// The ID of a release, and of its content.
    public static func id(of stack: String, _ number: Int) -> String { "\(stack).\(number)" }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case stack = "Stack"
        case number = "Number"
        case origin = "Origin"
        case author = "Author"
        case tokenID = "TokenID"
        case labels = "Labels"
        case reason = "Reason"
        case source = "Source"
        case checkout = "Checkout"
        case template = "Template"
        case images = "Images"
        case builtImages = "BuiltImages"
        case services = "Services"
        case healthyDependencies = "HealthyDependencies"
        case files = "Files"
        case digest = "Digest"
        case state = "State"
        case awaited = "Awaited"
        case failure = "Failure"
        case successor = "Successor"
        case endedAt = "EndedAt"
        case data = "Data"
        case dataRollback = "DataRollback"
        case sourceID = "SourceID"
        case hazards = "Hazards"
        case timeout = "Timeout"
        case incomplete = "Incomplete"
    }
}
