internal import COpenSSL
import Platform

/// What JSON Web Signatures need of a key of P-256 (RFC 7518, 3.4 and 6.2).
extension PrivateKey {
    private static let coordinateBytes = 32

    /// The coordinates of the public key, big-endian.
    public var publicPoint: (x: [UInt8], y: [UInt8]) {
        (parameter("qx", bytes: Self.coordinateBytes), parameter("qy", bytes: Self.coordinateBytes))
    }

    /// The ECDSA signature of the message's SHA-256: R, then S.
    public func signES256(_ message: [UInt8]) -> [UInt8] {
        let signature = signSHA256(message).withUnsafeBufferPointer { buffer in
            var start = buffer.baseAddress
            return d2i_ECDSA_SIG(nil, &start, buffer.count)
        }
        defer { ECDSA_SIG_free(signature) }
        return [ECDSA_SIG_get0_r(signature), ECDSA_SIG_get0_s(signature)].flatMap {
            Self.bytes(of: $0, count: Self.coordinateBytes)
        }
    }

    /// The signature of the message's SHA-256: PKCS #1 v1.5 for an RSA key, which is RS256, and DER for an elliptic curve.
    public func signSHA256(_ message: [UInt8]) -> [UInt8] {
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        var length = Int(EVP_PKEY_get_size(pointer))
        var signature = [UInt8](repeating: 0, count: length)
        let isSigned =
            EVP_DigestSignInit(context, nil, EVP_sha256(), nil, pointer) == 1
            && EVP_DigestSign(context, &signature, &length, message, message.count) == 1
        precondition(isSigned, "libcrypto made no signature")
        return Array(signature.prefix(length))
    }

    /// A number of the key by OpenSSL's name for it, big-endian and padded to so many bytes.
    func parameter(_ name: String, bytes count: Int) -> [UInt8] {
        var number: OpaquePointer?
        precondition(EVP_PKEY_get_bn_param(pointer, name, &number) == 1, "a key without the parameter \(name)")
        defer { BN_free(number) }
        return Self.bytes(of: number, count: count)
    }

    private static func bytes(of number: OpaquePointer?, count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        precondition(BN_bn2binpad(number, &bytes, Int32(count)) > 0, "a key of another size")
        return bytes
    }
}
