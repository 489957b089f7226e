import Agent
import Channels
import Model
import Platform

extension Membership {
    /// Waits until a manager has this node registered: it is ready then, and can be changed and get tasks. After
    /// `Limits.readiness` it returns all the same, because the node keeps trying by itself.
    func waitUntilReady() async {
        _ = try? await time.poll(every: Limits.reconnectionLook, within: Limits.readiness) { await hasAnswer }
    }

    /// Whether a manager has this node registered, or has said that the cluster does not have it any more.
    private var hasAnswer: Bool {
        get async {
            guard let agent else { return false }
            if await agent.isConnected { return true }
            return await agent.isRemoved
        }
    }

    /// Whether a join may take the place of this membership: the cluster has removed the node, or forgot it because an earlier join
    /// was interrupted. What a manager has of its state is given up only for the same cluster, which has a newer one.
    func endsByJoining(with token: String) async -> Bool {
        // The node may have started a moment ago.
        await waitUntilReady()
        guard await agent?.isRemoved == true || isMarkedAsRemoved else { return false }
        return manager == nil || JoinToken(token)?.isOf(credentials.value.roots.map(\.digest)) == true
    }
}

extension JoinToken {
    /// Whether it is for the cluster with one of these root certificates, as SHA-256.
    func isOf(_ roots: [[UInt8]]) -> Bool { roots.contains { Digest.base36($0) == clusterDigest } }
}
