/// The health of an instance, or of a node and so of all that is on it. Coded as Consul spells it.
public struct CatalogCheck: Codable, Sendable, Hashable {
    /// From the best to the worst.
    public enum Status: String, Codable, Sendable, Hashable, Comparable, CaseIterable {
        case passing, warning, critical

        private var rank: Int {
            switch self {
            case .passing: 0
            case .warning: 1
            case .critical: 2
            }
        }

        public static func < (left: Status, right: Status) -> Bool { left.rank < right.rank }
    }

    /// The check that says whether a member's node is up.
    public static let nodeHealth = "serfHealth"
    /// The only check of an instance usually has the instance's ID behind this.
    static let usualPrefix = "service:"

    /// The node's name.
    public var node: String
    /// Unique on its node; case matters.
    public var id: String
    public var name: String
    public var status: Status
    public var notes: String
    /// The last output of the check.
    public var output: String
    /// The instance that it is about; empty if it is about the node.
    public var serviceID: String
    /// Of that instance: the catalog fills it in.
    public var serviceName: String
    /// Of that instance: the catalog fills them in.
    public var serviceTags: [String]
    /// `ttl`, `http`, ...; may be empty.
    public var type: String

    public init(
        node: String, id: String, name: String, status: Status, notes: String = "", output: String = "",
        serviceID: String = "", serviceName: String = "", serviceTags: [String] = [], type: String = ""
    ) {
        self.node = node
        self.id = id
        self.name = name
        self.status = status
        self.notes = notes
        self.output = output
        self.serviceID = serviceID
        self.serviceName = serviceName
        self.serviceTags = serviceTags
        self.type = type
    }

    enum CodingKeys: String, CodingKey {
        case node = "Node"
        case id = "CheckID"
        case name = "Name"
        case status = "Status"
        case notes = "Notes"
        case output = "Output"
        case serviceID = "ServiceID"
        case serviceName = "ServiceName"
        case serviceTags = "ServiceTags"
        case type = "Type"
    }

    /// Only the node and the ID are needed; without a status it is critical, as Consul has it.
    public init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        func text(_ key: CodingKeys) throws -> String { try values.decodeIfPresent(String.self, forKey: key) ?? "" }
        node = try values.decode(String.self, forKey: .node)
        id = try values.decode(String.self, forKey: .id)
        name = try text(.name)
        status = try values.decodeIfPresent(Status.self, forKey: .status) ?? .critical
        notes = try text(.notes)
        output = try text(.output)
        serviceID = try text(.serviceID)
        serviceName = try text(.serviceName)
        serviceTags = try values.decodeIfPresent([String].self, forKey: .serviceTags) ?? []
        type = try text(.type)
    }

    /// Whether its ID names the instance that it is about, so that it is found without an index.
    var hasUsualID: Bool {
        guard !serviceID.isEmpty, id.utf8.starts(with: Self.usualPrefix.utf8) else { return false }
        var whole = id
        var end = serviceID
        return whole.withUTF8 { bytes in end.withUTF8 { bytes.dropFirst(Self.usualPrefix.utf8.count).elementsEqual($0) }
        }
    }
}
