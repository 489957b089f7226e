import Agent
import Manager
import Registry

/// The agent gets its images from the cluster.
extension ClusterImages: NodeImages {}

/// The leader coordinates the transfers of images.
extension Manager: ImageCoordinator {}

extension LocalNode {
    /// The index of the cluster's registry, in this node's state while it is a manager.
    nonisolated var repositories: ClusterRepositories {
        ClusterRepositories(images: images) { [self] in
            guard let role = try? await managerRole() else { return nil }
            return (role.store, await role.isLeading, role.identity.nodeID)
        }
    }
}
