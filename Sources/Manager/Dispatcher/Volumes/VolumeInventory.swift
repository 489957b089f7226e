import Model
import Planning
import Platform
import Store

/// Brings the records of a node's volumes in line with its report.
struct VolumeInventory {
    enum Limits {
        /// Writes in one transaction. Taking a record over needs up to four.
        static let writes = Command.writesLimit - 4
        /// A size is written again when it has changed by more than one part in so many.
        static let sizeSteps: Int64 = 10
        static let errorCharacters = 600
    }

    let report: VolumeReport
    let nodeID: String
    /// Whether it is the first report of a session. Within a session, only a command removes a volume.
    let isFirst: Bool

    func write(to store: Store, through proposer: any Proposer, clock: any TimeSource) async throws {
        while try await !store.update(through: proposer, at: clock.wall, write(to:)).value {}
    }

    /// - Returns: false if more is to be written than fits the transaction.
    func write(to transaction: inout Transaction) throws -> Bool {
        guard let node = transaction.get(Node.self, nodeID) else { return true }
        return try noteCopies(in: &transaction) && noteVolumes(on: node, in: &transaction)
            && noteFolders(on: node, in: &transaction) && noteSteps(in: &transaction) && noteCSI(in: &transaction)
    }

    private func noteVolumes(on node: Node, in transaction: inout Transaction) throws -> Bool {
        let volumes = report.volumes.prefix(VolumeReport.limit)
        for volume in volumes {
            guard transaction.count < Limits.writes else { return false }
            try note(volume, on: node, in: &transaction)
        }
        // A full report may have left some out.
        guard volumes.count < VolumeReport.limit else { return true }
        let names = Set(volumes.map(\.name))
        for record in transaction.snapshot.volumes(onNode: nodeID)
        where !names.contains(record.volume.name) && !record.volume.isFolder {
            guard transaction.count < Limits.writes else { return false }
            try noteAbsence(of: record, in: &transaction)
        }
        return true
    }

    func note(_ volume: NodeVolume, on node: Node, in transaction: inout Transaction) throws {
        var record =
            transaction.get(ClusterVolume.self, ClusterVolume.id(volume.name, on: nodeID))
            ?? ClusterVolume(volume, on: node, state: .present, at: transaction.now)
        let known = record.volume.size
        record.volume = volume
        if let known, abs(max(0, volume.size ?? known) - known) <= known / Limits.sizeSteps {
            record.volume.size = known
        }
        record.volume.size = record.volume.size.map { max(0, $0) }
        record.state = volume.isLost == true ? .missing : .present
        (record.engineID, record.hostname) = (report.engineID, node.description.hostname)
        let former = transaction.snapshot.volumes(named: volume.name).first { isOfThisFolder($0, transaction.snapshot) }
        if let former {
            record.slots = Set(record.slots + former.slots).sorted()
            record.isReleased = former.isReleased
            record.uses = record.uses ?? former.uses
            if former.awaitedBackup != nil, transaction.snapshot.backupConfiguration?.keepsSurvivors == false {
                // A user has chosen the backup, so it replaces the files that have survived.
                record.awaitedBackup = former.awaitedBackup
                record.loads = former.loads
            } else if former.state == .missing, !transaction.snapshot.has(Node.self, former.nodeID) {
                try transaction.noteKept(former.volume, of: former.hostname, hasBackup: former.awaitedBackup != nil)
                record.loads = loadsWithoutFiles(of: former, transaction.snapshot)
            } else {
                record.loads = former.loads
            }
            transaction.delete(ClusterVolume.self, former.id)
            // It could not say that it left. Its tasks would keep their slots for ever.
            if var left = transaction.get(Node.self, former.nodeID) {
                left.status.note(.left)
                try transaction.put(left)
            }
        }
        try transaction.put(record)
    }

    /// The loads of a recovery that are still needed: a database whose files have survived beside its dump starts on these.
    private func loadsWithoutFiles(of former: ClusterVolume, _ snapshot: Snapshot) -> [DumpLoad]? {
        let survivors = (report.volumes + (report.folders?.folders ?? [])).map(\.shortName)
        let lost = (snapshot.backupConfiguration?.recoveredPlaces ?? []).filter { !survivors.contains($0.name) }
        let loads = (former.loads ?? []).filter { load in lost.contains { $0.loadingSlot == load.slot } }
        return loads.isEmpty ? nil : loads
    }

    /// Whether the record is of a node that this host was before it joined again. A cloned machine has the same engine ID, but another
    /// host name.
    func isOfThisFolder(_ record: ClusterVolume, _ snapshot: Snapshot) -> Bool {
        guard record.nodeID != nodeID, record.engineID == report.engineID else { return false }
        guard let former = snapshot.get(Node.self, record.nodeID), !former.status.hasLeft else { return true }
        guard former.status.state == .down, let node = snapshot.get(Node.self, nodeID) else { return false }
        return former.description.hostname == node.description.hostname && former.createdAt < node.createdAt
    }

    func noteAbsence(of record: ClusterVolume, in transaction: inout Transaction) throws {
        switch record.state {
        case .missing where record.slots.isEmpty: transaction.delete(ClusterVolume.self, record.id)
        // A report during a removal finds the volume without its data.
        case .missing where record.volume.isLost == true && !isFirst: transaction.delete(ClusterVolume.self, record.id)
        case .missing where record.volume.isLost == true:
            var record = record
            record.volume.isLost = nil
            try transaction.put(record)
        case .requested, .missing: break
        case .expected: if !transaction.snapshot.counts(record) { transaction.delete(ClusterVolume.self, record.id) }
        case .present where isFirst && !record.slots.isEmpty:
            var record = record
            record.state = .missing
            try transaction.put(record)
        case .present: transaction.delete(ClusterVolume.self, record.id)
        }
    }
}
