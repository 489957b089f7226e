public import DockerAPI
public import Images

extension NodeEngine {
    /// Pulls an image from its registry, or else copies the one that another node has built or loaded under the name. Posts an event.
    ///
    /// - Throws: `ImageError` that names the image and the registry.
    public func pull(
        _ reference: ImageReference, platform: ImagePlatform? = nil, _ credentials: RegistryCredentials? = nil,
        progress: @escaping @Sendable (PullEvent) -> Void = { _ in }
    ) async throws -> Image {
        let reference = reference.withDefaultTag
        let image: Image
        if let copy = try await peerImages.current?.copy(
            reference, platform: platform, credentials, into: self, progress: progress)
        {
            image = copy
        } else {
            image = try await registries.pull(
                reference, platform: platform, credentials, into: images, progress: progress)
        }
        tell("pull", image, name: reference.description)
        return image
    }
}
