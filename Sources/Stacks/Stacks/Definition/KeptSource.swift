import Model
import Platform

/// Where the managers keep the source of a release. The file is encrypted, because the key lives and ends with the release.
package struct KeptSource: Codable, Sendable, Equatable {
    /// The digest of the file, which is also its name.
    package let id: String
    private let key: Base64Bytes

    /// Encrypts a source.
    ///
    /// - Returns: nil for one that is too large.
    package static func seal(_ source: StackSource) throws -> (kept: KeptSource, file: [UInt8])? {
        let (plain, key) = (try JSON.encode(source), randomBytes(RecordCipher.keyBytes))
        guard plain.count <= StackSource.limit else { return nil }
        // The key is used only once, so any nonce does.
        let file = RecordCipher(key: key).seal(plain, nonce: randomBytes(RecordCipher.nonceBytes), context: [])
        return (KeptSource(id: Digest.hex(Digest.sha256(file)), key: Base64Bytes(key)), file)
    }

    /// Nil for a file that is damaged.
    package func open(_ file: [UInt8]) -> StackSource? {
        RecordCipher(key: key.bytes).open(file, context: []).flatMap { try? JSON.decode(StackSource.self, from: $0) }
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case key = "Key"
    }
}
