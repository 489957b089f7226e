import COpenSSL
import Engine
import FoundationEssentials
import Platform

/// A file in the folder `keys` of a restic repository: the master key, encrypted with a password that is not stretched.
///
/// `restic key add` stretches every password so that each later call of restic computes for about half a second. That protects a
/// passphrase, and adds nothing to 256 random bits.
///
/// Source: restic's documentation, "Design", section "Keys, Encryption and MAC".
struct ResticKeyFile {
    private struct Members: Encodable {
        let created: Timestamp
        let kdf = "scrypt"
        let n = 1 << ResticKeyFile.cost
        let r = 8
        let p = 1
        let salt: String
        let data: String

        enum CodingKeys: String, CodingKey {
            case created, kdf, r, p, salt, data
            case n = "N"
        }
    }

    private static let cost = 7

    let bytes: [UInt8]

    /// The name of the file, which is also the ID of the key.
    var id: String { Digest.hex(Digest.sha256(bytes)) }

    /// - Parameters:
    ///   - masterKey: the output of `restic cat masterkey`.
    ///   - randomPassword: never a user's passphrase.
    init(masterKey: [UInt8], randomPassword: String, created: Timestamp) throws {
        let salt = randomBytes(64)
        let nonce = randomBytes(16)
        guard let keys = Digest.scrypt(Array(randomPassword.utf8), salt: salt, cost: Self.cost, length: 64) else {
            throw Self.failure
        }
        let ciphertext = try Self.encrypt(masterKey, by: EVP_aes_256_ctr(), key: Array(keys[..<32]), counter: nonce)
        // Poly1305-AES takes the encrypted nonce as the second half of its key. That is the first block of the key stream.
        let pad = try Self.encrypt(
            [UInt8](repeating: 0, count: 16), by: EVP_aes_128_ctr(), key: Array(keys[32..<48]), counter: nonce)
        let tag = try Self.poly1305(ciphertext, key: keys[48...] + pad)
        bytes = try JSON.encode(
            Members(
                created: created, salt: Data(salt).base64EncodedString(),
                data: Data(nonce + ciphertext + tag).base64EncodedString()))
    }

    private static var failure: EngineError { EngineError(.runtime, "OpenSSL cannot encrypt a key for restic") }

    private static func encrypt(_ bytes: [UInt8], by cipher: OpaquePointer?, key: [UInt8], counter: [UInt8]) throws
        -> [UInt8]
    {
        let context = EVP_CIPHER_CTX_new()
        defer { EVP_CIPHER_CTX_free(context) }
        var result = [UInt8](repeating: 0, count: bytes.count)
        var count: Int32 = 0
        guard let length = Int32(exactly: bytes.count), EVP_EncryptInit_ex(context, cipher, nil, key, counter) == 1,
            EVP_EncryptUpdate(context, &result, &count, bytes, length) == 1, count == length
        else { throw failure }
        return result
    }

    private static func poly1305(_ bytes: [UInt8], key: [UInt8]) throws -> [UInt8] {
        var tag = [UInt8](repeating: 0, count: 16)
        guard EVP_Q_mac(nil, "POLY1305", nil, nil, nil, key, key.count, bytes, bytes.count, &tag, 16, nil) != nil else {
            throw failure
        }
        return tag
    }
}
