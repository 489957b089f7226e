public import Platform

/// What a proxy knows of one cookie or token. It has only the hash, so it can check a login and cannot make one.
public struct RouteVisitor: Codable, Sendable, Equatable {
    public var name: String
    public var email: String?
    public var groups: [String] = []
    public var expiresAt: Timestamp?
    /// The IDs of the routes that admit the visitor, sorted.
    public var routes: [String] = []

    public init(name: String) { self.name = name }

    /// The key in the proxy's table, as HAProxy computes it from a request.
    ///
    /// - Parameters:
    ///   - hash: SHA-256 of the secret, hexadecimal.
    ///   - host: the host of a cookie, or `any` for a token.
    public static func key(hash: String, host: RouteHost) -> String { "\(hash.uppercased())@\(host)" }
}
