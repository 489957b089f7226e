import HTTP
import Platform
import Synchronization

/// Identifies the packs that have only directory listings, which restic calls trees. A worker that makes a backup may download no others.
///
/// The pack's own header decides. restic never puts trees and the content of files into the same pack.
final class TreePacks: Sendable {
    private static let rememberedPacks = 10_000
    /// restic's own limit on the header of a pack.
    private static let headerBytes = (16 << 20) + 4
    private static let lengthBytes = 4

    private let cipher: ResticCipher
    /// The name of a pack is the digest of its content, so a result stays true.
    private let known = Mutex<Set<String>>([])

    init(_ cipher: ResticCipher) { self.cipher = cipher }

    /// - Parameter readEnd: reads the last `count` bytes of the pack.
    /// - Throws: `HTTPError` 403 if the pack has the content of a file. 404 if its header is corrupt, which restic reports as damage.
    func require(_ name: String, readEnd: (_ count: Int) async throws -> [UInt8]) async throws {
        if known.withLock({ $0.contains(name) }) { return }
        let corrupt = HTTPError(.notFound, "the header of the pack is corrupt")
        let length = ResticPack.number(try await readEnd(Self.lengthBytes).suffix(Self.lengthBytes))
        guard length <= Self.headerBytes else { throw corrupt }
        let sealed = try await readEnd(length + Self.lengthBytes).dropLast(Self.lengthBytes).suffix(length)
        guard let blobs = try? ResticPack.blobs(inHeader: try cipher.open(sealed)) else { throw corrupt }
        guard blobs.allSatisfy({ $0.type == "tree" }) else {
            throw HTTPError(.forbidden, "a worker may read the content of backups only during a restore of its own")
        }
        known.withLock { known in
            if known.count >= Self.rememberedPacks { known = [] }
            known.insert(name)
        }
    }
}
