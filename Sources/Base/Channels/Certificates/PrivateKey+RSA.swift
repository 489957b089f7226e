internal import COpenSSL
import Platform

/// What JSON Web Signatures need of an RSA key (RFC 7518, 3.3 and 6.3).
extension PrivateKey {
    /// A new RSA key of 2,048 bits, with the public exponent 65537. Blocks for up to a second.
    public static func generateRSA() -> PrivateKey {
        let context = EVP_PKEY_CTX_new_from_name(nil, "RSA", nil)
        defer { EVP_PKEY_CTX_free(context) }
        var pointer: OpaquePointer?
        guard EVP_PKEY_keygen_init(context) == 1, EVP_PKEY_CTX_set_rsa_keygen_bits(context, 2048) == 1,
            EVP_PKEY_generate(context, &pointer) == 1, let pointer
        else { preconditionFailure("libcrypto made no RSA key") }
        return PrivateKey(owning: pointer)
    }

    /// The modulus of an RSA key, big-endian.
    public var modulus: [UInt8] { parameter("n", bytes: Int(EVP_PKEY_get_size(pointer))) }
}
