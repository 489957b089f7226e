public import Platform

/// A search for healthy instances of a service that clients of Consul save under a name (`/v1/query`).
public struct PreparedQuery: ClusterObject {
    public static let table = "prepared-query"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// Empty for a query that is found by its ID only. Of a template, the beginning of the names that it answers.
    public var queryName: String
    /// The ID of the session that it ends with; empty for none.
    public var session: String
    /// The ID of the token whose rights it has; empty for those of whoever runs it.
    public var tokenID: String
    /// Nil for a query that answers its own name only.
    public var template: Template?
    public var selection: Selection
    /// How long clients may keep the addresses that DNS gives for it, as its author wrote it; empty for the server's default.
    public var timeToLive: String
    /// The revision that created it; nil before the first change.
    public var createdIndex: UInt64?

    /// A template for all names has the empty one, so that there is only one.
    public var name: String? { queryName.isEmpty && template == nil ? nil : queryName }

    public init(id: String, createdAt: Timestamp, name: String = "", selection: Selection) {
        self.id = id
        self.createdAt = createdAt
        updatedAt = createdAt
        queryName = name
        (session, tokenID, timeToLive) = ("", "", "")
        self.selection = selection
    }

    /// Makes a query answer all names that begin with its own.
    public struct Template: Codable, Sendable, Equatable {
        /// Takes the name apart for `${match(N)}`; empty for none.
        public var pattern: String
        /// Whether tags that come out empty are left out.
        public var removesEmptyTags: Bool

        public init(pattern: String = "", removesEmptyTags: Bool = false) {
            (self.pattern, self.removesEmptyTags) = (pattern, removesEmptyTags)
        }

        enum CodingKeys: String, CodingKey {
            case pattern = "Pattern"
            case removesEmptyTags = "RemovesEmptyTags"
        }
    }

    /// The instances that are wanted.
    public struct Selection: Codable, Sendable, Equatable {
        public var service: String
        /// Whether instances with warnings are left out, too.
        public var isPassingOnly = false
        /// IDs of checks that do not count.
        public var ignoredChecks: [String] = []
        /// The node whose instances come first: its name, `_agent` for the one that is asked, `_ip` for the client's; empty for none.
        public var near = ""
        /// Tags that instances must have, or must not have if they begin with `!`.
        public var tags: [String] = []
        public var nodeMeta: [String: String] = [:]
        public var serviceMeta: [String: String] = [:]

        public init(service: String) { self.service = service }

        enum CodingKeys: String, CodingKey {
            case service = "Service"
            case isPassingOnly = "PassingOnly"
            case ignoredChecks = "IgnoredChecks"
            case near = "Near"
            case tags = "Tags"
            case nodeMeta = "NodeMeta"
            case serviceMeta = "ServiceMeta"
        }
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case queryName = "Name"
        case session = "Session"
        case tokenID = "TokenID"
        case template = "Template"
        case selection = "Selection"
        case timeToLive = "TimeToLive"
        case createdIndex = "CreatedIndex"
    }
}
