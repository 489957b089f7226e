import COpenSSL
import Engine
import FoundationEssentials
import Platform

/// The encryption of restic's files and blobs: a nonce, the bytes in AES-256-CTR, and a tag of Poly1305-AES.
///
/// Source: restic's documentation, "Design", section "Keys, Encryption and MAC".
struct ResticCipher: Sendable {
    private struct MasterKey: Decodable {
        let encrypt: String
        let mac: [String: String]
    }

    private static let nonceBytes = 16
    private static let tagBytes = 16

    /// The key of AES-256, and then the parts `k` and `r` of the key of Poly1305-AES.
    private let keys: [UInt8]

    /// - Parameter keys: 64 bytes, as scrypt makes them of a password.
    init(keys: [UInt8]) throws(EngineError) {
        guard keys.count == 64 else { throw EngineError(.runtime, "a key of restic does not have 64 bytes") }
        self.keys = keys
    }

    /// - Parameter masterKey: the output of `restic cat masterkey`.
    init(masterKey: [UInt8]) throws {
        let key = try JSON.decode(MasterKey.self, from: masterKey)
        try self.init(
            keys: [key.encrypt, key.mac["k"], key.mac["r"]].flatMap { Data(base64Encoded: $0 ?? "") ?? Data() })
    }

    func seal(_ bytes: [UInt8], nonce: [UInt8] = randomBytes(nonceBytes)) throws(EngineError) -> [UInt8] {
        let ciphertext = try Self.crypt(bytes, by: EVP_aes_256_ctr(), key: Array(keys[..<32]), counter: nonce)
        return nonce + ciphertext + (try tag(of: ciphertext, nonce: nonce))
    }

    /// - Throws: `EngineError` if the bytes were not sealed with this key, or were changed.
    func open(_ sealed: ArraySlice<UInt8>) throws(EngineError) -> [UInt8] {
        let nonce = Array(sealed.prefix(Self.nonceBytes))
        let ciphertext = Array(sealed.dropFirst(Self.nonceBytes).dropLast(Self.tagBytes))
        // restic refuses a nonce of zeros.
        guard sealed.count >= Self.nonceBytes + Self.tagBytes, nonce.contains(where: { $0 != 0 }),
            Digest.constantTimeEqual(try tag(of: ciphertext, nonce: nonce), Array(sealed.suffix(Self.tagBytes)))
        else { throw EngineError(.invalid, "it is not encrypted with the key of the repository") }
        return try Self.crypt(ciphertext, by: EVP_aes_256_ctr(), key: Array(keys[..<32]), counter: nonce)
    }

    private func tag(of ciphertext: [UInt8], nonce: [UInt8]) throws(EngineError) -> [UInt8] {
        var tag = [UInt8](repeating: 0, count: Self.tagBytes)
        // Poly1305-AES takes the encrypted nonce as the second half of its key. That is the first block of the key stream.
        let pad = try Self.crypt(tag, by: EVP_aes_128_ctr(), key: Array(keys[32..<48]), counter: nonce)
        let key = Array(keys[48...]) + pad
        let result = EVP_Q_mac(
            nil, "POLY1305", nil, nil, nil, key, key.count, ciphertext, ciphertext.count, &tag, Self.tagBytes, nil)
        guard result != nil else { throw Self.failure }
        return tag
    }

    private static var failure: EngineError { EngineError(.runtime, "OpenSSL lacks the ciphers of restic") }

    /// Encrypts or decrypts, which is the same in counter mode.
    private static func crypt(_ bytes: [UInt8], by cipher: OpaquePointer?, key: [UInt8], counter: [UInt8])
        throws(EngineError) -> [UInt8]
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
}
