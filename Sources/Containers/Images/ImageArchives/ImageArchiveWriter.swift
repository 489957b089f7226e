import CArchive
import CLinux
import Glibc
import Platform

/// Writes images into one tar archive: an OCI layout that also has the `manifest.json` which `docker load` reads, as present versions of
/// `docker save` write it.
struct ImageArchiveWriter {
    typealias Put = ([UInt8]) throws -> Void

    struct Item: Sendable {
        var manifest: StoredManifest
        /// Empty for an image that is saved by its ID.
        var names: [ImageReference]
    }

    private struct Layout: Encodable { var imageLayoutVersion = "1.0.0" }

    private static let chunkBytes = 256 << 10

    private let content: ContentStore
    private let tar: ArchiveWriter
    private let put: Put
    private var written: Set<ContentDigest> = []

    /// Blocks. Memory does not grow with the images.
    static func write(_ items: [Item], from content: ContentStore, _ put: Put) throws {
        try withoutActuallyEscaping(put) { put in
            var writer = ImageArchiveWriter(content: content, tar: try ArchiveWriter(), put: put)
            try writer.document("oci-layout", Layout())
            try writer.document("index.json", index(items))
            try writer.document("manifest.json", items.map(dockerManifest))
            for item in items {
                try writer.blob(item.manifest.digest)
                try writer.blob(item.manifest.config.digest)
                for layer in item.manifest.layers { try writer.blob(layer.digest) }
            }
            try writer.tar.finish()
            try writer.handOver()
        }
    }

    private init(content: ContentStore, tar: ArchiveWriter, put: @escaping Put) {
        self.content = content
        self.tar = tar
        self.put = put
    }

    /// An image with several names is listed once for each.
    private static func index(_ items: [Item]) -> ImageLayoutIndex {
        let descriptors = items.flatMap { item -> [ContentDescriptor] in
            let plain = ContentDescriptor(
                mediaType: item.manifest.mediaType, digest: item.manifest.digest, size: Int64(item.manifest.bytes.count)
            )
            if item.names.isEmpty { return [plain] }
            return item.names.map { name in
                var descriptor = plain
                descriptor.annotations = [
                    ImageArchive.nameAnnotation: name.wholeName, ImageArchive.referenceAnnotation: name.tag ?? "latest",
                ]
                return descriptor
            }
        }
        return ImageLayoutIndex(mediaType: MediaType.index, manifests: descriptors)
    }

    private static func dockerManifest(_ item: Item) -> DockerArchiveManifest {
        DockerArchiveManifest(
            config: ImageArchive.blob(item.manifest.config.digest), repositoryTags: item.names.map(\.description),
            layers: item.manifest.layers.map { ImageArchive.blob($0.digest) })
    }

    private func document(_ name: String, _ value: some Encodable) throws {
        let bytes = try JSON.encode(value)
        try begin(name, size: Int64(bytes.count))
        try bytes.withUnsafeBytes { try tar.write($0) }
        try handOver()
    }

    private mutating func blob(_ digest: ContentDigest) throws {
        guard written.insert(digest).inserted else { return }
        let path = content.path(digest)
        let file = try Files.open(path, O_RDONLY)
        var left = try content.size(digest)
        try begin(ImageArchive.blob(digest), size: left)
        while left > 0 {
            let bytes = try Files.read(file.rawValue, upTo: Int(min(left, Int64(Self.chunkBytes))), path)
            guard !bytes.isEmpty else { throw ImageError(.corrupt, "blob \(digest) was cut off") }
            left -= Int64(bytes.count)
            try bytes.withUnsafeBytes { try tar.write($0) }
            try handOver()
        }
    }

    private func begin(_ name: String, size: Int64) throws {
        try tar.begin(
            ArchiveEntry(
                path: Array(name.utf8), kind: .file, mode: 0o644, owner: 0, group: 0, size: size, modified: timespec(),
                linkTarget: [], deviceMajor: 0, deviceMinor: 0, attributes: []))
    }

    private func handOver() throws {
        let bytes = tar.take()
        if !bytes.isEmpty { try put(bytes) }
    }
}
