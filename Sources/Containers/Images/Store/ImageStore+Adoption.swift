import Platform

/// Images whose content is here get their layers unpacked and a name.
extension ImageStore {
    /// Stores an image whose manifest (OCI image manifest or Docker schema 2), configuration and layers are in `content`. Unpacks layers that
    /// are not unpacked yet, checks their diff IDs, and then gives the image its names.
    ///
    /// Call it within `receiving`, which the content came in by.
    /// - Parameter repository: the place it came from, remembered for `Image.repoDigests`; with the digest of the
    ///   list of manifests that the image was chosen from, if there was one.
    /// - Parameter nestedLists: the lists in `content` that lead from that list to the manifest.
    public func adopt(
        manifest digest: ContentDigest, as references: [ImageReference], from repository: ImageReference?,
        through nestedLists: [ContentDigest] = []
    ) async throws -> Image {
        try await receiving {
            let content = content
            let manifest = try await Self.onThread("manifest \(digest) cannot be read") {
                try StoredManifest(try content.read(digest, limit: StoredManifest.byteLimit))
            }
            let parts = Parts(
                configuration: manifest.config.digest, layers: manifest.layers.map(\.digest), manifest: digest,
                nestedLists: nestedLists)
            return try await store(parts, as: references, from: repository)
        }
    }

    /// Stores an image that was made here: a configuration and, for each layer, its blob in `content` (a tar, compressed or not).
    ///
    /// Call it within `receiving`, which the layers came in by.
    public func make(
        _ configuration: ImageConfiguration, layers: [ContentDigest], as references: [ImageReference]
    ) async throws -> Image {
        try await receiving {
            let content = content
            let id = try await Self.onThread("the image's configuration cannot be stored") {
                return try content.write(try JSON.encode(configuration))
            }
            return try await store(Parts(configuration: id, layers: layers), as: references, from: nil)
        }
    }

    /// The digest of a layer's uncompressed tar, from its blob in `content`.
    public nonisolated func diffID(of blob: ContentDigest) async throws -> ContentDigest {
        let (path, limit) = (content.path(blob), limits.layer.bytes)
        return try await Self.onThread("layer \(blob) cannot be read") {
            if case .none = try LayerCompression(of: path) { return blob }
            return try LayerStream(path: path, subject: "layer \(blob)", limit: limit).finish()
        }
    }

    /// The blobs of an image.
    struct Parts: Sendable {
        var configuration: ContentDigest
        /// The lowest first.
        var layers: [ContentDigest]
        /// Nil: it came without one.
        var manifest: ContentDigest?
        var nestedLists: [ContentDigest] = []
    }

    /// Unpacks an image's layers and gives it its names. Within `receiving`.
    func store(_ parts: Parts, as references: [ImageReference], from repository: ImageReference?) async throws -> Image
    {
        let (content, limits, id) = (content, limits, parts.configuration)
        let configuration = try await Self.onThread("the configuration of image \(id) cannot be read") {
            try ImageConfiguration(try content.read(id, limit: limits.documentBytes), of: id)
        }
        let chain = LayerChain(configuration.rootFileSystem.diffIDs)
        guard parts.layers.count == chain.ids.count else {
            throw ImageError(
                .invalid, "image \(id) names \(chain.ids.count) layers, but \(parts.layers.count) came with it")
        }
        guard chain.ids.count <= limits.layers else {
            throw ImageError(
                .unsupported, "image \(id) has \(chain.ids.count) layers, and Linux mounts at most \(limits.layers)")
        }
        var record = ImageRecord(id: id, layers: chain.diffIDs, blobs: parts.layers, size: 0, loadedAt: time.wall)
        for (number, blob) in parts.layers.enumerated() {
            record.size += try await unpack(number, of: chain, from: blob, image: id)
        }
        record.manifest = parts.manifest
        let nestedLists = Set(parts.nestedLists + (index.images[id]?.nestedLists ?? []))
        record.nestedLists = nestedLists.isEmpty ? nil : nestedLists.sorted()
        if parts.manifest == nil, let former = index.images[id], try await isFromRegistry(former) {
            // The archive's layers are compressed in another way: the image stays what its registry calls it.
            (record.blobs, record.manifest) = (former.blobs, former.manifest)
        }
        if record.manifest == nil { record.manifest = try await makeManifest(record).digest }
        let replaced = (index.images[id]?.content ?? []).union(parts.layers)
        dropped.formUnion(replaced.subtracting(record.content))
        return try await name(record, configuration, as: references, from: repository)
    }

    /// Whether an image has the manifest under which a registry knows it, and all blobs of that.
    private func isFromRegistry(_ record: ImageRecord) async throws -> Bool {
        guard let manifest = record.manifest, record.origins?.isEmpty == false else { return false }
        let content = content
        return try await Self.onThread("the blobs of image \(record.id) cannot be read") {
            content.contains(manifest) && record.content.allSatisfy(content.isWhole)
        }
    }

    private func name(
        _ record: ImageRecord, _ configuration: ImageConfiguration, as references: [ImageReference],
        from repository: ImageReference?
    ) async throws -> Image {
        let record = try await change(adding: configuration, of: record.id) { changed in
            var record = record
            var origins = Set(changed.images[record.id]?.origins ?? [])
            if let repository, let manifest = record.manifest {
                origins.insert(repository.originKey(repository.digest ?? manifest))
            }
            if !origins.isEmpty { record.origins = origins.sorted() }
            record.provenance = changed.images[record.id]?.provenance
            // The image is the user's now, unless `recording` says otherwise.
            record.provenance?.source = nil
            changed.images[record.id] = record
            for reference in references where reference.digest == nil {
                changed.tag(record.id, as: reference, at: time.wall)
            }
            return changed.images[record.id] ?? record
        }
        log.info("image stored", ["image": record.id, "names": references.map(\.description).joined(separator: ",")])
        guard let image = image(record) else { throw Self.missing(record.id.description) }
        return image
    }

    // MARK: Manifests

    /// The manifest of a stored image, with the digests and sizes of its blobs. An image that never had one (`docker load`, `build`) gets
    /// one, always the same bytes for the same blobs.
    public func manifest(of name: String) async throws -> StoredManifest {
        guard let record = index.images[try resolve(name)] else { throw Self.missing(name) }
        let content = content
        if let digest = record.manifest {
            let known = try? await Self.onThread("manifest \(digest) cannot be read") {
                try StoredManifest(try content.read(digest, limit: StoredManifest.byteLimit))
            }
            if let known, known.digest == digest { return known }
        }
        return try await receiving {
            let manifest = try await makeManifest(record)
            try await change { $0.images[record.id]?.manifest = manifest.digest }
            return manifest
        }
    }

    private func makeManifest(_ record: ImageRecord) async throws -> StoredManifest {
        let content = content
        return try await Self.onThread("image \(record.id) cannot get a manifest") {
            let config = ContentDescriptor(
                mediaType: MediaType.configuration, digest: record.id, size: try content.size(record.id))
            let layers = try record.blobs.map { blob in
                ContentDescriptor(
                    mediaType: try LayerCompression(of: content.path(blob)).mediaType, digest: blob,
                    size: try content.size(blob))
            }
            let manifest = try StoredManifest(config: config, layers: layers)
            _ = try content.write(manifest.bytes)
            return manifest
        }
    }
}
