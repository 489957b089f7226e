import Platform

/// A digest of a list of texts. It identifies a step in the cache, or the result of one.
struct BuildKey: Hashable, Sendable {
    /// 64 hexadecimal digits.
    let text: String

    init(_ parts: [String]) {
        var hasher = Digest.SHA256Hasher()
        for part in parts {
            // With its length, so that no two lists are alike.
            hasher.update(Array("\(part.utf8.count) ".utf8))
            hasher.update(Array(part.utf8))
        }
        text = Digest.hex(hasher.finish())
    }
}
