/// A node's end of the encrypted tunnels to other nodes, as they have to know it. Its address is that of all overlay traffic.
public struct TunnelEnd: Codable, Sendable, Hashable {
    /// WireGuard's, in Base64.
    public var publicKey: String
    /// UDP.
    public var port: UInt16

    public init(publicKey: String, port: UInt16) {
        self.publicKey = publicKey
        self.port = port
    }

    enum CodingKeys: String, CodingKey {
        case publicKey = "PublicKey"
        case port = "Port"
    }
}
