/// The answer to `POST /networks/prune`.
public struct PrunedNetworks: Codable, Sendable {
    public var names: [String]?

    public init(names: [String]) { self.names = names }

    enum CodingKeys: String, CodingKey { case names = "NetworksDeleted" }
}
