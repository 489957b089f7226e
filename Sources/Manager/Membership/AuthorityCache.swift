public import Channels
public import HTTP
internal import Model
public import Platform
public import Store

/// The cluster's authority and roots in parsed form. With OpenSSL 3.0, parsing them takes longer than issuing a certificate.
public struct AuthorityCache: Sendable {
    /// The version of the `ClusterSecrets` that the other values come from.
    private var version: ObjectVersion?
    private var authority: CertificateAuthority?
    private var roots: [Certificate]?

    /// An empty cache.
    public init() {}

    /// The result of `CertificatePolicy.authority(in:now:)`.
    public mutating func authority(in snapshot: Snapshot, now: Timestamp) throws(HTTPError) -> CertificateAuthority {
        follow(snapshot)
        if let authority, authority.root.notBefore <= now, now < authority.root.notAfter { return authority }
        let parsed = try CertificatePolicy.authority(in: snapshot, now: now)
        authority = parsed
        return parsed
    }

    /// The certificates of `CertificatePolicy.roots(in:)`.
    public mutating func roots(in snapshot: Snapshot) throws -> [Certificate] {
        follow(snapshot)
        let parsed = try roots ?? Certificate.all(pem: [UInt8](CertificatePolicy.roots(in: snapshot).utf8))
        roots = parsed
        return parsed
    }

    private mutating func follow(_ snapshot: Snapshot) {
        let current = snapshot.all(ClusterSecrets.self).first?.version
        if current != version { (version, authority, roots) = (current, nil, nil) }
    }
}
