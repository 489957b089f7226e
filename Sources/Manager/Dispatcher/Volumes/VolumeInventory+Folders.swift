import Model
import Planning
import Platform
import Store

/// The part of a report that is about folders of the node.
extension VolumeInventory {
    /// The records come before the answers, because a task is placed as soon as all nodes have answered.
    ///
    /// - Returns: false if more is to be written than fits the transaction.
    func noteFolders(on node: Node, in transaction: inout Transaction) throws -> Bool {
        guard let report = report.folders else { return true }
        let folders = report.folders.prefix(VolumeReport.limit).filter(\.isFolder)
        for var folder in folders {
            guard transaction.count < Limits.writes else { return false }
            folder.labels = transaction.snapshot.volume(folder.name, on: nodeID)?.volume.labels
            try note(folder, on: node, in: &transaction)
            // A slot is bound before its node has said that the path is no data.
            if folder.mounting != nil, var record = transaction.snapshot.volume(folder.name, on: nodeID) {
                record.slots = []
                record.uses = nil
                try transaction.put(record)
            }
        }
        let paths = Set(folders.map(\.name))
        for record in transaction.snapshot.volumes(onNode: nodeID)
        where record.volume.isFolder && !paths.contains(record.volume.name) && report.folders.count < VolumeReport.limit
        {
            guard transaction.count < Limits.writes else { return false }
            try noteAbsence(ofFolder: record, in: &transaction)
        }
        for var probe in transaction.snapshot.indexed(FolderProbe.self, by: VolumeIndex.node, nodeID) {
            guard transaction.count < Limits.writes else { return false }
            probe.finding = report.findings[probe.path] ?? probe.finding
            try transaction.put(probe)
        }
        return true
    }

    /// Anybody on the host can delete a folder. A service that still mounts it then waits.
    private func noteAbsence(ofFolder record: ClusterVolume, in transaction: inout Transaction) throws {
        let snapshot = transaction.snapshot
        let slots = record.slots.compactMap { slot in snapshot.service(ofSlot: slot).map { (name: slot, service: $0) } }
        guard record.state == .present || record.state == .missing, !slots.isEmpty else {
            return try noteAbsence(of: record, in: &transaction)
        }
        let description = snapshot.read(Node.self, nodeID, \.description)
        let isMounted = slots.contains { slot, service in
            let task = service.example(slot: slot.split(byte: ".").last.flatMap { Int($0) })
            return record.uses?.contains { $0.slot == slot } == true
                || task.localVolumeNames(nodeID: nodeID, description).contains(record.volume.name)
        }
        // A sidecar's folder is bound to the slot of its main service.
        let hasMembers = snapshot.taskSet(onNode: nodeID).contains { $0.mainTask != nil && $0.mayHaveFolder }
        guard isMounted || hasMembers else { return transaction.delete(ClusterVolume.self, record.id) }
        // The report may be older than the orders that name the folder.
        guard record.volume.folderKind != nil else { return }
        var record = record
        record.state = .missing
        try transaction.put(record)
    }
}
