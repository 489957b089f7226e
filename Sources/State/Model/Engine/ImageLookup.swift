/// The images that the choice of a service's image depends on. Managers ask the leader for it.
public struct ImageLookup: Codable, Sendable, Equatable {
    /// The route takes the query parameters `name` and, any number of times, `digest`.
    public static let path = "/cluster/images/lookup"

    /// The images of the name, the newest first.
    public var named: [ClusterImage]
    /// The images that have one of the digests.
    public var byDigest: [ClusterImage]
    /// The newest build of the name, if the node that made it is not connected.
    public var absent: NewestBuild?

    public init(named: [ClusterImage] = [], byDigest: [ClusterImage] = [], absent: NewestBuild? = nil) {
        self.named = named
        self.byDigest = byDigest
        self.absent = absent
    }
}
