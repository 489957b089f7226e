import Platform

/// Names of images: given, moved and taken away.
extension ImageStore {
    /// The result of a removal.
    public struct Removal: Sendable, Equatable {
        /// Names as Docker shows them.
        public var untagged: [String] = []
        /// The image and its layers that no other image has.
        public var deleted: [String] = []
    }

    /// Gives an image one more name; takes the name from the image that had it.
    public func tag(_ name: String, as reference: ImageReference) async throws {
        guard reference.digest == nil else { throw ImageError(.invalid, "refusing to create a tag with a digest") }
        try await change { $0.tag(try resolve(name), as: reference, at: time.wall) }
    }

    /// Takes a name away, and the image with its last name.
    ///
    /// - Parameters:
    ///   - collects: false for one of many removals, after which `removeUnnamedContent` is called.
    ///   - keepsUsed: whether an image in use loses its names and stays, instead of an error.
    ///   - users: names of the containers that use an image; such an image stays.
    public func remove(
        _ name: String, force: Bool, collects: Bool = true, keepsUsed: Bool = false,
        users: @Sendable (ContentDigest) -> [String]
    ) async throws -> Removal {
        var removal = Removal()
        var removed: ImageRecord?
        defer { if let removed { leaving.remove(removed.id) } }
        try await change { changed in
            let id = try resolve(name)
            guard let record = changed.images[id] else { throw Self.missing(name) }
            let tags = changed.tags.filter { $0.value == id }.keys.sorted()
            let origins = record.origins ?? []
            let gone = try namesToRemove(name, id, tags: tags, origins: origins, force: force)
            for key in gone { changed.tags[key] = nil }
            changed.images[id]?.origins = origins.filter { !gone.contains($0) }
            removal.untagged = gone.compactMap { try? ImageReference($0).description }
            guard gone.count == tags.count + origins.count else { return }
            if let user = users(id).first {
                if keepsUsed { return }
                throw ImageError(
                    .conflict,
                    "unable to remove \"\(name)\": container \(user.prefix(12)) is using image \(id.hex.prefix(12))")
            }
            changed.images[id] = nil
            let kept = Set(changed.images.values.flatMap { LayerChain($0.layers).ids })
            let own = LayerChain(record.layers).ids.reversed().filter { !kept.contains($0) }
            removal.deleted = [id.description] + own.map(\.description)
            leaving.insert(id)
            removed = record
        }
        guard let removed else { return removal }
        dropped.formUnion(removed.content.union(LayerChain(removed.layers).ids))
        if collects { await collectGarbage(.dropped) }
        return removal
    }

    /// The tags and origins that go when `name` is removed.
    private func namesToRemove(
        _ name: String, _ id: ContentDigest, tags: [String], origins: [String], force: Bool
    ) throws -> [String] {
        // An ID may look like a name: it is one only if the image has it.
        if let reference = try? ImageReference(name) {
            if let digest = reference.digest {
                // The digest finds the image in any repository, but only a name that it has can be removed.
                guard origins.contains(reference.originKey(digest)) else { throw Self.missing(name) }
                return [reference.originKey(digest)]
            }
            let key = reference.tagKey
            if tags.contains(key) {
                // With the last tag of a repository, its digests go as well.
                let repository = reference.originKey(id).prefix { $0 != "@" } + "@"
                let hasOthers = tags.contains { other in
                    other != key && (try? ImageReference(other).originKey(id).hasPrefix(repository)) == true
                }
                return [key] + (hasOthers ? [] : origins.filter { $0.hasPrefix(repository) })
            }
        }
        let repositories = Set((tags + origins).compactMap { try? ImageReference($0).familiarName })
        guard tags.count <= 1 && repositories.count <= 1 || force else {
            throw ImageError(
                .conflict,
                "unable to delete \(id.hex.prefix(12)) (must be forced) - image is referenced in multiple names")
        }
        return tags + origins
    }

    /// The ID of the image that a name, an ID, a digest of its manifest, or a unique prefix of an ID means.
    func resolve(_ name: String) throws -> ContentDigest {
        if let digest = ContentDigest(name) ?? ContentDigest(hex: name), let id = image(with: digest) { return id }
        let reference = try? ImageReference(name)
        if let digest = reference?.digest {
            if let id = image(with: digest) { return id }
        } else if let reference, let id = index.tags[reference.tagKey] {
            return id
        }
        let prefix = name.hasPrefix("sha256:") ? String(name.dropFirst(7)) : name
        if !prefix.isEmpty, prefix.utf8.allSatisfy(\.isLowercaseHexDigit) {
            let matches = index.images.keys.filter { $0.hex.hasPrefix(prefix) }
            if matches.count > 1 { throw ImageError(.invalid, "the ID prefix \(prefix) matches several images") }
            if let match = matches.first { return match }
        }
        if reference == nil { _ = try ImageReference(name) }
        throw Self.missing(name)
    }

    private func image(with digest: ContentDigest) -> ContentDigest? {
        index.images[digest]?.id ?? index.images.values.first { $0.hasManifest(digest) }?.id
    }

    static func missing(_ name: String) -> ImageError {
        ImageError(.notFound, "No such image: \(name.prefix(300))")
    }
}
