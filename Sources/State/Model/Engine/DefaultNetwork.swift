/// The answer of `/cluster/network/default`, and the body of a change.
public struct DefaultNetwork: Codable, Sendable, Equatable {
    /// Whether the services that an administrator deploys without a network join it.
    public var isOn: Bool
    /// Whether the caller may put a service on it.
    public var mayJoin: Bool?
    /// Both are nil before its first use.
    public var id: String?
    public var name: String?

    public init(isOn: Bool) { self.isOn = isOn }

    enum CodingKeys: String, CodingKey {
        case isOn = "Enabled"
        case mayJoin = "MayJoin"
        case id = "ID"
        case name = "Name"
    }
}
