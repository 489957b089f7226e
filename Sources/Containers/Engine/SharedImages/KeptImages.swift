public import Images
internal import Platform
internal import Synchronization

/// The images that services of the cluster use, which a prune must not remove. The list is stored on disk, because a node may be pruned
/// while no manager can be reached.
public final class KeptImages: Sendable {
    private static let bytesLimit = 16 << 20

    private let path: String?
    private let digests: Mutex<Set<ContentDigest>>
    /// Content of the file; held while it is written.
    private let saved: Mutex<Set<ContentDigest>>

    /// - Parameter path: a file that is made when the first images are to be kept; nil for none. One that is damaged counts as empty: the
    ///   managers say it again.
    public init(path: String? = nil) {
        self.path = path
        let bytes = path.flatMap { try? Files.read($0, limit: Self.bytesLimit) }
        let known = bytes.flatMap { try? JSON.decode([ContentDigest].self, from: $0) }
        digests = Mutex(Set(known ?? []))
        saved = Mutex(Set(known ?? []))
    }

    /// Replaces them by others: digests of manifests. `save` notes it.
    public func set(_ kept: Set<ContentDigest>) { digests.withLock { $0 = kept } }

    /// Writes them down as they are now. Blocks.
    public func save() throws {
        guard let path else { return }
        try saved.withLock { saved in
            let kept = digests.withLock { $0 }
            guard kept != saved else { return }
            try Files.replace(path, with: try JSON.encode(kept.sorted()), mode: 0o600)
            saved = kept
        }
    }

    /// Whether the image with this manifest is to stay.
    public func contains(_ manifest: ContentDigest) -> Bool { digests.withLock { $0.contains(manifest) } }
    public var isEmpty: Bool { digests.withLock { $0.isEmpty } }
}

extension NodeEngine {
    /// Whether a service of the cluster names the image, in any of its kept versions.
    public func isKept(_ image: Image) -> Bool {
        // An image of the first format has no manifest until it is reported, but a service may still name it.
        image.manifests.isEmpty ? !keptImages.isEmpty : image.manifests.contains(where: keptImages.contains)
    }
}
