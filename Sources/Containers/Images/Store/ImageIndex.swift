import Platform

/// The node's images and their names, as written to `images.json` and, once that is durable, to a copy beside it.
struct ImageIndex: Codable, Sendable {
    /// 1 had no manifests, and layers were unpacked each for itself.
    static let currentVersion = 2

    var version = currentVersion
    var images: [ContentDigest: ImageRecord] = [:]
    /// From whole names with tags (`docker.io/library/busybox:latest`) to image ids.
    var tags: [String: ContentDigest] = [:]
    /// Content for the cluster's registry. Earlier versions have none.
    var held: [ContentDigest: HeldManifest] = [:]

    enum CodingKeys: String, CodingKey { case version, images, tags, held }

    init() {}

    /// From the copy where the file is missing or damaged; empty if there is neither.
    static func read(from path: String) throws -> ImageIndex {
        var failure: (any Error)?
        for path in [path, copy(of: path)] where Files.exists(path) {
            do {
                let bytes = try Files.read(path, limit: 256 << 20)
                guard ChecksummedJSON.isWhole(bytes) else {
                    throw ImageError(.corrupt, "\(path) is corrupt")
                }
                return try JSON.decode(ImageIndex.self, from: bytes)
            } catch {
                failure = failure ?? error
                let reason = (error as? DecodingError)?.reason ?? "\(error)"
                Logger("images").error("the list of images is damaged", ["file": path, "error": reason])
            }
        }
        guard let failure else { return ImageIndex() }
        if let failure = failure as? ImageError, failure.code == .unsupported { throw failure }
        throw ImageError(
            .corrupt,
            "\(path) and \(copy(of: path)) are corrupt. Move them away, and load the images of this node again "
                + "with 'clusterctl image load'")
    }

    /// Durable when it returns. The copy may become so later: it is for a file that is damaged when nothing is written.
    func write(to path: String) throws {
        let bytes = ChecksummedJSON.adding(to: try JSON.encode(self))
        try Files.replace(path, with: bytes, mode: 0o600)
        let (copy, temporary) = (Self.copy(of: path), Self.copy(of: path) + ".tmp")
        do {
            try Files.write(temporary, bytes, mode: 0o600)
            try Files.rename(temporary, to: copy)
        } catch {
            try? Files.unlink(temporary)
            throw error
        }
    }

    private static func copy(of path: String) -> String { path + ".copy" }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let version = try container.decode(Int.self, forKey: .version)
        guard (1...Self.currentVersion).contains(version) else {
            throw ImageError(
                .unsupported,
                "images.json has version \(version), but this clusterd supports only versions up to \(Self.currentVersion)"
            )
        }
        for record in try container.decode([ImageRecord].self, forKey: .images) { images[record.id] = record }
        tags = try container.decode([String: ContentDigest].self, forKey: .tags)
        for manifest in try container.decodeIfPresent([HeldManifest].self, forKey: .held) ?? [] {
            held[manifest.digest] = manifest
        }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(version, forKey: .version)
        try container.encode(images.values.sorted { $0.id < $1.id }, forKey: .images)
        try container.encode(tags, forKey: .tags)
        if !held.isEmpty { try container.encode(held.values.sorted { $0.digest < $1.digest }, forKey: .held) }
    }
}
