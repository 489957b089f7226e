import Agent
import Model
import Platform

extension Membership {
    /// Has the managers replace the tasks of this node now. Otherwise they would first miss its heartbeats.
    func sayGoodbye(_ agent: AgentRole) async {
        guard await !agent.isRemoved, await possibleManagers().contains(where: { $0.nodeID != identity.nodeID }) else {
            return
        }
        var failure: String? = "not connected to a leader"
        _ = try? await time.poll(every: Limits.goodbyeRetry, within: Limits.goodbye) {
            // A manager that was demoted a moment ago is on its way to the next leader.
            guard let leader = await agent.leader(), leader.nodeID != identity.nodeID else { return false }
            do {
                try await links.announceLeaving(to: leader)
                failure = nil
            } catch { failure = "\(error)" }
            return failure == nil
        }
        if let failure {
            return log.warning("left without telling the managers, they will miss this node soon", ["reason": failure])
        }
        // Over the session the managers would stop its tasks before the other nodes know of it.
        await agent.stop()
        try? await time.sleep(for: Limits.drain)
    }
}
