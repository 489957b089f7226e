public import Platform

/// An image somewhere in the cluster (`GET /cluster/images`), with the members that Docker gives the images of one node.
public struct ClusterImage: Codable, Sendable, Equatable {
    public var id: String
    /// The digest of its manifest.
    public var digest: String
    public var names: [String]
    /// Where it came from; empty for an image that was made or loaded on a node.
    public var origins: [String]
    /// Bytes of its files.
    public var size: Int64
    /// IDs of the nodes that have it, sorted.
    public var nodes: [String]
    /// When a user gave it the name that was asked for; nil if it has that name from a registry, or no name was asked for.
    public var namedAt: Timestamp?
    /// True if it has the name that was asked for in the cluster's registry.
    public var isPushed: Bool?
    /// True if every node that has it got it from another node, and no node is known to have pulled it.
    public var isCopy: Bool?
    /// For an image of several platforms that the cluster keeps: the digests of their manifests.
    public var parts: [String]?

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case digest = "Digest"
        case names = "RepoTags"
        case origins = "RepoDigests"
        case size = "Size"
        case nodes = "Nodes"
        case namedAt = "NamedAt"
        case isPushed = "Pushed"
        case isCopy = "Copy"
        case parts = "Parts"
    }

    public init(_ image: HeldImage, nodes: [String]) {
        id = image.id
        digest = image.digest
        names = image.names
        origins = image.origins ?? []
        size = image.size
        isCopy = image.isCopy
        parts = image.manifests?.isEmpty == false ? image.manifests : nil
        self.nodes = nodes
    }

    /// Whether this is the digest of its manifest, or of the list of manifests that it was chosen from.
    public func has(digest: String) -> Bool {
        self.digest == digest || origins.contains { PinnedImage($0).digest == digest }
    }

    /// Whether it was built, loaded or pushed in the cluster, rather than fetched from the repository of this name.
    public func isMade(as name: String) -> Bool { namedAt != nil || !PinnedImage(name).isAmong(origins: origins) }

    /// Whether a node has pulled it from the registry of this name.
    public func isPulled(as name: String) -> Bool { !isMade(as: name) && isCopy != true }
}
