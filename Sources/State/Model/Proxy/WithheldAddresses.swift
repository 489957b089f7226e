/// Addresses of a network that are not given out again, because proxies that get no new table may still send requests to them.
public struct WithheldAddresses: Codable, Sendable, Equatable {
    /// The nodes that lost the leader at one moment and have not returned, sorted.
    public var nodeIDs: [String]
    /// The addresses that their proxies may know, besides those of the network's earlier entries. Sorted.
    public var addresses: [String]

    public init(nodeIDs: [String], addresses: [String]) {
        self.nodeIDs = nodeIDs
        self.addresses = addresses
    }

    enum CodingKeys: String, CodingKey {
        case nodeIDs = "NodeIDs"
        case addresses = "Addresses"
    }
}
