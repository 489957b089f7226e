import ControlAPI
import Dispatcher
import HTTP
public import Model
import Platform
import Releases
import Store

/// Images of the nodes, for the leader.
extension Manager {
    /// The digest of the image that a name with a tag, or an ID, stands for on the nodes that are connected; nil if none has it.
    public func imageDigest(of name: String) -> String? {
        dispatcher?.images.directory.digest(of: name) ?? ReleaseTags(store.snapshot, for: name).digest(of: name)
    }

    /// Nodes that have an image.
    public func imageHolders(of digest: String) -> [String] {
        dispatcher?.images.directory.holders(of: digest).sorted() ?? []
    }

    /// Whether a node is getting an image from its registry, so that no other has to.
    public func isImageComing(_ digest: String) -> Bool { dispatcher?.images.directory.isComing(digest) == true }

    /// Waits for a node that can send a blob to another one; nil if none has it. Afterwards, say `endTransfer`.
    ///
    /// - Parameters:
    ///   - image: the digest of the image that the blob belongs to.
    ///   - avoiding: nodes that have failed to send it.
    /// - Throws: `HTTPError` 503 on a manager that does not lead.
    public func imageSender(
        of blob: String, in image: String, to nodeID: String, avoiding: Set<String>
    ) async throws -> ImageSender? {
        guard let broker = dispatcher?.images else { throw HTTPError.notLeading }
        guard let sender = try await broker.source(of: blob, in: image, for: nodeID, avoiding: avoiding) else {
            return nil
        }
        return ImageSender(nodeID: sender, address: store.snapshot.get(Node.self, sender)?.clusterAddress)
    }

    /// A node has a blob now, so that it may be asked for it, or does not get it any more.
    public func endTransfer(of blob: String, to nodeID: String, isComplete: Bool) {
        dispatcher?.images.end(blob, to: nodeID, isComplete: isComplete)
    }

    /// Whether a node belongs to the cluster.
    ///
    /// - Throws: `HTTPError` 503 on a manager that does not lead, which may know less.
    public func isMember(_ nodeID: String) throws -> Bool {
        guard dispatcher != nil else { throw HTTPError.notLeading }
        return store.snapshot.get(Node.self, nodeID) != nil
    }

    /// All images of the nodes that are connected, or those of a name with its tag; the newest first.
    public func clusterImages(named name: String?) -> [ClusterImage] {
        guard let directory = dispatcher?.images.directory else { return [] }
        let images = PushedImages(store.snapshot, directory).adding(to: directory.all(named: name), named: name)
        return ReleaseTags(store.snapshot, for: name).adding(to: images, named: name, directory)
    }

    /// The images of a name and those with some digests. A new leader first waits for the reports of the nodes.
    public func lookUpImages(named name: String, digests: Set<String>) async -> ImageLookup {
        guard let dispatcher else { return ImageLookup() }
        await dispatcher.awaitImageReports()
        return ImageLookup(
            named: clusterImages(named: name), byDigest: dispatcher.images.directory.all(withDigests: digests),
            absent: dispatcher.absentBuild(of: name))
    }

    /// Whether all nodes that are up have said which images they have; a new leader hears it within a moment.
    public func knowsAllImages() async throws -> Bool {
        guard let dispatcher else { throw HTTPError.notLeading }
        return dispatcher.hasHeardOfAllImages
    }
}
