public import DockerAPI
public import Platform

/// How an image and its names came to this node. Names are written as Docker shows them.
public struct ImageProvenance: Codable, Sendable, Equatable {
    /// How the cluster brought an image here.
    public enum Source: String, Codable, Sendable {
        case built
        /// The image came from another node, or from the cluster's registry.
        case copied
        /// The image came from its registry, for a service.
        case pulled
    }

    /// Nil if a user loaded, imported, committed or pulled the image, or an earlier version stored it.
    public var source: Source?
    /// True once any node of the cluster is known to have pulled it from its registry. A later transfer does not change that.
    public var isFromRegistry: Bool?
    /// When it last got each tag.
    public var taggedAt: [String: Timestamp] = [:]
    /// Tags that it took over from another node. They follow the name in the cluster.
    public var copiedTags: [String] = []
    /// The repository under which a service last named it; nil if none ever did.
    public var deployedAs: String?
    /// The names under which services run or ran it, where a user gave them on some node.
    public var serviceNames: [String: ImageNaming] = [:]

    /// Whether another node is its only known origin.
    public var isCopy: Bool { source == .copied && isFromRegistry != true }

    public init() {}
}
