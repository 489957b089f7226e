public import DockerAPI
public import Platform

/// Description of an image in a registry, without downloading it.
extension Registries {
    /// A manifest or list of manifests (Engine API `GET /distribution/{name}/json`).
    public struct Description: Codable, Sendable {
        public var descriptor: Descriptor
        public var platforms: [Variant]

        enum CodingKeys: String, CodingKey {
            case descriptor = "Descriptor"
            case platforms = "Platforms"
        }

        /// The architectures of the Linux nodes that can run it, sorted. Nil if it does not say.
        public var nodeArchitectures: [String]? {
            var names = Set(platforms.filter { $0.os == "linux" }.map { Architecture.name(of: $0.architecture) })
            // A 64-bit node runs a 32-bit image, but takes only its own variant from a list.
            if ![MediaType.index, MediaType.dockerManifestList].contains(descriptor.mediaType) {
                names.formUnion(names.compactMap { ["386": "amd64", "arm": "arm64"][$0] })
            }
            return names.isEmpty || names.contains("") ? nil : names.sorted()
        }

        /// Digest, size and type of the manifest.
        public struct Descriptor: Codable, Sendable {
            public var mediaType: String
            public var digest: ContentDigest
            public var size: Int64
        }

        /// The platform of a variant.
        public struct Variant: Codable, Sendable {
            public var architecture: String
            public var os: String
            public var variant: String?
        }
    }

    /// Asks the registry; nothing is stored.
    ///
    /// - Throws: `ImageError`; `notFound` where it does not have it, `denied` where it wants other credentials.
    public func describe(
        _ reference: ImageReference, _ credentials: RegistryCredentials? = nil
    ) async throws -> Description {
        let reference = reference.withDefaultTag
        return try await Self.describe(reference, from: try source(of: reference, credentials))
    }

    /// The digest that a name has at its registry. Downloads the manifest only if the registry does not tell it otherwise.
    ///
    /// - Throws: as `describe`.
    public func digest(
        of reference: ImageReference, _ credentials: RegistryCredentials? = nil
    ) async throws -> ContentDigest {
        let reference = reference.withDefaultTag
        let source = try source(of: reference, credentials)
        if let digest = try await source.digest(of: reference) { return digest }
        return try await source.manifest(reference).digest
    }

    /// The digests of an image's manifests for some architectures of Linux. Nil for an image without a list of manifests.
    public func variants(of reference: ImageReference, for architectures: [String], _ credentials: RegistryCredentials?)
        async throws -> [String]?
    {
        let source = try source(of: reference, credentials)
        let platforms: [ImagePlatform] = architectures.map { ImagePlatform(architecture: $0, os: "linux") }
        let list = try await ManifestList(try await source.manifest(reference), name: reference.description)?
            .flattened(for: platforms, name: reference) { try await source.manifest($0) }
        return list.map { list in platforms.compactMap { list.manifest(for: $0)?.digest.description } }
    }

    /// When an image was built, according to its configuration; nil if that does not say.
    ///
    /// - Parameter reference: of one manifest, not of a list.
    public func creationTime(of reference: ImageReference, _ credentials: RegistryCredentials?) async throws
        -> Timestamp?
    {
        let source = try source(of: reference, credentials)
        let manifest = try StoredManifest(try await source.manifest(reference).bytes)
        return try await Self.configuration(manifest.config, source)?.created.flatMap { Timestamp($0) }
    }

    /// Describes an image of any source.
    public static func describe(_ reference: ImageReference, from source: any ImageSource) async throws -> Description {
        let found = try await source.manifest(reference)
        var platforms: [ImagePlatform] = []
        var type = found.mediaType?.split(byte: ";").first.map(String.init) ?? MediaType.manifest
        if let list = try ManifestList(found, name: reference.description) {
            let flat = try await list.flattened(for: [], name: reference) { try await source.manifest($0) }
            platforms = flat.manifests.compactMap(\.platform).filter { $0.os != "unknown" }
            if type != MediaType.dockerManifestList { type = MediaType.index }
        } else {
            let manifest = try StoredManifest(found.bytes)
            type = manifest.mediaType
            if let read = try await configuration(manifest.config, source) {
                platforms = [ImagePlatform(architecture: read.architecture, os: read.os, variant: read.variant)]
            }
        }
        return Description(
            descriptor: .init(mediaType: type, digest: found.digest, size: Int64(found.bytes.count)),
            platforms: platforms.map { .init(architecture: $0.architecture, os: $0.os, variant: $0.variant) })
    }

    /// Nil if it is too large to read.
    private static func configuration(
        _ configuration: ContentDescriptor, _ source: any ImageSource
    ) async throws -> ImageConfiguration? {
        guard configuration.size <= 4 << 20 else { return nil }
        defer { source.finish(configuration.digest, isStored: false) }
        let collected = CollectedBytes()
        try await source.blob(configuration.digest, size: configuration.size, from: 0) {
            try collected.append($0, upTo: configuration.size)
        }
        let bytes = collected.bytes
        guard configuration.digest.names(bytes) else {
            throw ImageError(.corrupt, "the configuration \(configuration.digest) arrived corrupted")
        }
        return try ImageConfiguration(bytes, of: configuration.digest)
    }
}

extension ImageStore {
    /// The same of an image of this store, by name or ID.
    public func describe(_ name: String) async throws -> Registries.Description {
        let manifest = try await manifest(of: name)
        let platform = try image(named: name).platform
        return Registries.Description(
            descriptor: .init(
                mediaType: manifest.mediaType, digest: manifest.digest, size: Int64(manifest.bytes.count)),
            platforms: [.init(architecture: platform.architecture, os: platform.os, variant: platform.variant)])
    }
}
