/// The response of `/cluster/network/client-address`, and the body of a change.
public struct ClientAddressSetting: Codable, Sendable, Equatable {
    /// Whether tasks see the addresses of clients that connect through another node.
    public var isOn: Bool
    /// The names of the nodes that are too old to keep the address while the setting is on. A change ignores it.
    public var olderNodes: [String]?

    public init(isOn: Bool, olderNodes: [String]? = nil) {
        self.isOn = isOn
        self.olderNodes = olderNodes
    }

    enum CodingKeys: String, CodingKey {
        case isOn = "Enabled"
        case olderNodes = "OlderNodes"
    }
}
