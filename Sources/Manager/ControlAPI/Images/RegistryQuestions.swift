public import DockerAPI
public import Platform

/// The leader's questions to registries.
public struct RegistryQuestions: Sendable {
    /// Why a registry gave no answer.
    public struct Problem: Error, Sendable {
        package let message: String
        /// True if it is away or limits the requests, so that further questions are of no use now.
        package let concernsRegistry: Bool

        public init(_ message: String, concernsRegistry: Bool) {
            self.message = message
            self.concernsRegistry = concernsRegistry
        }
    }

    /// How long a look for newer images waits for one answer.
    public static let timeLimit: Duration = .seconds(60)

    package let digest: @Sendable (_ image: String, RegistryCredentials?) async throws -> String
    package var tags: @Sendable (_ image: String, RegistryCredentials?) async throws -> [String]
    /// The digests of an image's manifests for those of the architectures that it has; nil for an image with a single manifest.
    package let variants:
        @Sendable (_ image: String, _ architectures: [String], RegistryCredentials?) async throws -> [String]?
    /// When the image of a single manifest was built; nil if it does not say.
    package let creationTime: @Sendable (_ image: String, RegistryCredentials?) async throws -> Timestamp?
    /// Brings an image to this node, from which the others get it.
    package let fetch: @Sendable (_ image: String, RegistryCredentials?) async throws -> Void

    /// All functions throw `Problem`.
    public init(
        digest: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> String,
        tags: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> [String],
        variants: @escaping @Sendable (String, [String], RegistryCredentials?) async throws -> [String]?,
        creationTime: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> Timestamp?,
        fetch: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> Void
    ) {
        self.digest = digest
        self.tags = tags
        self.variants = variants
        self.creationTime = creationTime
        self.fetch = fetch
    }
}
