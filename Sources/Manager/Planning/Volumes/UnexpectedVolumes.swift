package import Model
package import Store

/// Volumes that are on another node than the state says.
///
/// Either the volume is outdated, as on a node that joins again after a promotion, or the state is: the managers were restored from a backup
/// that is older than a move. While the expected node does not confirm that it has the data, only a user can tell which.
extension Snapshot {
    /// Whether the volume's primary node is up and has its data.
    package func isServed(_ copies: VolumeCopies) -> Bool {
        guard let id = copies.primaryID, isUp(id), let record = volume(copies.volume.name, on: id) else { return false }
        return record.state == .present && record.volume.lineage == copies.id
    }

    /// The records of the volume on nodes that are up and are not its primary, unless a release or an operation explains them.
    package func unexpectedRecords(of copies: VolumeCopies) -> [ClusterVolume] {
        guard !copies.isRemoved else { return [] }
        return volumes(named: copies.volume.name).filter { record in
            record.volume.lineage == copies.id && record.nodeID != copies.primaryID && mayHaveCurrentData(record)
        }
    }

    /// Whether the node may have the only current data of the volume. An order that names another primary would have it set that aside.
    package func mayHaveOnlyData(of copies: VolumeCopies, on nodeID: String) -> Bool {
        guard copies.primaryID != nodeID, unexpectedRecords(of: copies).contains(where: { $0.nodeID == nodeID })
        else { return false }
        // A node is ready only after it has reported its volumes to this leader.
        return !isServed(copies) || copies.primaryID.flatMap { read(Node.self, $0, \.status.state) } != .ready
    }

    /// Advice for a volume that may be the data which its tasks miss on another node; nil for other volumes.
    package func bindingAdvice(for record: ClusterVolume) -> String? {
        let copies = record.volume.lineage.flatMap { get(VolumeCopies.self, $0) }
        let isUnexpected = copies.map { !$0.isRemoved && $0.primaryID != record.nodeID && !isServed($0) } ?? false
        guard isUnexpected || record.slots.isEmpty else { return nil }
        let expected = volumes(named: record.volume.name).first { other in
            other.nodeID != record.nodeID && other.awaitedBackup == nil
                && other.slots.contains { service(usingSlot: $0) != nil }
                && (isUnexpected || other.state == .missing || !has(Node.self, other.nodeID))
        }
        guard isUnexpected || expected != nil, mayHaveCurrentData(record) else { return nil }
        let slot = (expected ?? record).slots.first { service(usingSlot: $0) != nil } ?? "TASK"
        let host = record.hostname
        return "the volume \(record.volume.shortName) is on \(host), but the managers expect it on "
            + "\(expected?.hostname ?? "another node"). If they were restored from a backup that is older than its move or "
            + "promotion, \(host) has the current data. Use it with 'clusterctl volume bind \(slot) \(host)'"
    }

    private func mayHaveCurrentData(_ record: ClusterVolume) -> Bool {
        record.state == .present && record.isReleased != true && record.volume.mounting == nil && isUp(record.nodeID)
            && !hasOpenOperation(for: record.volume.name, on: record.nodeID)
    }
}
