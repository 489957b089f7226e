internal import COpenSSL
public import Platform

/// The certificate chain and the key of a web site.
public struct SiteCredentials: Sendable {
    /// The site's own certificate first.
    public let chain: [Certificate]
    public let key: PrivateKey

    /// - Throws: if there is no certificate, or the first one is not that of the key.
    public init(chain: [Certificate], key: PrivateKey) throws(CertificateError) {
        guard chain.first?.isOf(key) == true else {
            throw .malformed("chain: it must begin with the certificate of the private key")
        }
        self.chain = chain
        self.key = key
    }

    /// Reads a text with certificates and a key, in any order of the two kinds.
    public init(pem: [UInt8]) throws(CertificateError) {
        try self.init(chain: try Certificate.all(pem: pem), key: try PrivateKey(pem: pem))
    }

    /// A certificate that no client trusts, for connections to names that have none.
    public static func placeholder(now: Timestamp) throws(CertificateError) -> SiteCredentials {
        let key = PrivateKey.generate()
        let certificate = try CertificateAuthority.build(
            subject: [(NID_commonName, "Martlet: no certificate for this name")], issuer: nil, publicKey: key.pointer,
            signedBy: key, from: now + (.zero - CertificateAuthority.skew), to: now + CertificateAuthority.rootValidity,
            [(NID_basic_constraints, "critical,CA:FALSE")])
        return try SiteCredentials(chain: [certificate], key: key)
    }

    public var certificate: Certificate { chain[0] }

    /// Refuses a key with which some browsers cannot connect. Chromium lacks P-521.
    public func checkForBrowsers() throws(CertificateError) {
        guard let curve = PrivateKey.curve(of: key.pointer), !["prime256v1", "secp384r1"].contains(curve) else {
            return
        }
        throw .curveOfNoBrowser(curve)
    }

    /// The chain, then the key: a secret.
    public var pem: [UInt8] { chain.flatMap(\.pem) + key.pem }

    /// Whether the certificate is valid for a host name (RFC 6125), or lists a wildcard such as `*.example.com` itself.
    public func covers(_ host: String) -> Bool {
        defer { ERR_clear_error() }
        return X509_check_host(certificate.pointer, host, host.utf8.count, 0, nil) == 1
    }
}

extension CertificateAuthority {
    /// A new root for web sites, which clients trust only for names with these endings (RFC 5280, 4.2.1.10).
    public static func make(forNamesEnding endings: [String], now: Timestamp) throws(CertificateError) -> Self {
        let key = PrivateKey.generate()
        let constraints =
            endings.map { "permitted;DNS:\($0)" } + ["excluded;IP:0.0.0.0/0.0.0.0", "excluded;IP:0:0:0:0:0:0:0:0/::"]
        let extensions = [
            (NID_basic_constraints, "critical,CA:TRUE,pathlen:0"), (NID_key_usage, "critical,keyCertSign,cRLSign"),
            (NID_ext_key_usage, "serverAuth"), (NID_subject_key_identifier, "hash"),
            (NID_name_constraints, "critical," + constraints.joined(separator: ",")),
        ]
        // Browsers confuse roots of several clusters that have the same name.
        let root = try build(
            subject: [(NID_commonName, "Martlet local names \(Identifier.randomHex(bytes: 4))")], issuer: nil,
            publicKey: key.pointer, signedBy: key, from: now + (.zero - skew), to: now + rootValidity, extensions)
        return try CertificateAuthority(root: root, key: key, now: now)
    }

    /// A new key with a certificate for one host name or wildcard, which must have only the characters of such names.
    public func issue(
        forSite host: String, validity: Duration, now: Timestamp
    ) throws(CertificateError) -> SiteCredentials {
        let site = PrivateKey.generate()
        let extensions = [
            (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
            (NID_ext_key_usage, "serverAuth"), (NID_subject_key_identifier, "hash"),
            (NID_authority_key_identifier, "keyid"), (NID_subject_alt_name, "DNS:\(host)"),
        ]
        let certificate = try Self.build(
            subject: [(NID_organizationName, "Martlet")], issuer: root, publicKey: site.pointer, signedBy: key,
            from: now + (.zero - Self.skew), to: min(now + validity, root.notAfter), extensions)
        return try SiteCredentials(chain: [certificate], key: site)
    }
}
