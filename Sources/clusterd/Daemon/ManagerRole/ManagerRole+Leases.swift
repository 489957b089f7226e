import Model
import Platform
import Raft
import Store

/// Reads by the leader's lease rest on promises, and on members that know what those are.
extension ManagerRole {
    /// Has this manager read by its lease where it leads: if it is to, and once all managers have said that they know.
    nonisolated func allowLeases() {
        raft.allowLeases(environment.configuration.readsByLease && members.level().level >= CommandLevel.leases)
    }

    /// Limits proposals and batches to what all managers know now.
    nonisolated func reconsiderCommands() {
        proposer.reconsider()
        raft.allowBatches(members.level().level >= CommandLevel.batches)
    }

    /// Looks at the managers' levels now, and whenever a node changes.
    nonisolated func followLevels() async {
        await ControlLoop(to: "follow the levels of the managers", on: time).run(watching: [Node.self], in: store) {
            reconsiderCommands()
            allowLeases()
            return nil
        }
    }
}
