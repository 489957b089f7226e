internal import COpenSSL
import Platform

/// How this host connects to other people's servers over TLS 1.2 or 1.3: whom it trusts, and how it proves itself. All files are PEM.
public struct TLSClientOptions: Sendable, Equatable {
    private enum Limits {
        /// Bytes of certificates that a server may send.
        static let sent = 48 << 10
        /// Bytes of a file with root certificates.
        static let authorities = 4 << 20
    }

    /// The file of root certificates that are trusted beside those of this host; nil for these alone.
    public var authorities: String?
    /// The file of the client's certificate, with those between it and its root behind it; nil for none.
    public var certificate: String?
    /// The file of its private key.
    public var key: String?
    /// Whether the server may be anybody.
    public var trustsAnybody: Bool

    public init(
        authorities: String? = nil, certificate: String? = nil, key: String? = nil, trustsAnybody: Bool = false
    ) {
        self.authorities = authorities
        self.certificate = certificate
        self.key = key
        self.trustsAnybody = trustsAnybody
    }

    /// The client's end of connections to a host: a name, or an IP address, for which the server's certificate must be. Blocks, because
    /// it reads the files.
    ///
    /// - Throws: `SystemError` or `CertificateError` that says what is wrong with a file.
    public func context(for host: String) throws -> TLSContext {
        // Its own rule for roots is replaced below.
        let context = TLSContext.stranger { _ in false }
        defer { ERR_clear_error() }
        precondition(cossl_meet_others(context.pointer, Limits.sent) == 1, "libssl has no TLS 1.2")
        if trustsAnybody {
            SSL_CTX_set_cert_verify_callback(context.pointer, { _, _ in 1 }, nil)
        } else {
            SSL_CTX_set_cert_verify_callback(context.pointer, nil, nil)
            try trustAuthorities(context.pointer)
        }
        try Self.expect(host, context.pointer)
        if let certificate, let key { try Self.prove(by: certificate, key, context.pointer) }
        return context
    }

    private func trustAuthorities(_ context: OpaquePointer) throws {
        // A host may have none.
        _ = SSL_CTX_set_default_verify_paths(context)
        guard let authorities else { return }
        // libssl does not say that a file is missing.
        _ = try Files.read(authorities, limit: Limits.authorities)
        guard SSL_CTX_load_verify_file(context, authorities) == 1 else {
            throw CertificateError.malformed("root certificates in \(authorities)")
        }
    }

    private static func expect(_ host: String, _ context: OpaquePointer) throws {
        let name = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
        let parameters = SSL_CTX_get0_param(context)
        let isAddress = IPv4Address(name) != nil || IPv6Address(name) != nil
        let result =
            isAddress
            ? X509_VERIFY_PARAM_set1_ip_asc(parameters, name) : X509_VERIFY_PARAM_set1_host(parameters, name, 0)
        guard result == 1 else { throw CertificateError.malformed("host name \(name.prefix(200))") }
    }

    private static func prove(by certificate: String, _ key: String, _ context: OpaquePointer) throws {
        let own = try PrivateKey(pem: try Files.read(key, limit: PrivateKey.sizeLimit))
        let chain = try Certificate.all(pem: try Files.read(certificate, limit: Certificate.sizeLimit))
        guard let first = chain.first else { throw CertificateError.malformed("file \(certificate): it has none") }
        guard first.isOf(own) else {
            throw CertificateError.untrusted("\(key) is not the private key of \(certificate)")
        }
        guard SSL_CTX_use_certificate(context, first.pointer) == 1, SSL_CTX_use_PrivateKey(context, own.pointer) == 1,
            chain.dropFirst().allSatisfy({ cossl_add_chain(context, $0.pointer) == 1 })
        else { throw CertificateError.weakKey("the key in \(key)") }
    }
}
