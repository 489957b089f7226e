import HTTP
import Images

extension ContainerRoutes {
    /// Refuses an image that is for another platform than the caller wants. Docker's clients take a missing image from its registry
    /// then, for the right platform.
    func checkPlatform(_ image: String?, _ wanted: String?) async throws {
        guard let image, let wanted, !wanted.isEmpty else { return }
        let platform = try ImagePlatform(wanted)
        let configuration = try await node.images.image(named: image).configuration
        let actual = ImagePlatform(
            architecture: configuration.architecture, os: configuration.os, variant: configuration.variant)
        guard configuration.architecture.isEmpty || actual.satisfies(platform) else {
            throw EngineError(
                .notFound,
                "image with reference \(image) was found but does not match the specified platform: wanted \(platform), "
                    + "actual: \(actual)")
        }
    }
}
