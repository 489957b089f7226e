package import DockerAPI
package import Images
import Synchronization

/// Images that other nodes have built or loaded, as `run`, `pull` and `FROM` find them by name.
package protocol PeerImages: Sendable {
    /// Copies the image of that name from another node into the engine's store.
    ///
    /// - Returns: nil if the image must be pulled from its registry instead.
    func copy(
        _ reference: ImageReference, platform: ImagePlatform?, _ credentials: RegistryCredentials?,
        into engine: NodeEngine, progress: @escaping @Sendable (PullEvent) -> Void
    ) async throws -> Image?

    /// Moves a name that was copied from another node to the image that has it now. Does nothing for other names.
    func refreshCopy(named name: String, in engine: NodeEngine) async throws
}

/// Holds the `PeerImages` that all copies of one `NodeEngine` value share.
final class PeerImagesSlot: Sendable {
    private let peers = Mutex<(any PeerImages)?>(nil)

    /// Nil while the node shares no images.
    var current: (any PeerImages)? { peers.withLock { $0 } }

    func set(_ new: any PeerImages) { peers.withLock { $0 = new } }
}

extension NodeEngine {
    /// Makes the images of other nodes available by name from now on.
    package func findImages(on peers: any PeerImages) { peerImages.set(peers) }

    /// Updates a name that was copied from another node, before it is used. Does nothing for other names.
    package func refreshCopy(named name: String?) async throws {
        if let name { try await peerImages.current?.refreshCopy(named: name, in: self) }
    }
}
