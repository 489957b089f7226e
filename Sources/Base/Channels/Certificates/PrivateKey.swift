internal import COpenSSL
import FoundationEssentials
import Platform

/// A private key and its public half. Nodes' own are of P-256 (FIPS 186-5); an operator's root may have others.
public final class PrivateKey: Sendable {
    /// The longest PEM that is read, in bytes.
    public static let sizeLimit = 16 << 10

    // Never changed once made; libcrypto counts its references and guards what it caches.
    nonisolated(unsafe) let pointer: OpaquePointer

    init(owning pointer: OpaquePointer) { self.pointer = pointer }

    deinit { EVP_PKEY_free(pointer) }

    /// A new key of P-256.
    public static func generate() -> PrivateKey {
        guard let pointer = cossl_generate_p256() else { preconditionFailure("libcrypto made no P-256 key") }
        return PrivateKey(owning: pointer)
    }

    /// The first private key of a PEM text (RFC 7468), without a passphrase.
    public init(pem: [UInt8]) throws(CertificateError) {
        guard pem.count <= Self.sizeLimit else { throw .tooLong("private key", pem.count) }
        try CertificateError.checkEncoding(of: pem)
        var wasLocked = false
        let pointer = OpenSSLBytes.reading(pem) { bio in
            withUnsafeMutablePointer(to: &wasLocked) { flag in
                // Without a callback OpenSSL would ask the terminal.
                PEM_read_bio_PrivateKey(
                    bio, nil,
                    { _, _, _, flag in
                        flag?.assumingMemoryBound(to: Bool.self).pointee = true
                        return -1
                    }, flag)
            }
        }
        guard let pointer else { throw wasLocked ? .encryptedKey : .malformed("private key") }
        self.pointer = pointer
        guard Self.strength(of: pointer) != nil else { throw .weakKey("this private key") }
    }

    /// PKCS#8 as PEM (RFC 7468), unlocked: a secret.
    public var pem: [UInt8] {
        OpenSSLBytes.written(limit: Self.sizeLimit) {
            PEM_write_bio_PKCS8PrivateKey($0, pointer, nil, nil, 0, nil, nil)
        }
    }

    /// The public half of a key from `generate`, as a line of `authorized_keys` (RFC 5656, 3.1).
    public var authorizedKey: String {
        // The DER of a public key ends with its point, of 65 bytes.
        let point = OpenSSLBytes.written(limit: Self.sizeLimit) { i2d_PUBKEY_bio($0, pointer) }.suffix(65)
        let type = "ecdsa-sha2-nistp256"
        let parts: [[UInt8]] = [Array(type.utf8), Array("nistp256".utf8), Array(point)]
        let fields = parts.reduce(into: [UInt8]()) { $0 += [0, 0, 0, UInt8($1.count)] + $1 }
        return "\(type) \(Data(fields).base64EncodedString())"
    }

    /// The bits of security of a public key (`EVP_PKEY_get_security_bits`); nil if it is not taken.
    static func strength(of key: OpaquePointer) -> Int32? {
        let isKnown = EVP_PKEY_is_a(key, "EC") == 1 || EVP_PKEY_is_a(key, "RSA") == 1
        let bits = EVP_PKEY_get_security_bits(key)
        return isKnown && bits >= 112 ? bits : nil
    }

    /// Writes a public key of P-256 into a certificate or request (RFC 5480, 2). False for another kind of key.
    ///
    /// `X509_set_pubkey` runs an encoder and a decoder for this, which take as long as a dozen signatures in OpenSSL 3.0. Without them, `field`
    /// has only the bytes of the key: its owner can be signed and encoded, but not verified.
    static func writeP256(_ key: OpaquePointer, to field: OpaquePointer?) -> Bool {
        guard isP256(key) else { return false }
        var point: UnsafeMutablePointer<UInt8>?
        let length = Int32(clamping: EVP_PKEY_get1_encoded_public_key(key, &point))
        let curve = UnsafeMutableRawPointer(OBJ_nid2obj(NID_X9_62_prime256v1))
        // The field takes over the point.
        return length > 0
            && X509_PUBKEY_set0_param(field, OBJ_nid2obj(NID_X9_62_id_ecPublicKey), V_ASN1_OBJECT, curve, point, length)
                == 1
    }

    /// Whether it is a key on P-256.
    static func isP256(_ key: OpaquePointer) -> Bool { curve(of: key) == "prime256v1" }

    /// OpenSSL's name of the key's curve; nil for RSA.
    static func curve(of key: OpaquePointer) -> String? {
        guard EVP_PKEY_is_a(key, "EC") == 1 else { return nil }
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64) { name in
            var length = 0
            guard EVP_PKEY_get_group_name(key, name.baseAddress, name.count, &length) == 1,
                let base = name.baseAddress
            else { return "without a name" }
            return String(cString: base)
        }
    }
}
