/// A worker that builds images for the leader: an entry of `GET /cluster/builders`.
public struct BuildNode: Codable, Sendable, Equatable {
    public var id: String
    public var name: String

    public init(id: String, name: String) {
        self.id = id
        self.name = name
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
    }
}
