internal import COpenSSL
import Platform

/// What JSON Web Signatures need of a key of P-256 (RFC 7518, 3.4 and 6.2).
extension PrivateKey {
    private static let coordinateBytes = 32

    /// The coordinates of the public key, big-endian.
    public var publicPoint: (x: [UInt8], y: [UInt8]) { (coordinate("qx"), coordinate("qy")) }

    /// The ECDSA signature of the message's SHA-256: R, then S.
    public func signES256(_ message: [UInt8]) -> [UInt8] {
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        var length = Int(EVP_PKEY_get_size(pointer))
        var der = [UInt8](repeating: 0, count: length)
        let isSigned =
            EVP_DigestSignInit(context, nil, EVP_sha256(), nil, pointer) == 1
            && EVP_DigestSign(context, &der, &length, message, message.count) == 1
        precondition(isSigned, "libcrypto made no signature")
        let signature = der.withUnsafeBufferPointer { buffer in
            var start = buffer.baseAddress
            return d2i_ECDSA_SIG(nil, &start, length)
        }
        defer { ECDSA_SIG_free(signature) }
        return Self.bytes(of: ECDSA_SIG_get0_r(signature)) + Self.bytes(of: ECDSA_SIG_get0_s(signature))
    }

    private func coordinate(_ name: String) -> [UInt8] {
        var number: OpaquePointer?
        precondition(EVP_PKEY_get_bn_param(pointer, name, &number) == 1, "a key that is on no curve")
        defer { BN_free(number) }
        return Self.bytes(of: number)
    }

    private static func bytes(of number: OpaquePointer?) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: coordinateBytes)
        precondition(BN_bn2binpad(number, &bytes, Int32(coordinateBytes)) > 0, "a key that is not of P-256")
        return bytes
    }
}
