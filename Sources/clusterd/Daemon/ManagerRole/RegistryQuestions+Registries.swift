import ControlAPI
import DockerAPI
import Images
import Registry

extension RegistryQuestions {
    /// Asks with this node's settings for registries.
    init(_ images: ClusterImages) {
        let registries = images.registries.answering(within: Self.timeLimit)
        self.init { image, login in
            try await Self.ask(image) { try await registries.digest(of: $0, login?.meant(for: $0)).description }
        } tags: { image, login in
            // Lists are read in the background, and have more time.
            try await Self.ask(image) { try await images.registries.tagsAsPulled(of: $0, login?.meant(for: $0)) }
        } variants: { image, architectures, login in
            try await Self.ask(image) {
                try await registries.variants(of: $0, for: architectures, login?.meant(for: $0))
            }
        } creationTime: { image, login in
            try await Self.ask(image) { try await registries.creationTime(of: $0, login?.meant(for: $0)) }
        } fetch: { image, login in
            try await Self.ask(image) { _ in try await images.provide(image, login: login) { _ in } }
        }
    }

    private static func ask<Answer>(_ image: String, _ question: (ImageReference) async throws -> Answer) async throws
        -> Answer
    {
        do { return try await question(ImageReference(image)) } catch let error as ImageError {
            throw Problem(error.message, concernsRegistry: [.unavailable, .interrupted].contains(error.code))
        }
    }
}
