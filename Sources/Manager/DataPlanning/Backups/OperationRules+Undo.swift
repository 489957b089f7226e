package import Model
import Planning
import Platform
import Store

/// The operations that undo restores.
extension OperationRules {
    /// Brings back the data that the last restore of these volumes has replaced. They are on one node, and so is that data.
    package func undo(_ records: [ClusterVolume], on nodeID: String) throws -> VolumeOperation {
        let (snapshot, names) = (view.snapshot, records.map(\.volume.name))
        let inside = snapshot.volumes(onNode: nodeID).filter { other in
            !other.slots.isEmpty && !names.contains(other.volume.name)
                && FolderPath.root(of: other.volume.name, among: names) != nil
        }
        let all = records + inside
        let group = VolumeGroup(of: all, on: nodeID, snapshot)
        try checkRights(for: group)
        let target = try undoingNode(records.first?.lastRestore?.previousNodeID ?? nodeID, having: "previous")
        for node in [target, try undoingNode(nodeID, having: "restored")] {
            try refuseBusy(group.names, on: node.id)
        }
        let obstacle = target.id == nodeID ? group.obstacle(to: all) : obstacle(toReturn: all, of: group, to: target)
        if let reason = records.compactMap(sharing).first ?? obstacle { throw Refusal(.invalid, reason) }
        let restores = Dictionary(records.compactMap { record in record.lastRestore.map { (record.volume.name, $0) } })
        { $1 }
        // The names of directories that are set aside differ only in their seconds.
        let time = restores.values.reduce(now) { max($0, $1.replacedAt + .seconds(1)) }
        return VolumeOperation(
            id: identifiers.next(), .undo(restores: restores), all.map(\.volume), from: nodeID, to: target.id, at: time)
    }

    private func undoingNode(_ id: String, having data: String) throws(Refusal) -> Node {
        guard let node = view.snapshot.get(Node.self, id), node.status.state == .ready else {
            throw Refusal(.invalid, "\(view.snapshot.hostname(of: id)), which has the \(data) data, is not ready")
        }
        return node
    }

    /// Why the tasks cannot go back to the node that they had before the restore; nil if they can.
    ///
    /// Their volumes without a backup have stayed there under their own names, and are used again.
    private func obstacle(toReturn records: [ClusterVolume], of group: VolumeGroup, to target: Node) -> String? {
        let others = group.records.filter { !records.contains($0) }
        if let lacking = others.first(where: { view.snapshot.volume($0.volume.name, on: target.id)?.state != .present })
        {
            return "the previous data is on \(target.description.hostname), and its tasks also use "
                + "\(lacking.volume.shortName), which was created or restored on \(lacking.hostname) since"
        }
        return group.obstacle
            ?? group.objection(to: target, PlacementContext(view.snapshot), besides: others.map(\.volume.name))
    }
}
