public import Platform

/// How connections to one server are made.
public struct TransferSettings: Hashable, Sendable {
    /// The proxy's URL; empty for none.
    public var proxy: PrivateURL = ""
    /// Hosts, domains and networks that are reached without it, with commas between them.
    public var withoutProxy = ""
    /// Certificates of CAs in PEM that are trusted besides the system's.
    public var authorities: [UInt8] = []
    /// Files with the certificate and the key that prove this node to the server.
    public var clientCertificate: String?
    public var clientKey: String?
    /// Whether the server must prove who it is.
    public var verifies = true

    /// No proxy, and the system's CAs.
    public init() {}
}
