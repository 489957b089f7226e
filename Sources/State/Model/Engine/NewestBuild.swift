public import Platform

/// The newest of several builds with one name. It is stored so that an older one does not take its place while its node is down.
public struct NewestBuild: ClusterObject {
    public static let table = "newest-build"

    /// The name of the image, with its tag.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt = Timestamp.zero
    public var updatedAt = Timestamp.zero
    public var digest: String
    /// The node on which it got the name.
    public var nodeID: String
    public var hostname: String
    /// The time at which it got the name, by the clock of that node.
    public var namedAt: Timestamp

    public var name: String? { nil }

    public init(of name: String, digest: String, nodeID: String, hostname: String, namedAt: Timestamp) {
        id = name
        self.digest = digest
        self.nodeID = nodeID
        self.hostname = hostname
        self.namedAt = namedAt
    }
}
