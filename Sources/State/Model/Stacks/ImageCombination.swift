/// The body of `POST /cluster/images/combine`: builds of one image, each for another architecture.
public struct ImageCombination: Codable, Sendable {
    /// The maximum number of digests.
    public static let limit = 16

    public var name: String
    /// The digests of the builds' manifests.
    public var digests: [String]

    public init(name: String, digests: [String]) {
        self.name = name
        self.digests = digests
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case digests = "Digests"
    }
}
