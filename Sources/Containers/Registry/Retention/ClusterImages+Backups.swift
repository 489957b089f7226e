import Engine
import Glibc
import Images
package import Model
import Platform

/// Images on their way to and from a backup. The folder has each blob under its digest, and a list of the images.
extension ClusterImages {
    private static let listName = "images.json"

    /// Fetches the images from other nodes, and links their content into a new folder on the disk of the data directory.
    ///
    /// - Returns: a message for each image that could not be fetched.
    package func export(_ images: [BackupImage], to folder: String) async throws -> [String] {
        try Files.createDirectories(folder, mode: 0o700)
        var (exported, failures) = ([BackupImage](), [String]())
        for image in images {
            do {
                guard let digest = ContentDigest(image.digest) else { continue }
                let held = try await copyFromNodes(digest, of: image.name)
                for blob in held.content where !Files.exists("\(folder)/\(blob.hex)") {
                    try checked(link(engine.images.content.path(blob), "\(folder)/\(blob.hex)"), "link", folder)
                }
                exported.append(image)
            } catch {
                try Task.checkCancellation()
                failures.append("the image \(image.name): \(error)")
            }
        }
        try Files.write("\(folder)/\(Self.listName)", try JSON.encode(exported))
        return failures
    }

    /// Stores the images of such a folder on this node. It needs no cluster. Each blob is checked against its digest.
    ///
    /// - Parameter digests: of the only images to store, here or at their registries. The image that had the name of one of
    ///   them is stored too, unless this node has that name.
    /// - Returns: a message for each image that is damaged or incomplete. The others are stored.
    package func importImages(from folder: String, only digests: Set<String>? = nil) async throws -> [String] {
        let source = HeldContent(folder: folder)
        var failures: [String] = []
        let saved = try JSON.decode([BackupImage].self, from: Files.read("\(folder)/\(Self.listName)"))
        let chosen = Set(saved.filter { digests?.isDisjoint(with: [$0.digest, $0.origin ?? ""]) != true })
        let names = Set(chosen.map(\.name))
        for image in saved {
            if !chosen.contains(image) {
                guard image.isNamed, names.contains(image.name), await self.image(named: image.name) == nil else {
                    continue
                }
            }
            do { try await store(image, from: source) } catch {
                try Task.checkCancellation()
                failures.append("the image \(image.name) is not restored: \(error). Build, load or push it again")
            }
        }
        changed()
        return failures
    }

    private func store(_ image: BackupImage, from source: HeldContent) async throws {
        guard let digest = ContentDigest(image.digest) else { return }
        let name = try ImageReference(image.name)
        let pinned = name.with(digest: digest)
        try await ContentCopy(name, into: engine.images, sharing: engine.registries.downloads) { _, _ in source }
            .hold(digest)
        guard image.isNamed || image.origin != nil, try await unpackHeld(pinned) else { return }
        let id = try await engine.images.image(named: pinned.description).id
        if let origin = image.origin.flatMap({ ContentDigest($0) }) {
            // Services name it by the digest of its registry.
            try await engine.images.remember(id, as: name.with(digest: origin))
        } else {
            // It was built or loaded. With the origin that unpacking records, a registry's image of this name would replace it.
            try await engine.images.forget(id, as: pinned)
        }
        // The tag is written last, so that an interrupted restore leaves no tagged image with a wrong origin.
        if image.isNamed { try await engine.images.tag(id.description, as: name.withDefaultTag) }
    }
}
