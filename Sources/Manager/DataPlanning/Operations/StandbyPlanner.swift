import Model
package import Planning
import Platform
import Store

/// Chooses the nodes that keep the standby copies of each volume, and replaces those that are lost for good.
///
/// A copy is dropped only while the volume's own node is up and enough other copies are complete, or after a command has removed the volume.
package enum StandbyPlanner {
    /// A copy on a node that is down for so long is made again elsewhere.
    static let lostAfter: Duration = .seconds(600)

    package static func plan(_ draft: inout Draft) {
        let operations = draft.snapshot.operations.filter { !$0.phase.isOver }
        for var copies in draft.snapshot.all(VolumeCopies.self)
        where !operations.contains(where: { $0.concerns(lineage: copies.id) }) {
            let snapshot = draft.snapshot
            copies.standbys.removeAll { snapshot.read(Node.self, $0.nodeID, \.status.hasLeft) != false }
            if copies.isRemoved {
                for standby in copies.standbys { copies[standby: standby.nodeID] = .dropping }
            } else if snapshot.isServed(copies) {
                choose(for: &copies, snapshot, at: draft.now)
            } else {
                // It may be the last one. Its node's next report says whether it is still there.
                for standby in copies.standbys where standby.state == .dropping {
                    copies[standby: standby.nodeID] = .pending
                }
            }
            let hasPrimary =
                copies.primaryID.flatMap { snapshot.volume(copies.volume.name, on: $0) }?.volume.lineage == copies.id
            if copies.standbys.isEmpty, !hasPrimary { draft.delete(copies) } else { draft.put(copies) }
        }
    }

    private static func choose(for copies: inout VolumeCopies, _ snapshot: Snapshot, at now: Timestamp) {
        let (wanted, primaryID) = (copies.settings.copies - 1, copies.primaryID ?? "")
        guard wanted > 0 || !copies.standbys.isEmpty else { return }
        let (held, name) = (copies, copies.volume.name)
        let group = VolumeGroup(of: [snapshot.volume(name, on: primaryID)].compactMap(\.self), on: primaryID, snapshot)
        let services = group.services
        let suits = { (node: Node) in
            node.has(.btrfs) && node.id != primaryID && node.spec.availability != .drain && !node.status.hasLeft
                && (node.status.state != .down || now - node.updatedAt < lostAfter)
                && snapshot.volume(name, on: node.id).map { $0.isReleased == true && $0.volume.lineage == held.id }
                    ?? true
                && services.allSatisfy { $0.fits(on: node) }
        }
        // A task can only start where all of its volumes have copies. The first of them leads.
        let first = group.records.lazy.compactMap { $0.volume.lineage.flatMap { snapshot.get(VolumeCopies.self, $0) } }
            .first { $0.settings.copies > 1 }
        let leading =
            first?.id == copies.id ? [] : (first?.standbys ?? []).filter { $0.state != .dropping }.map(\.nodeID)
        let rank = { (node: Node) -> [Int] in
            let state = held[standby: node.id]
            return [
                leading.contains(node.id) ? 0 : 1, state == .complete ? 0 : state == .pending ? 1 : 2,
                state == nil ? snapshot.indexed(VolumeCopies.self, by: VolumeIndex.node, node.id).count : 0,
            ]
        }
        var candidates = Set(held.standbys.map(\.nodeID) + leading).sorted().compactMap { snapshot.get(Node.self, $0) }
            .filter(suits)
        if candidates.count < wanted {
            candidates += snapshot.all(Node.self) {
                $0.status.state == .ready && $0.isActive && held[standby: $0.id] == nil
            }
            .filter { !leading.contains($0.id) && suits($0) }
        }
        let chosen = candidates.map { (id: $0.id, rank: rank($0)) }.sorted {
            $0.rank.lexicographicallyPrecedes($1.rank)
        }.prefix(wanted).map(\.id)
        for id in chosen where held[standby: id] == nil || held[standby: id] == .dropping {
            copies[standby: id] = .pending
        }
        let isSafe = chosen.count == wanted && chosen.allSatisfy { held[standby: $0] == .complete && snapshot.isUp($0) }
        for standby in held.standbys
        where !chosen.contains(standby.nodeID) && (isSafe || standby.state == .pending && chosen.count == wanted) {
            copies[standby: standby.nodeID] = .dropping
        }
    }
}
