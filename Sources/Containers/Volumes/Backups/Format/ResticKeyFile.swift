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
        let keys = Digest.scrypt(Array(randomPassword.utf8), salt: salt, cost: Self.cost, length: 64)
        let sealed = try ResticCipher(keys: keys ?? []).seal(masterKey)
        bytes = try JSON.encode(
            Members(created: created, salt: Data(salt).base64EncodedString(), data: Data(sealed).base64EncodedString()))
    }
}
