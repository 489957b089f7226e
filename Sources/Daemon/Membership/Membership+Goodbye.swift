import Model
import Platform

extension Membership {
    /// Has the managers replace the tasks of this node now. Otherwise they would first miss its heartbeats.
    func sayGoodbye(_ agent: AgentRole) async {
        guard await !agent.isRemoved, await possibleManagers().contains(where: { $0.nodeID != identity.nodeID }) else {
            return
        }
        let links = ClusterLinks(credentials, loop: environment.loops.cluster)
        let deadline = ContinuousClock.now + Limits.goodbye
        var reason = "not connected to a leader"
        while ContinuousClock.now < deadline {
            // A manager that was demoted a moment ago is on its way to the next leader.
            if let (leader, features) = await agent.leader(), leader.nodeID != identity.nodeID {
                guard features.contains(.notices) else {
                    reason = "the leader runs an earlier version"
                    break
                }
                do {
                    try await links.announceLeaving(to: leader)
                    // Over the session the managers would stop its tasks before the other nodes know of it.
                    await agent.stop()
                    try? await Task.sleep(for: Limits.drain)
                    return
                } catch { reason = "\(error)" }
            }
            try? await Task.sleep(for: Limits.goodbyeRetry)
        }
        log.warning("left without telling the managers, they will miss this node soon", ["reason": reason])
    }
}
