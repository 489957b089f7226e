import ControlAPI
import DockerAPI
import HTTP
import Manager
import Model
import Platform
import Registry
import Stacks
import Store

/// The node's part in its cluster, as the routes of the API ask for it.
extension LocalNode {
    /// The manager that this node is.
    ///
    /// - Throws: `HTTPError` 503 on a node that is no manager.
    func managerRole() async throws -> ManagerRole {
        try refuseLocked()
        guard let manager = await membership?.manager else {
            throw HTTPError(
                .serviceUnavailable,
                "This node is not a swarm manager. Backups can only be made on a manager.",
                reason: ErrorReason.notAManager)
        }
        return manager
    }

    /// The manager that answers for the cluster's state.
    ///
    /// - Throws: `HTTPError` 503 on a node that is no manager, as Docker words it.
    func clusterAuthority() async throws -> ClusterAuthority {
        await waitUntilStarted()
        try refuseLocked()
        if let manager = await membership?.manager { return await manager.authority() }
        guard !isStopping else {
            throw HTTPError(
                .serviceUnavailable, "clusterd is stopping on this node. Try again in a moment.",
                reason: ErrorReason.noLeader)
        }
        guard membership != nil else {
            throw HTTPError(
                .serviceUnavailable,
                isChanging
                    ? "This node is still joining its swarm. Try again in a moment."
                    : "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect "
                        + "this node to swarm and try again.", reason: ErrorReason.notAManager)
        }
        throw HTTPError(
            .serviceUnavailable,
            "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please "
                + "run this command on a manager node or promote the current node to a manager.",
            reason: ErrorReason.notAManager)
    }

    /// Whether this node is a manager that can answer.
    var isManager: Bool {
        get async {
            await waitUntilStarted()
            return await membership?.manager != nil
        }
    }

    /// The stacks as this manager knows them; nil on other nodes.
    var gitState: GitHost.ClusterState? {
        get async {
            guard let role = await membership?.manager else { return nil }
            let snapshot = role.store.snapshot
            let settings = snapshot.all(StackSettings.self).filter {
                snapshot.pause(ofFollowing: $0, at: time.wall) == nil
            }
            return GitHost.ClusterState(
                settings: settings, releases: snapshot.all(StackRelease.self), isLeading: await role.isLeading)
        }
    }

    /// Forwards requests to the leader.
    nonisolated func makeForwarding() -> ClusterForwarding {
        ClusterForwarding(time: time, authority: { try await self.clusterAuthority() })
    }

    /// Resolves the images of services with what this node and the leader know.
    nonisolated func makeImageNames() -> ServiceImageNames {
        let cluster = makeForwarding()
        return ServiceImageNames(
            images: images, leader: { try await cluster.respond(to: $0) },
            pushed: { await self.repositories.digest(of: $0) })
    }

    /// The `Swarm` header of `/_ping`.
    func swarmHeader() async -> String {
        if locked != nil { return "locked" }
        guard let membership else { return "inactive" }
        return await membership.manager != nil ? "active/manager" : "active/worker"
    }

    /// The `Swarm` object of `/info`.
    func swarmInfo() async -> SystemInfo.Swarm {
        if let membership { return await membership.info() }
        var info = SystemInfo.Swarm()
        if let locked {
            info.localNodeState = .locked
            info.nodeID = locked.identity.nodeID
            info.error = "Swarm is encrypted and needs to be unlocked before it can be used."
            return info
        }
        info.localNodeState = isChanging ? .pending : .inactive
        return info
    }
}
