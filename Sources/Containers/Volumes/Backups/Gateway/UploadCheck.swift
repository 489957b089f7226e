import Engine
import Platform
import Synchronization

/// Checks the content of the files that workers add to a repository.
///
/// A worker has the key. It could claim that its own pack has a blob of another backup, and the removal of old data would then delete the
/// true copy as a duplicate. So each blob must match its ID, and an index may only describe packs that have passed this check.
final class UploadCheck: Sendable {
    /// The packs of one generation. Two generations cover 3 TB, and restic writes an index at least every ten minutes.
    private static let packLimit = 100_000

    private let cipher: ResticCipher
    /// The fingerprints of the stored packs, by their IDs.
    private let packs = Mutex<(recent: [String: [UInt8]], earlier: [String: [UInt8]])>(([:], [:]))

    /// The check of downloads, which needs the same key.
    let treePacks: TreePacks

    init(_ cipher: ResticCipher) {
        self.cipher = cipher
        treePacks = TreePacks(cipher)
    }

    /// Blocks.
    ///
    /// - Returns: for a pack, the fingerprint to `note` once it is stored.
    /// - Throws: `EngineError` with the reason for refusing the file.
    func verify(_ content: [UInt8], named name: String, in folder: String) throws -> [UInt8]? {
        guard Digest.hex(Digest.sha256(content)) == name else {
            throw EngineError(.invalid, "its name is not the digest of its content")
        }
        if folder == "data" { return try ResticPack(verifying: content, cipher).fingerprint }
        let opened = try cipher.open(content[...])
        guard folder == "index" else { return nil }
        for entry in try ResticIndex(content: opened).packs {
            let known = packs.withLock { $0.recent[entry.id] ?? $0.earlier[entry.id] }
            guard known == ResticPack(entry.blobs).fingerprint else {
                throw EngineError(.invalid, "it describes the pack \(entry.id.prefix(10)) other than it was uploaded")
            }
        }
        return nil
    }

    func note(pack id: String, fingerprint: [UInt8]) {
        packs.withLock { packs in
            if packs.recent.count >= Self.packLimit { packs = ([:], packs.recent) }
            packs.recent[id] = fingerprint
        }
    }
}
