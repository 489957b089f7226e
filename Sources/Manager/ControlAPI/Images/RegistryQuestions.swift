public import DockerAPI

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

    package let digest: @Sendable (_ image: String, RegistryCredentials?) async throws -> String
    package let tags: @Sendable (_ image: String, RegistryCredentials?) async throws -> [String]
    /// Brings an image to this node, from which the others get it.
    package let fetch: @Sendable (_ image: String, RegistryCredentials?) async throws -> Void

    /// All functions throw `Problem`.
    public init(
        digest: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> String,
        tags: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> [String],
        fetch: @escaping @Sendable (_ image: String, RegistryCredentials?) async throws -> Void
    ) {
        self.digest = digest
        self.tags = tags
        self.fetch = fetch
    }
}
