import Platform

/// Root file systems for steps of builds.
extension ImageStore {
    /// A layer that is not part of an image yet.
    public struct StepLayer: Sendable, Hashable, Codable {
        /// The digest of the uncompressed tar.
        public var diffID: ContentDigest
        /// Its blob in `content`.
        public var blob: ContentDigest

        public init(diffID: ContentDigest, blob: ContentDigest) {
            self.diffID = diffID
            self.blob = blob
        }
    }

    /// The layers of an image, the lowest first.
    public func stepLayers(of image: Image) async throws -> [StepLayer] {
        let blobs = try await manifest(of: image.id.description).layers.map(\.digest)
        return zip(image.layers, blobs).map { StepLayer(diffID: $0, blob: $1) }
    }

    /// Unpacks layers and makes an image of them that containers can be made from. It is in no list and on no disk, and gone with this
    /// process at the latest. Call it within `receiving`, and `forget` it there.
    ///
    /// - Parameter layers: the lowest first.
    public func makeUnlisted(layers: [StepLayer]) async throws -> Image {
        try await unpack(layers)
        let image = Image(
            id: ContentDigest(of: Array(Identifier.randomHex(bytes: 32).utf8)),
            configuration: ImageConfiguration(architecture: Architecture.current), layers: layers.map(\.diffID),
            size: 0,
            loadedAt: time.wall, tags: [], repoDigests: [])
        unlisted[image.id] = image
        return image
    }

    /// Ends an image that `makeUnlisted` made.
    public func forget(_ image: Image) { unlisted[image.id] = nil }

    /// Where layers are unpacked, for an overlay mount; nil if there are none. Call it within `receiving`.
    public func mountable(_ layers: [StepLayer]) async throws -> LayerDirectories? {
        if layers.isEmpty { return nil }
        try await unpack(layers)
        let (store, chain) = (self.layers, LayerChain(layers.map(\.diffID)))
        return try await Self.onThread("the layers cannot be mounted") {
            LayerDirectories(base: store.directory, links: try chain.ids.map(store.link))
        }
    }

    private func unpack(_ layers: [StepLayer]) async throws {
        guard layers.count <= limits.layers else {
            throw ImageError(
                .unsupported,
                "the build has \(layers.count) layers, and Linux mounts at most \(limits.layers). Join some RUN or COPY instructions"
            )
        }
        let (store, chain) = (self.layers, LayerChain(layers.map(\.diffID)))
        let missing = try await Self.onThread("the layers cannot be read") {
            chain.ids.indices.filter { !store.contains(chain.ids[$0]) }
        }
        for number in missing { _ = try await unpack(number, of: chain, from: layers[number].blob, image: nil) }
    }
}

extension LayerDirectories {
    /// A folder that is no layer, to be mounted as one.
    public init(folder: String) {
        let name = folder.split(byte: "/").last.map(String.init) ?? "."
        self.init(base: Files.parent(of: folder), links: [name])
    }
}
