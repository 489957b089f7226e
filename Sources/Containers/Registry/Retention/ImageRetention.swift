import Images
import Model
import Platform

/// Decides when a node removes an image that no kept version of a service names and no container uses. Pure.
struct ImageRetention {
    enum Limits {
        /// The leader's list may have been planned this long before it arrived.
        static let listDelay: Duration = .seconds(5)
        /// How long a new image is spared while no later list arrives.
        static let grace: Duration = .seconds(600)
        /// How long the image of a removed service stays, so that deploying it again needs no registry.
        static let unused: Duration = .seconds(86_400)
    }

    enum Verdict {
        case keep
        case removeIfDiskIsFull
        case remove
    }

    private var repositories: Set<String> = []
    private var listedAt = Timestamp.zero
    /// When a task last asked for an image, by the digest of its manifest.
    private var askedAt: [String: Timestamp] = [:]
    /// Since when each image is unused. Not stored: a restart only makes an image stay longer.
    private var unusedSince: [ContentDigest: Timestamp] = [:]

    /// Notes the leader's list of the images to keep.
    mutating func noteList(_ kept: [ServiceImage], at now: Timestamp) {
        repositories = Set(kept.filter { $0.isPushed != true }.map { PinnedImage($0.name).repository })
        listedAt = now
    }

    /// Notes that a task needs an image.
    mutating func noteTask(needing digest: String, at now: Timestamp) { askedAt[digest] = now }

    /// Notes all images that are neither kept nor used now.
    mutating func noteUnused(_ ids: [ContentDigest], at now: Timestamp) {
        unusedSince = Dictionary(ids.map { ($0, unusedSince[$0] ?? now) }) { first, _ in first }
        askedAt = askedAt.filter { now - $0.value < Limits.grace }
    }

    func verdict(on image: Image, at now: Timestamp) -> Verdict {
        let provenance = image.provenance
        guard image.tags.isEmpty, let source = provenance.source, source != .built || provenance.deployedAs != nil,
            let since = unusedSince[image.id]
        else { return .keep }
        let needed = image.manifests.compactMap { askedAt[$0.description] }.reduce(image.loadedAt, max)
        if listedAt - needed < Limits.listDelay, now - needed < Limits.grace { return .keep }
        // Services have moved on to other images of its repository.
        let isSuperseded = provenance.deployedAs.map(repositories.contains) ?? false
        return isSuperseded || now - since >= Limits.unused ? .remove : .removeIfDiskIsFull
    }
}
