import DockerAPI
import Engine
import Images
import Platform

/// Images of other nodes under their names, for `run`, `pull` and `FROM`.
extension ClusterNames: PeerImages {
    /// How long a registry may take to say whether it has a name that the cluster has too.
    private static let registryLimit: Duration = .seconds(4)

    /// Copies the image that another node has built or loaded under this name, if its registry has none. The registry comes first,
    /// so that nobody's build hides its image.
    ///
    /// - Returns: nil if the image is to be pulled from the registry.
    func copy(
        _ reference: ImageReference, platform: ImagePlatform?, _ credentials: RegistryCredentials?,
        into engine: NodeEngine, progress: @escaping @Sendable (PullEvent) -> Void
    ) async throws -> Image? {
        let images = engine.images
        if (try? await images.image(named: reference.description)) != nil, await !images.hasCopiedTag(reference) {
            return nil
        }
        guard let (answer, source) = await find(reference) else { return nil }
        do {
            let late = ImageError(.unavailable, "\(reference.domain) does not respond")
            _ = try await withTimeLimit(Self.registryLimit, on: time, orThrow: late) {
                try await engine.registries.answering(within: Self.registryLimit).describe(reference, credentials)
            }
            return nil
        } catch let error as ImageError {
            // The registry is known to have the name, and only fails now.
            if answer.isAlsoPulled, error.code != .notFound { return nil }
        }
        progress(.notice("\(reference.domain) does not provide \(reference). Using the image of another node"))
        return try await copy(
            answer.digest, as: reference, platform: platform, from: source, into: engine, progress: progress)
    }

    /// Moves a name that was copied from another node to the image that has it now. Does nothing for other names.
    package func refreshCopy(named name: String, in engine: NodeEngine) async throws {
        let images = engine.images
        guard let reference = try? ImageReference(name).withDefaultTag, await images.hasCopiedTag(reference),
            let (answer, source) = await find(reference), !answer.isAlsoPulled,
            try await !images.image(named: name).manifests.contains(answer.digest)
        else { return }
        let image = try await copy(answer.digest, as: reference, platform: nil, from: source, into: engine) { _ in }
        engine.tell("pull", image, name: reference.description)
    }

    private func copy(
        _ digest: ContentDigest, as reference: ImageReference, platform: ImagePlatform?, from nodes: NodeImageSource,
        into engine: NodeEngine, progress: @escaping @Sendable (PullEvent) -> Void
    ) async throws -> Image {
        let (images, pinned) = (engine.images, reference.with(digest: digest))
        var id = try? await images.image(named: pinned.description).id
        if id == nil {
            let source: any ImageSource = await images.holds(digest) ? HeldContent(of: images) : nodes
            let pull = ImagePull(
                pinned, platform: platform, from: source, into: images, sharing: engine.registries.downloads)
            id = try await images.recording(.copied) { try await pull.run(progress: progress) }.id
        }
        if let id { try await images.copyTag(reference, to: id) }
        return try await images.image(named: reference.description)
    }
}
