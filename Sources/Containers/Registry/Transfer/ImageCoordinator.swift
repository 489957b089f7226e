package import Model

/// The leader's knowledge of images and its control of transfers, as `ImageRelay` needs them. Methods that throw do so with
/// `HTTPError` 503 on a manager that does not lead.
package protocol ImageCoordinator: Sendable {
    /// Whether a node belongs to the cluster.
    func isMember(_ nodeID: String) throws -> Bool

    /// The digest of the image that has a tag or an ID on the connected nodes; nil if none has it.
    func imageDigest(of name: String) -> String?
    /// The images of a name and those with the given digests, the newest first.
    func lookUpImages(named name: String, digests: Set<String>) async -> ImageLookup
    /// The IDs of the nodes that have an image.
    func imageHolders(of digest: String) -> [String]
    /// Whether a node is pulling an image from its registry.
    func isImageComing(_ digest: String) -> Bool
    /// Whether all nodes that are up have reported their images.
    func knowsAllImages() async throws -> Bool

    /// Waits for a node that can send a blob of an image; nil if none has it. Call `endTransfer` afterwards.
    func imageSender(
        of blob: String, in image: String, to nodeID: String, avoiding: Set<String>
    ) async throws -> ImageSender?
    /// Frees the sender of a blob. After a complete transfer, the receiver can send the blob too.
    func endTransfer(of blob: String, to nodeID: String, isComplete: Bool)

    /// The revision that a manager must reach to read all changes of the registry so far.
    func repositoryState() throws -> RepositoryState
    /// Writes a change of the registry that a manager has requested.
    func change(_ change: RepositoryChange, by nodeID: String) async throws -> RepositoryState
}
