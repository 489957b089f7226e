internal import COpenSSL
import Platform

/// Why a key, a request or a certificate cannot be used.
public enum CertificateError: Error, Sendable, Hashable, CustomStringConvertible {
    /// Not what it should be at all: which thing, and what is wrong.
    case malformed(String)
    /// Longer than its limit, in bytes.
    case tooLong(String, Int)
    /// A key that is locked by a passphrase.
    case encryptedKey
    /// The sender of the request does not hold its key.
    case notSigned
    /// The key is of a kind, or so short, that it is not taken.
    case weakKey(String)
    /// The certificate is not to be trusted, and why, in OpenSSL's words.
    case untrusted(String)
    /// Not a root that can issue certificates: why.
    case notARoot(String)
    /// A file in another encoding: which one, and how it is converted.
    case notPEM(String)
    /// A key of a web site on a curve that browsers lack.
    case curveOfNoBrowser(String)

    /// Refuses the encodings in which certificates and keys come besides PEM.
    public static func checkEncoding(of bytes: [UInt8]) throws(CertificateError) {
        if SavedText.isUTF16(bytes) { throw .notPEM("UTF-16. Save it as UTF-8") }
        // A SEQUENCE of ASN.1 with a long length. As text, that is no valid UTF-8.
        guard bytes.count > 8, bytes[0] == 0x30, (0x80...0x83).contains(bytes[1]) else { return }
        // PKCS #12 begins with its version, the INTEGER 3 (RFC 7292, section 4).
        guard bytes.dropFirst(2 + Int(bytes[1] & 0x03)).starts(with: [0x02, 0x01, 0x03]) else {
            throw .notPEM(
                "DER. Convert it with 'openssl x509 -inform DER -in FILE', or a key with 'openssl pkey -inform DER -in FILE'"
            )
        }
        throw .notPEM("PKCS #12. Convert it with 'openssl pkcs12 -nodes -in FILE'")
    }

    public var description: String {
        switch self {
        case .malformed(let what): "certificate: malformed \(what)"
        case .tooLong(let what, let count): "certificate: \(what) of \(count) bytes is too long"
        case .encryptedKey: "certificate: the private key has a passphrase. Use a key without one"
        case .notSigned: "certificate: the request is not signed by its own key"
        case .weakKey(let what):
            "certificate: \(what) is not supported. Use P-256, P-384, P-521 or RSA with 2048 bits or more"
        case .untrusted(let reason): "certificate: not trusted: \(reason)"
        case .notARoot(let reason): "certificate: not a root that can issue certificates: \(reason)"
        case .notPEM(let encoding): "certificate: the file is \(encoding)"
        case .curveOfNoBrowser(let curve):
            "certificate: not all browsers support the curve \(curve). Use P-256, P-384 or RSA"
        }
    }
}

/// Bytes in and out of libcrypto.
enum OpenSSLBytes {
    /// Parses from memory, behind a byte-order mark; the error queue is left empty.
    static func reading<T>(_ bytes: [UInt8], _ parse: (OpaquePointer) -> T) -> T {
        SavedText.withoutMark(bytes).withUnsafeBytes { buffer in
            guard let bio = BIO_new_mem_buf(buffer.baseAddress, Int32(clamping: buffer.count)) else {
                preconditionFailure("no memory for a BIO")
            }
            defer {
                BIO_free(bio)
                ERR_clear_error()
            }
            return parse(bio)
        }
    }

    /// The bytes that `write` writes; it returns 1 on success.
    static func written(limit: Int, _ write: (OpaquePointer) -> Int32) -> [UInt8] {
        guard let bio = BIO_new(BIO_s_mem()) else { preconditionFailure("no memory for a BIO") }
        defer { BIO_free(bio) }
        precondition(write(bio) == 1, "libcrypto could not write what it holds")
        let length = min(limit, Int(BIO_ctrl_pending(bio)))
        return [UInt8](unsafeUninitializedCapacity: length) { buffer, count in
            count = max(0, Int(BIO_read(bio, buffer.baseAddress, Int32(clamping: length))))
        }
    }
}
