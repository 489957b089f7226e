import ControlAPI
import Dispatcher
import DockerAPI
import HTTP
public import Model
import Platform
import Store

/// The cluster's own registry, for the leader.
extension Manager {
    /// How long one call waits for the copies of a pushed manifest.
    private static let copyWait: Duration = .seconds(20)

    /// Writes a change of the registry's names for a node, which must be a manager. A manifest is copied to other nodes first.
    ///
    /// - Returns: the state that has it.
    /// - Throws: `HTTPError` 503 on a manager that does not lead; 504 while the copies are still being made.
    public func change(_ change: RepositoryChange, by nodeID: String) async throws -> RepositoryState {
        guard let dispatcher else { throw HTTPError.notLeading }
        guard store.snapshot.get(Node.self, nodeID)?.spec.role == .manager else {
            throw HTTPError(.forbidden, "only managers can change the registry")
        }
        if case .put(let manifest, let repository, let tag) = change {
            // The tag moves only after the copies are made. Until then it leads to the former image, which has its copies.
            let state = try await write(.put(manifest, repository: repository, tag: nil))
            // Others may ask for it before the node's next report.
            dispatcher.images.keep(PushedImages.held(manifest, at: clock.wall), on: nodeID)
            let image = ServiceImage(digest: manifest.digest, name: repository, isPushed: true)
            guard try await dispatcher.awaitCopies(of: image, within: Self.copyWait) else {
                throw HTTPError(
                    .gatewayTimeout,
                    "the image has not reached enough nodes yet. Check their disks and 'clusterctl node ls', and push again"
                )
            }
            if tag == nil { return state }
        }
        return try await write(change)
    }

    private func write(_ change: RepositoryChange) async throws -> RepositoryState {
        let (isChanged, revision) = try await store.update(through: proposer, at: clock.wall) { transaction in
            try RepositoryWrites.apply(change, to: &transaction)
        }
        return RepositoryState(revision: revision, isChanged: isChanged)
    }

    /// The state that all managers must have reached to read everything written until now.
    public func repositoryState() throws -> RepositoryState {
        guard dispatcher != nil else { throw HTTPError.notLeading }
        return RepositoryState(revision: store.revision)
    }
}
