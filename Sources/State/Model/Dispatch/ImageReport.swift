public import DockerAPI
public import Platform

/// An image of a node, as its agent describes it to the managers.
public struct HeldImage: Codable, Sendable, Equatable {
    /// The digest of its manifest, `sha256:...`, by which other nodes ask for it.
    public var digest: String
    /// Where it came from, `nginx@sha256:...` with the digest that its registry knows; nil for an image that was made or loaded here.
    public var origins: [String]?
    /// The digest of its configuration: what users know as its ID.
    public var id: String
    /// Its names with tags as Docker shows them, sorted.
    public var names: [String]
    /// Bytes of its files.
    public var size: Int64
    public var storedAt: Timestamp
    /// Nil: the node has no more of it than it runs. Otherwise it keeps all of it for the cluster's registry, with these other manifests.
    public var manifests: [String]?
    /// The digests of the nested indexes that lead from `origins` to its manifest.
    public var nestedLists: [String]?
    /// When it got each of `names`.
    public var taggedAt: [String: Timestamp]?
    /// The names under which services run it, where a user gave them on some node.
    public var serviceNames: [String: ImageNaming]?
    /// True if it came from another node and no node is known to have pulled it, so that `origins` may not mean a registry.
    public var isCopy: Bool?

    public init(
        digest: String, origins: [String] = [], id: String, names: [String], size: Int64, storedAt: Timestamp
    ) {
        self.digest = digest
        self.origins = origins.isEmpty ? nil : origins
        self.id = id
        self.names = names
        self.size = size
        self.storedAt = storedAt
    }

    /// When a user gave it this name on its node. Nil if it lacks the name, or was fetched from the name's repository.
    public func namedAt(_ name: String) -> Timestamp? {
        guard names.contains(name), !PinnedImage(name).isAmong(origins: origins ?? []) else { return nil }
        return taggedAt?[name] ?? storedAt
    }
}

/// An agent's report about its node's images: first all of them, then the changes.
public struct ImageReport: Codable, Sendable, Equatable {
    /// Whether the node has no others: what was said before does not count any more.
    public var isWhole: Bool
    /// New and changed ones.
    public var images: [HeldImage]
    /// Digests of the manifests of images that are gone.
    public var removed: [String]
    /// Digests of images that the node is getting from their registries, so that the others need not; nil for none.
    public var coming: [String]?

    public init(isWhole: Bool, images: [HeldImage] = [], removed: [String] = [], coming: [String] = []) {
        self.coming = coming.isEmpty ? nil : coming
        self.isWhole = isWhole
        self.images = images
        self.removed = removed
    }
}

/// An image that services name, as a manager tells a node.
public struct ServiceImage: Codable, Sendable, Hashable {
    /// The digest of its manifest.
    public var digest: String
    /// The name under which it is fetched.
    public var name: String
    /// Whether the node is to keep all of it for the cluster's registry, for every platform; nil for no. For agents that take `.registry`.
    public var isPushed: Bool?
    /// Where the image got this name; nil for the image of a registry.
    public var naming: ImageNaming?
    /// True if some node has pulled it from the registry of this name.
    public var isPulled: Bool?

    public init(digest: String, name: String, isPushed: Bool = false, naming: ImageNaming? = nil) {
        self.naming = naming
        self.digest = digest
        self.name = name
        self.isPushed = isPushed ? true : nil
    }
}
