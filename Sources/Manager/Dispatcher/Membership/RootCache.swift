public import Channels
import Model
public import Platform
public import Store

/// The cluster's decoded root certificates and key. OpenSSL 3.0 takes longer to decode them than to issue a certificate.
public struct RootCache: Sendable {
    /// The authority that issues certificates, and all roots that nodes trust.
    public typealias Roots = (authority: CertificateAuthority, trusted: [Certificate])

    private var last: (source: RootRotation.Wanted, roots: Roots)?

    public init() {}

    /// The roots of this state. They are decoded and checked again when they have changed, or the issuer is not valid at `now`.
    ///
    /// - Throws: as `CertificatePolicy.authority(in:now:)`, and `CertificateError` for a damaged root.
    public mutating func roots(in snapshot: Snapshot, now: Timestamp) throws -> Roots {
        let source = snapshot.all(ClusterSecrets.self).first.map { RootRotation.Wanted($0) }
        if let last, last.source == source {
            let issuer = last.roots.authority.root
            if issuer.notBefore <= now, now < issuer.notAfter { return last.roots }
        }
        let authority = try CertificatePolicy.authority(in: snapshot, now: now)
        let trusted = try Certificate.all(pem: [UInt8](CertificatePolicy.roots(in: snapshot).utf8))
        let roots: Roots = (authority, trusted)
        last = source.map { ($0, roots) }
        return roots
    }
}
