import DockerAPI
import Engine
import Images
package import Model
import Platform
import Synchronization

/// Images that the managers have this node keep: those of services, and content of the cluster's registry.
extension ClusterImages {
    /// Tries after content that arrived damaged.
    private static let repairs = 3

    /// Takes the leader's list of images to keep, and fetches those that are missing.
    package func keep(_ images: [ServiceImage]) {
        engine.keptImages.set(Set(images.compactMap { ContentDigest($0.digest) }))
        upkeep.keep(images)
        copy(images)
    }

    /// Fetches an image that is missing.
    func copy(_ image: ServiceImage) async {
        do {
            if image.isPushed == true {
                try await hold(image)
            } else if let digest = ContentDigest(image.digest), await engine.images.holds(digest) {
                // It is safe here, and unpacked when a task needs it.
            } else {
                try await obtain(PinnedImage(name: image.name, digest: image.digest).description, login: nil) { _ in }
            }
        } catch {
            if Task.isCancelled { return }
            log.info("an image cannot be copied to this node", ["image": image.name, "error": "\(error)"])
        }
    }

    private func hold(_ image: ServiceImage) async throws {
        guard let digest = ContentDigest(image.digest), await !engine.images.holdsAlone(digest) else { return }
        try await copyFromNodes(digest, of: image.name)
    }

    /// Has this node hold a manifest with all that it names.
    @discardableResult
    func copyFromNodes(_ digest: ContentDigest, of image: String) async throws -> HeldManifest {
        let (name, nodes, time) = (try ImageReference(image), nodes, time)
        // Each remembers which node has sent damaged content, and asks others.
        let sources = Mutex<[ContentDigest: NodeImageSource]>([:])
        let copy = ContentCopy(name, into: engine.images, sharing: engine.registries.downloads) { _, manifest in
            sources.withLock { sources -> NodeImageSource in
                let source =
                    sources[manifest] ?? NodeImageSource(name.with(digest: manifest), through: nodes, time: time)
                sources[manifest] = source
                return source
            }
        }
        var repairs = 0
        while true {
            do {
                let held = try await copy.hold(digest)
                changed()
                return held
            } catch let error as ImageError where error.code == .corrupt && repairs < Self.repairs {
                repairs += 1
                log.warning("image content arrived damaged", ["image": image, "error": "\(error)"])
            }
        }
    }

    /// Makes an image of content that this node keeps for the registry; false if it has none.
    func unpackHeld(_ reference: ImageReference) async throws -> Bool {
        guard let digest = reference.digest, await engine.images.holds(digest) else { return false }
        let pull = ImagePull(
            reference.with(digest: digest), from: HeldContent(of: engine.images), into: engine.images,
            sharing: engine.registries.downloads)
        let image = try await engine.images.recording(.copied) { try await pull.run() }
        engine.tell("pull", image, name: reference.description)
        return true
    }
}
