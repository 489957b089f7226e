public import Platform

/// What the registry of a service's image had at the last look, and what the automatic update has made of it.
public struct NewerImages: ClusterObject {
    /// Why a row has no answer of a registry.
    public enum Gap: String, Codable, Sendable {
        /// The image was built, loaded or pushed in the cluster, or the files name its digest.
        case exempt
        /// It is not known which image runs, or where it came from.
        case unknownOrigin
        /// The registry has not named the digest of the tag.
        case noAnswer
        /// The list of tags is still being read.
        case readingTags
    }

    public static let table = "newer-images"

    /// The ID of the service.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// The image that the service had, with its digest. The findings do not hold for another one.
    public var image: String
    public var lookedAt: Timestamp
    /// The digest of the same tag, if it is another one now.
    public var digest: String?
    /// The highest tags of the same pattern: for a patch, a minor and a major version, as far as these exist. The lowest comes first.
    public var tags: [String] = []
    /// Why the registry was not asked or did not answer, or why the tag cannot be compared.
    public var problem: String?
    public var gap: Gap?
    /// The image that `martlet.image.update` is to deploy, with its digest.
    public var update: String?
    /// Why the automatic update does not take place.
    public var obstacle: String?
    /// The images that automatic updates have deployed or tried. None of them is deployed automatically again.
    public var tried: [String] = []
    /// The findings that the receivers of alerts have got.
    public var reported: [String] = []

    public var name: String? { nil }

    /// Whether the image is known to come from its registry, which was therefore asked.
    public var wasAsked: Bool { gap != .exempt && gap != .unknownOrigin }

    /// The digest and the tags.
    public var findings: [String] { [digest].compactMap(\.self) + tags }

    public init(of serviceID: String, image: String, at now: Timestamp) {
        id = serviceID
        createdAt = now
        updatedAt = now
        lookedAt = now
        self.image = image
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case image = "Image"
        case lookedAt = "LookedAt"
        case digest = "Digest"
        case tags = "Tags"
        case problem = "Problem"
        case gap = "Gap"
        case update = "Update"
        case obstacle = "Obstacle"
        case tried = "Tried"
        case reported = "Reported"
    }
}
