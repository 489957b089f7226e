import Model
import Planning
import Platform
import Store

extension VolumeInventory {
    /// Notes the node's plugins, and the volumes that it has unmounted.
    func noteCSI(in transaction: inout Transaction) throws -> Bool {
        let csi = report.csi ?? CSIReport()
        var node = transaction.get(CSINode.self, nodeID) ?? CSINode(id: nodeID, at: transaction.now)
        let claimed = transaction.snapshot.csiVolumes(claimedBy: nodeID)
        node.plugins = Array(csi.plugins.prefix(CSIReport.limit))
        node.problems = csi.problems.filter { id, _ in claimed.contains { $0.id == id } }.mapValues {
            String($0.prefix(Limits.errorCharacters))
        }
        guard transaction.count < Limits.writes else { return false }
        if !node.plugins.isEmpty || !node.problems.isEmpty {
            try transaction.put(node)
        } else if transaction.snapshot.has(CSINode.self, nodeID) {
            transaction.delete(CSINode.self, nodeID)
        }
        for var volume in claimed {
            guard let place = volume.claims.firstIndex(where: { $0.nodeID == nodeID && $0.state == .unmounting }),
                csi.unmounted[volume.id] == volume.claims[place].id
            else { continue }
            guard transaction.count < Limits.writes else { return false }
            volume.claims[place].state = .detaching
            try transaction.put(volume)
        }
        return true
    }
}
