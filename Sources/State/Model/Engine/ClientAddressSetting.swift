/// The response of `/cluster/network/client-address`, and the body of a change.
public struct ClientAddressSetting: Codable, Sendable, Equatable {
    /// Whether tasks see the addresses of clients that connect through another node.
    public var isOn: Bool

    public init(isOn: Bool) { self.isOn = isOn }

    enum CodingKeys: String, CodingKey {
        case isOn = "Enabled"
    }
}
