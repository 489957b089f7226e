import Model
package import Planning
import Store

/// Ends the claims that no task needs any more.
package enum ClaimPlanner {
    /// Takes the tasks that have ended out of their claims, and stops those of drained volumes. It runs before tasks are placed.
    package static func prune(_ draft: inout Draft) {
        for var volume in draft.snapshot.all(CSIVolume.self, where: { !$0.claims.isEmpty }) {
            for (place, claim) in volume.claims.enumerated() {
                for id in claim.tasks.keys.sorted() {
                    // A task that counts as ended on a lost node may still run. Its claim then waits in `unmounting`.
                    guard let task = draft.snapshot.get(ClusterTask.self, id), task.nodeID == claim.nodeID,
                        task.status.state >= .assigned, !task.status.state.isTerminal
                    else {
                        volume.claims[place].tasks[id] = nil
                        continue
                    }
                    if volume.spec.availability == .drain { draft.desire(.shutdown, of: task) }
                }
                // The next task may have more luck on another node.
                if volume.claims[place].tasks.isEmpty, claim.state == .attaching {
                    volume.claims[place].state = .detaching
                }
                if volume.claims[place].tasks.isEmpty, claim.state == .attached, !draft.snapshot.isUp(claim.nodeID) {
                    volume.claims[place].state = .unmounting
                }
            }
            draft.put(volume)
        }
    }

    /// Has nodes unmount the volumes that no task has. It runs after tasks were placed, so that a restart detaches nothing.
    package static func release(_ draft: inout Draft) {
        for var volume in draft.snapshot.all(CSIVolume.self, where: { $0.claims.contains { $0.tasks.isEmpty } }) {
            for place in volume.claims.indices
            where volume.claims[place].tasks.isEmpty && volume.claims[place].state == .attached {
                volume.claims[place].state = .unmounting
            }
            draft.put(volume)
        }
        for node in draft.snapshot.all(CSINode.self) where !draft.snapshot.has(Node.self, node.id) {
            draft.delete(node)
        }
    }
}
