public import DockerAPI
import Platform

extension ManifestSummary {
    private enum Limits {
        /// Blobs and manifests that one manifest may name.
        static let parts = 2_000
        /// Bytes of one blob. The sum over all manifests of a list fits into 64 bits.
        static let blobBytes: Int64 = 1 << 40
    }

    private struct Document: Decodable {
        struct Part: Decodable {
            var mediaType: String?
            var digest: ContentDigest
            var size: Int64
            var urls: [String]?

            /// Whether registries do not have it: it may only be had from its makers.
            var isForeign: Bool { urls?.isEmpty == false }
        }

        var schemaVersion: Int?
        var mediaType: String?
        var config: Part?
        var layers: [Part]?
        /// Of the former artifact manifest.
        var blobs: [Part]?
        var manifests: [Part]?
        var subject: Part?
        var artifactType: String?
        var annotations: [String: String]?
    }

    /// Reads any manifest or list of manifests of OCI and of Docker's second version.
    ///
    /// - Parameter mediaType: what its sender calls it; nil if that is not known.
    /// - Throws: `ImageError.invalid`, `unsupported`, `tooLarge`.
    public init(_ bytes: [UInt8], mediaType given: String? = nil) throws(ImageError) {
        guard bytes.count <= StoredManifest.byteLimit else {
            throw ImageError(.tooLarge, "the manifest is larger than \(StoredManifest.byteLimit) bytes")
        }
        let document: Document
        do { document = try JSON.decodeLeniently(Document.self, from: bytes) } catch {
            throw ImageError(.invalid, "the manifest cannot be read", cause: error)
        }
        guard document.schemaVersion ?? 2 == 2 else {
            throw ImageError(.unsupported, "manifests of version 1 are not supported. Push with a newer client")
        }
        let type = given.flatMap { $0.split(byte: ";").first.map { String($0).trimmed } }
        if let type, let own = document.mediaType, type != own {
            throw ImageError(.invalid, "the manifest says that it is \(own.prefix(100)), not \(type.prefix(100))")
        }
        let parts = [document.config].compactMap(\.self) + (document.layers ?? []) + (document.blobs ?? [])
        let lists = document.manifests ?? []
        guard parts.count + lists.count <= Limits.parts else {
            throw ImageError(.tooLarge, "the manifest names more than \(Limits.parts) blobs and manifests")
        }
        guard document.manifests != nil || !parts.isEmpty,
            parts.allSatisfy({ (0...Limits.blobBytes).contains($0.size) })
        else {
            throw ImageError(.invalid, "the manifest has neither layers nor manifests")
        }
        var known: Set<ContentDigest> = []
        self.init(
            digest: ContentDigest(of: bytes).description,
            mediaType: document.mediaType ?? type ?? (document.manifests == nil ? MediaType.manifest : MediaType.index),
            size: Int64(bytes.count),
            blobs: parts.filter { !$0.isForeign && known.insert($0.digest).inserted }
                .map { Blob(digest: $0.digest.description, size: $0.size) },
            manifests: Set(lists.map(\.digest)).sorted().map(\.description))
        if let config = document.config, MediaType.configurations.contains(config.mediaType ?? "") {
            image = config.digest.description
        }
        subject = document.subject?.digest.description
        artifactType = document.artifactType ?? (image == nil || subject != nil ? document.config?.mediaType : nil)
        annotations = document.annotations
    }
}
