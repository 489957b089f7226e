public import DockerAPI
public import Platform

/// A manifest in the cluster's own registry. Its content is on some of the nodes (`ImageCopies`).
public struct RepositoryManifest: ClusterObject {
    public static let table = "repository-manifest"

    /// `REPOSITORY@DIGEST`.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// As clients name it: `team/web`.
    public var repository: String
    public var manifest: ManifestSummary
    /// Sorted.
    public var tags: [String]
    /// Since when it has no tag: nobody may need it any more.
    public var untaggedSince: Timestamp?

    public var name: String? { nil }
    /// `sha256:...`
    public var digest: String { manifest.digest }
    /// Blobs that it names. It is also found by its digest, its tags, the manifests that it names, and the one that it
    /// refers to.
    public var blobs: [String] { manifest.blobs.map(\.digest) }
    public var manifests: [String] { manifest.manifests }
    public var subject: String? { manifest.subject }

    public init(_ manifest: ManifestSummary, in repository: String, at now: Timestamp) {
        id = Self.id(of: manifest.digest, in: repository)
        createdAt = now
        updatedAt = now
        self.repository = repository
        self.manifest = manifest
        tags = []
        untaggedSince = now
    }

    /// The ID of the manifest with this digest.
    public static func id(of digest: String, in repository: String) -> String { "\(repository)@\(digest)" }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case repository = "Repository"
        case manifest = "Manifest"
        case tags = "Tags"
        case untaggedSince = "UntaggedSince"
    }
}

/// A write that a manager with a registry requests of the leader.
public enum RepositoryChange: Codable, Sendable, Equatable {
    /// A manifest whose content is on the node that asks. A tag moves to it.
    case put(ManifestSummary, repository: String, tag: String?)
    /// A tag, or a manifest by its digest with all its tags.
    case remove(String, repository: String)
}

/// The leader's answer: what the state's revision is once all is in it that was asked about.
public struct RepositoryState: Codable, Sendable, Equatable {
    public var revision: UInt64
    /// Whether there was something to remove.
    public var isChanged: Bool

    public init(revision: UInt64, isChanged: Bool = true) {
        self.revision = revision
        self.isChanged = isChanged
    }
}
