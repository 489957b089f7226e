/// A node that builds images for the leader: an entry of `GET /cluster/builders`.
public struct BuildNode: Codable, Sendable, Equatable {
    public var id: String
    public var name: String
    /// Nil in a cluster with one architecture.
    public var architecture: String?
    /// True if no node of its architecture can build now, including this one.
    public var isUnavailable: Bool?

    public init(id: String, name: String, architecture: String? = nil) {
        self.id = id
        self.name = name
        self.architecture = architecture
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case architecture = "Architecture"
        case isUnavailable = "Unavailable"
    }
}
