public import Platform

/// The settings of a `StackRelease`. They are large and never change, so they are not written again with each step of the rollout.
public struct ReleaseContent: ClusterObject {
    public static let table = "release-content"
    /// The most bytes of `spec`. In Base64 they must fit into one proposal.
    public static let limit = 2_800_000
    /// Followed by the ID of a release, it takes the place of a token's ID, and stands for `policy`.
    public static let authorPrefix = "release:"

    /// The ID of the release.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// The JSON of a `ReleaseSpec`, without the data of secrets and configs.
    public var spec: Base64Bytes
    /// The rights that its author had, with which automatic updates go on; nil for an author who may do everything.
    public var policy: AccessPolicy?

    public var name: String? { nil }

    public init(of release: StackRelease, spec: [UInt8]) {
        id = release.id
        createdAt = release.createdAt
        updatedAt = release.createdAt
        self.spec = Base64Bytes(spec)
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case spec = "Spec"
        case policy = "Policy"
    }
}
