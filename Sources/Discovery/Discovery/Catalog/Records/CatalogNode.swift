/// A machine that services run on. Coded as Consul spells it.
public struct CatalogNode: Codable, Sendable, Hashable {
    /// The member's ID, or what was registered; may be empty.
    public var id: String
    public var name: String
    /// An IP address, or a host name.
    public var address: String
    /// Further addresses, by what they are for: `lan`, `wan`.
    public var taggedAddresses: [String: String]
    public var meta: [String: String]

    public init(
        id: String = "", name: String, address: String, taggedAddresses: [String: String] = [:],
        meta: [String: String] = [:]
    ) {
        self.id = id
        self.name = name
        self.address = address
        self.taggedAddresses = taggedAddresses
        self.meta = meta
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Node"
        case address = "Address"
        case taggedAddresses = "TaggedAddresses"
        case meta = "Meta"
    }

    /// Only the name is needed.
    public init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        id = try values.decodeIfPresent(String.self, forKey: .id) ?? ""
        name = try values.decode(String.self, forKey: .name)
        address = try values.decodeIfPresent(String.self, forKey: .address) ?? ""
        taggedAddresses = try values.decodeIfPresent([String: String].self, forKey: .taggedAddresses) ?? [:]
        meta = try values.decodeIfPresent([String: String].self, forKey: .meta) ?? [:]
    }
}
