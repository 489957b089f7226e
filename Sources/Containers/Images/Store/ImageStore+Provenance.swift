public import DockerAPI
import Platform

/// Records how images came here, which decides what their names mean in the cluster and whether they are removed automatically.
extension ImageStore {
    /// Stores an image by `body` and records its source. An image that a user had already brought here stays the user's.
    public func recording(
        _ source: ImageProvenance.Source, _ body: @Sendable () async throws -> Image
    ) async throws -> Image {
        let owned = Set(index.images.values.filter { $0.provenance?.source == nil }.map(\.id))
        let image = try await body()
        guard source == .pulled || !owned.contains(image.id) else { return image }
        do {
            try await change {
                $0.updateProvenance(of: image.id) { provenance in
                    if !owned.contains(image.id) { provenance.source = source }
                    if source == .pulled { provenance.isFromRegistry = true }
                }
            }
        } catch {
            // The image works without it, and is only kept longer.
            log.warning("cannot record the source of an image", ["image": image.id, "error": "\(error)"])
        }
        return image
    }

    /// Gives an image a name that it has on another node, unless a user has given that name to an image here.
    public func copyTag(_ reference: ImageReference, to id: ContentDigest) async throws {
        let name = reference.withDefaultTag.description
        try await change { changed in
            guard changed.images[id] != nil else { throw Self.missing(id.description) }
            guard changed.tags[reference.tagKey] == nil || hasCopiedTag(reference) else { return }
            changed.tag(id, as: reference, at: time.wall)
            changed.updateProvenance(of: id) { $0.copiedTags.append(name) }
        }
    }

    /// Whether this node has the name from `copyTag`.
    public func hasCopiedTag(_ reference: ImageReference) -> Bool {
        let record = index.tags[reference.tagKey].flatMap { index.images[$0] }
        return record?.provenance?.copiedTags.contains(reference.withDefaultTag.description) == true
    }

    /// Records under which names services run the images. An image that no service uses any more keeps its names, so that a stack
    /// that is removed and deployed again finds its last build while the node that built it is down.
    ///
    /// - Parameters:
    ///   - uses: by the digest of a manifest.
    ///   - pulled: the manifests that some node has pulled from their registry.
    /// - Returns: whether anything has changed.
    public func recordServices(
        _ uses: [ContentDigest: [(name: String, naming: ImageNaming?)]], pulled: Set<ContentDigest>
    ) async throws -> Bool {
        func updated(_ record: ImageRecord) -> ImageProvenance? {
            let former = record.provenance ?? ImageProvenance()
            var provenance = former
            for (name, naming) in record.manifests.sorted().flatMap({ uses[$0] ?? [] }) {
                provenance.serviceNames[name] = naming
                provenance.deployedAs = (try? ImageReference(name))?.familiarName ?? name
            }
            if !record.manifests.isDisjoint(with: pulled) { provenance.isFromRegistry = true }
            return provenance == former ? nil : provenance
        }
        guard index.images.values.contains(where: { updated($0) != nil }) else { return false }
        try await change { changed in
            for record in changed.images.values {
                if let provenance = updated(record) { changed.images[record.id]?.provenance = provenance }
            }
        }
        return true
    }
}

extension ImageIndex {
    /// Gives an image a name, and takes it from the image that had it.
    mutating func tag(_ id: ContentDigest, as reference: ImageReference, at now: Timestamp) {
        let name = reference.withDefaultTag.description
        tags[reference.tagKey] = id
        updateProvenance(of: id) { provenance in
            provenance.taggedAt[name] = now
            provenance.copiedTags.removeAll { $0 == name }
        }
    }

    fileprivate mutating func updateProvenance(of id: ContentDigest, _ body: (inout ImageProvenance) -> Void) {
        var provenance = images[id]?.provenance ?? ImageProvenance()
        body(&provenance)
        images[id]?.provenance = provenance
    }
}
