public import Platform

/// Content that the node keeps for the cluster's registry: a manifest with all that it names, for every platform. It is unpacked when a
/// container needs it, and outlives a prune.
public struct HeldManifest: Codable, Sendable, Equatable {
    public var digest: ContentDigest
    /// The digest of an image's configuration; nil for a list and for what is no image.
    public var image: ContentDigest?
    /// Manifests that a list names, and that these name.
    public var manifests: [ContentDigest] = []
    public var blobs: [ContentDigest] = []
    /// Bytes of all that.
    public var size: Int64 = 0
    public var heldAt: Timestamp

    init(digest: ContentDigest, heldAt: Timestamp) {
        self.digest = digest
        self.heldAt = heldAt
    }

    /// The manifest with all that it names.
    public var content: [ContentDigest] { [digest] + manifests + blobs }
}

extension ImageStore {
    /// Sorted.
    public var heldManifests: [HeldManifest] { index.held.values.sorted { $0.digest < $1.digest } }

    /// Whether a manifest is kept for itself, not only as part of a list.
    public func holdsAlone(_ manifest: ContentDigest) -> Bool { index.held[manifest] != nil }

    /// Whether all content of this manifest is kept here.
    public func holds(_ manifest: ContentDigest) -> Bool {
        index.held[manifest] != nil || index.held.values.contains { $0.manifests.contains(manifest) }
    }

    /// Keeps content from now on. Call it within `receiving`, which the content came in by.
    func hold(_ manifest: HeldManifest) async throws {
        // Also when it is here already: whoever sends it again needs it for a while.
        try await change { $0.held[manifest.digest] = manifest }
    }

    /// Lets content go that is not needed any more, unless an image has it.
    ///
    /// - Returns: whether there were any.
    public func release(where isUnwanted: (HeldManifest) -> Bool) async throws -> Bool {
        guard index.held.values.contains(where: isUnwanted) else { return false }
        let unwanted = try await change { changed in
            let unwanted = changed.held.values.filter(isUnwanted)
            for manifest in unwanted { changed.held[manifest.digest] = nil }
            return unwanted
        }
        dropped.formUnion(unwanted.flatMap(\.content))
        await collectGarbage(.dropped)
        return true
    }
}
