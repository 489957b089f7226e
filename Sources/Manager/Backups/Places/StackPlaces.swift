import Compose
import ControlAPI
package import Model
import Planning
import Platform
import Stacks
import Store

/// The volumes and folders that the services of a stack write to, and how each can be saved before a release. Pure.
package struct StackPlaces {
    let stack: String
    /// Sorted by their IDs.
    package let records: [ClusterVolume]
    private let selection: BackupSelection

    package init(of stack: String, _ selection: BackupSelection) {
        self.stack = stack
        self.selection = selection
        let returning = Self.returningSlots(of: stack, selection.snapshot)
        records = selection.snapshot.all(ClusterVolume.self) { record in
            guard selection.coverage(of: record) != .noData else { return false }
            return record.slotsAndOwner.contains(where: returning.contains)
                || selection.services.uses(of: record).contains { $0.service.spec.stack == stack && $0.mayWrite }
        }
    }

    /// The bound slots of services that were removed by hand, and that the stack's newest release has. It starts them on their data.
    private static func returningSlots(of stack: String, _ snapshot: Snapshot) -> Set<String> {
        let slots = snapshot.all(ClusterVolume.self).flatMap(\.slotsAndOwner).filter {
            $0.hasPrefix(bytes: stack + "_") && snapshot.service(ofSlot: $0) == nil
        }
        guard !slots.isEmpty, let release = snapshot.releases(of: stack).last,
            let spec = try? snapshot.spec(of: release)
        else { return [] }
        return Set(
            slots.filter { slot in spec.stack.services.contains { slot.hasPrefix(bytes: ($0.spec.name ?? "") + ".") } })
    }

    /// The groups that a backup of the stack saves. It has the volumes with snapshots too, because the cluster may be recovered from it.
    var backupGroups: [[ClusterVolume]] {
        let ids = Set(records.map(\.id))
        return selection.groups(only: nil).filter { $0.contains { ids.contains($0.id) } }
    }

    /// Whether a backup would save a place that has no snapshots.
    package var needsBackup: Bool { backupGroups.joined().contains { $0.volume.lineage == nil } }

    /// The volumes of the driver `martlet`, in the groups that the same tasks use.
    package var snapshotGroups: [[ClusterVolume]] {
        let wanted = records.filter { $0.volume.lineage != nil && otherWriter(of: $0) == nil }
        var left = Set(wanted.map(\.id))
        return wanted.map { record in
            VolumeGroup(of: [record], on: record.nodeID, selection.snapshot).records.filter {
                left.remove($0.id) != nil
            }
        }.filter { !$0.isEmpty }
    }

    /// All places, with the sources from which they can be restored.
    ///
    /// - Parameters:
    ///   - backup: nil if the stack asks for none.
    ///   - snapshots: by the lineages of the volumes, which may have moved since.
    package func places(savedIn backup: ClusterBackup?, snapshots: [String: ReleaseData.Source]) -> [ReleaseData.Place]
    {
        let snapshot = selection.snapshot
        let saved = Set(backup?.volumeBackups ?? []).filter {
            snapshot.get(VolumeBackup.self, $0)?.backupID == backup?.id
        }
        // Only a backup has plain volumes and those with snapshots as of one moment.
        let mixed = Set(backupGroups.filter { $0.contains { $0.volume.lineage == nil } }.joined().map(\.id))
        let local = records.map { record in
            let taken = record.volume.lineage.flatMap { snapshots[$0] }
            let needsRow = otherWriter(of: record) == nil && (mixed.contains(record.id) || taken == nil)
            let row = needsRow ? snapshot.backup(of: record, among: saved) : nil
            let source =
                row.map { .backup(id: $0.id) } ?? taken
                ?? .unsaved(reason: reason(forSkipping: record, asksForBackup: backup != nil))
            return ReleaseData.Place(name: record.volume.name, title: record.title, source: source)
        }
        let remote = snapshot.all(CSIVolume.self) { volume in
            selection.coverage(of: volume) != .noData
                && selection.services.uses(of: volume).contains { $0.service.spec.stack == stack && $0.writes }
        }
        return local
            + remote.map {
                let reason = BackupCoverage.Reason.driver($0.plugin).description
                return .init(
                    name: $0.volumeName, title: "the volume \($0.volumeName)", source: .unsaved(reason: reason))
            }
    }

    /// The names of the places that a restore of this backup fills by loading a dump.
    package func dumped(in backup: ClusterBackup?) -> Set<String> {
        let rows = (backup?.volumeBackups ?? []).compactMap { selection.snapshot.get(VolumeBackup.self, $0) }
        let databases = DatabaseRestore.all(in: rows.filter { $0.backupID == backup?.id }, selection)
        return Set(databases.filter { $0.problem == nil }.flatMap(\.replaced).map(\.name))
    }

    /// The first place that is not saved, with the reason. Places that the user has excluded from backups do not count.
    package func firstUnsaved(among places: [ReleaseData.Place]) -> String? {
        let excluded = Set(records.filter(isExcluded).map(\.title))
        for place in places where !excluded.contains(place.title) {
            if case .unsaved(let reason) = place.source { return "\(place.title): \(reason)" }
        }
        return nil
    }

    /// The same before anything is saved: a place that neither a backup nor a snapshot will have.
    package var uncovered: String? {
        let covered = Set((backupGroups + snapshotGroups).joined().filter { otherWriter(of: $0) == nil }.map(\.title))
        return firstUnsaved(among: places(savedIn: nil, snapshots: [:]).filter { !covered.contains($0.title) })
    }

    /// `--volumes labelled` leaves out the data of all services without a label, so only a label counts as the user's choice.
    private func isExcluded(_ record: ClusterVolume) -> Bool {
        selection.coverage(of: record) == .excluded
            && selection.services.uses(of: record).contains { $0.backupChoice == false }
    }

    /// A service outside the stack that writes to a place. A rollback of the stack must not undo its work.
    package func otherWriter(of record: ClusterVolume) -> Service? {
        selection.services.uses(of: record).first { $0.service.spec.stack != stack && $0.writes }?.service
    }

    private func reason(forSkipping record: ClusterVolume, asksForBackup: Bool) -> String {
        if let other = otherWriter(of: record) { return "the service \(other.name ?? other.id) writes to it too" }
        switch selection.coverage(of: record) {
        case .leftOut(let reason): return reason.description
        case .excluded: return "it is excluded from backups"
        case .saved, .noData:
            return asksForBackup
                ? "it was created after the backup" : "it has no snapshots, and the stack lacks x-martlet.save_data"
        }
    }
}

extension MountingServices.Use {
    /// True also for a mount of a sidecar or of a former version, which the use does not list.
    fileprivate var mayWrite: Bool { writes || mounts.isEmpty && parts.isEmpty }
}
