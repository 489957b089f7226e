public import Platform

/// Images into tar archives.
extension ImageStore {
    /// Writes images to an archive that `docker load`, `skopeo` and `load` read.
    ///
    /// - Parameter names: A name with a tag is saved with it, a name without one stands for all tags of the repository, and an ID for an
    ///   image without names.
    public func archive(of names: [String]) async throws -> ThreadedPieces {
        var tags: [ContentDigest: [ImageReference]] = [:]
        var ids: [ContentDigest] = []
        for name in names {
            for (id, tag) in try savedNames(name) {
                if tags[id] == nil { ids.append(id) }
                let known = tags[id] ?? []
                tags[id] = known + (tag.map { known.contains($0) ? [] : [$0] } ?? [])
            }
        }
        let (content, held) = (content, ArchivedContent(leases: content.leases))
        var items: [ImageArchiveWriter.Item] = []
        for id in ids {
            let manifest = try await manifest(of: id.description)
            let blobs = [manifest.digest, manifest.config.digest] + manifest.layers.map(\.digest)
            if let missing = blobs.first(where: { !content.contains($0) }) {
                throw ImageError(.notFound, "image \(id) cannot be saved: blob \(missing) is missing on this node")
            }
            items.append(.init(manifest: manifest, names: tags[id] ?? []))
        }
        return ThreadedPieces(named: "image-save") { [items] put in
            try withExtendedLifetime(held) { try ImageArchiveWriter.write(items, from: content, put) }
        }
    }

    private func savedNames(_ name: String) throws -> [(ContentDigest, ImageReference?)] {
        if let reference = try? ImageReference(name), reference.digest == nil {
            if reference.tag != nil {
                if let id = index.tags[reference.tagKey] { return [(id, reference)] }
            } else {
                let repository = reference.tagPrefix
                let tags = index.tags.filter { $0.key.hasPrefix(repository) }.sorted { $0.key < $1.key }
                if !tags.isEmpty { return try tags.map { ($0.value, try ImageReference($0.key)) } }
            }
        }
        return [(try resolve(name), nil)]
    }
}

/// Keeps content from being removed for as long as it exists.
private final class ArchivedContent: Sendable {
    private let leases: ContentLeases
    private let lease: ContentLeases.Lease

    init(leases: ContentLeases) {
        self.leases = leases
        lease = leases.begin()
    }

    deinit { leases.end(lease) }
}
