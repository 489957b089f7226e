import Backups
import ControlAPI
import DataPlanning
import Model
import Planning
import Platform
import Stacks
import Store

/// Checks that all data of a stack can return to the moment after an earlier release, and makes the operations for that. Pure.
struct DataRollbackPlan {
    private static let namedPlaces = 10

    let target: StackRelease
    /// The first release after the target that has changed anything.
    let undone: StackRelease
    private let savedAt: Timestamp
    private let isPartial: Bool
    private var restored: [ReleaseData.Place] = []
    private var warnings: [String] = []
    private var recoveries: [VolumeOperation] = []

    /// - Parameters:
    ///   - isPartial: whether places that cannot be restored may stay as they are.
    ///   - lostSnapshots: the IDs of saved snapshots that their nodes no longer have.
    init(to target: StackRelease, isPartial: Bool, lostSnapshots: Set<String>, _ rules: OperationRules) throws {
        let snapshot = rules.view.snapshot
        self.target = target
        self.isPartial = isPartial
        undone = try Self.release(after: target, in: snapshot)
        savedAt = undone.data?.savedAt ?? undone.createdAt
        let present = StackPlaces(of: target.stack, BackupSelection(snapshot))
        var rows: [VolumeBackup] = []
        // If one snapshot is gone, the backup stands in for all, so that the volumes of a task stay from one moment.
        let backup =
            lostSnapshots.isEmpty ? nil : undone.data?.backupID.flatMap { snapshot.get(ClusterBackup.self, $0) }
        let rebuilt = Self.placesRebuiltFromDumps(undone.data?.places ?? [], snapshot)
        for var place in undone.data?.places ?? [] {
            if case .unsaved = place.source, rebuilt.contains(place.name) {
                restored.append(place)
                continue
            }
            let record = Self.record(of: place, snapshot)
            if case .snapshot = place.source, let backup,
                let row = record.flatMap({ snapshot.backup(of: $0, among: Set(backup.volumeBackups)) }),
                row.backupID == backup.id
            {
                place.source = .backup(id: row.id)
            }
            place.title = record?.title ?? place.title
            let sharing = record.flatMap(present.otherWriter).map { "the service \($0.name ?? $0.id) writes to it too" }
            if let reason = Self.obstacle(to: place, record, lostSnapshots, snapshot) ?? sharing {
                warnings.append("\(place.title) cannot be restored: \(reason)")
                continue
            }
            restored.append(place)
            if case .backup(let id) = place.source, let row = snapshot.get(VolumeBackup.self, id) { rows.append(row) }
            _ = try rules.restore(place)
        }
        guard warnings.isEmpty || isPartial && !restored.isEmpty else {
            let more = warnings.count > Self.namedPlaces ? ["\(warnings.count - Self.namedPlaces) more"] : []
            throw Refusal(
                .invalid,
                (["not all data from before release \(undone.number) is saved"] + warnings.prefix(Self.namedPlaces)
                    + more)
                    .joined(separator: "; ")
                    + (restored.isEmpty ? ". " : ". With --partial, the unsaved data stays as it is. ")
                    + Self.backupAdvice(for: target, snapshot)
            )
        }
        let loads = try RestoreLoads(try RestorePlan(rows, rules).operations, OperationRequest(), rules)
        recoveries = loads.operations
        warnings += loads.warnings
        if let moved = recoveries.first(where: { !$0.sourceID.isEmpty && $0.sourceID != $0.targetID }) {
            throw Refusal(
                .invalid,
                "\(snapshot.hostname(of: moved.sourceID)), which has data of the stack, is down. Bring it back first")
        }
        let known = Set((undone.data?.places ?? []).map(\.name))
        warnings += present.records.filter { !known.contains($0.volume.name) }.map {
            "\($0.title) is newer than the saved data, and stays as it is. "
                + "A later release that mounts it finds its current files, unless you remove it with 'clusterctl "
                + "volume rm --node \($0.hostname) \($0.volume.shortName)'"
        }
    }

    /// The names of the volumes that databases rebuild from the dumps among these places.
    private static func placesRebuiltFromDumps(_ places: [ReleaseData.Place], _ snapshot: Snapshot) -> [String] {
        let rows = places.compactMap { place -> VolumeBackup? in
            guard case .backup(let id) = place.source else { return nil }
            return snapshot.get(VolumeBackup.self, id)
        }
        return DatabaseRestore.all(in: rows, BackupSelection(snapshot)).filter { $0.problem == nil }.flatMap(\.replaced)
            .map(\.name)
    }

    /// The release whose saved data belongs to the target. Releases that ended while they saved data have changed nothing.
    static func release(after target: StackRelease, in snapshot: Snapshot) throws(Refusal) -> StackRelease {
        let later = snapshot.releases(of: target.stack).filter { $0.number > target.number }
        for (number, release) in zip((target.number + 1)..., later) {
            guard release.number == number else {
                throw Refusal(.notFound, "release \(number) is not kept any more, nor is the data from before it")
            }
            if release.data?.savedAt != nil { return release }
            // The automatic rollback of a release that has changed nothing changes nothing either.
            if release.data != nil || release.origin == target.number && release.dataRollback == nil { continue }
            let next = later.first { $0.data?.savedAt != nil }
            throw Refusal(
                .invalid,
                "no data was saved before release \(number). Only a deployment that changes an image or runs a one-time service saves data. "
                    + (next.map {
                        "With '--to \($0.number - 1)', the data is restored to its state before release \($0.number)"
                    } ?? backupAdvice(for: target, snapshot)))
        }
        throw Refusal(.invalid, "no release has changed \(target.stack) since release \(target.number)")
    }

    /// In this order, the later image never runs on the earlier data.
    private static func backupAdvice(for target: StackRelease, _ snapshot: Snapshot) -> String {
        guard snapshot.get(StackSettings.self, target.stack)?.staging == nil else {
            return "For a fresh copy of the data, run 'clusterctl staging refresh \(target.stack)'"
        }
        guard snapshot.dataSource(of: target.stack) == nil else {
            return "For a fresh copy of the data, run 'clusterctl stack rm \(target.stack)', and push again"
        }
        return "To use a backup, run 'clusterctl stack rollback \(target.stack) --to \(target.number)', and then "
            + "'clusterctl backup restore --stack \(target.stack)'"
    }

    /// The present record of a place, which may have moved since it was saved.
    private static func record(of place: ReleaseData.Place, _ snapshot: Snapshot) -> ClusterVolume? {
        switch place.source {
        case .unsaved: nil
        case .snapshot(_, let lineage): snapshot.volume(withLineage: lineage)
        case .backup(let id):
            snapshot.get(VolumeBackup.self, id).flatMap { row in
                snapshot.volumes(named: place.name).first { row.isOf($0) && $0.isReleased != true }
            }
        }
    }

    /// Why a place cannot be restored; nil if it can.
    private static func obstacle(
        to place: ReleaseData.Place, _ record: ClusterVolume?, _ lostSnapshots: Set<String>, _ snapshot: Snapshot
    ) -> String? {
        switch place.source {
        case .unsaved(let reason): reason
        case .snapshot(let id, _):
            record == nil ? "it was removed" : lostSnapshots.contains(id) ? "its snapshot was removed" : nil
        case .backup(let id): snapshot.has(VolumeBackup.self, id) ? nil : "its backup was removed"
        }
    }

    func summary(with release: ReleaseSpec) -> DataRollbackSummary {
        DataRollbackSummary(
            release, target: target.number, undone: undone.number, savedAt: savedAt, places: restored.map(\.title),
            warnings: warnings)
    }

    /// Has the nodes fetch the backups, and leaves the rest to `DataRollbackStep`.
    func begin(in transaction: inout Transaction) throws -> DataRollback {
        for var operation in recoveries {
            operation.isHeld = true
            try transaction.put(operation)
        }
        let snapshots = restored.filter { if case .snapshot = $0.source { true } else { false } }
        var rollback = DataRollback(operationIDs: recoveries.map(\.id), snapshots: snapshots)
        rollback.isPartial = isPartial
        return rollback
    }
}

extension OperationRules {
    /// The operation that restores the snapshot of a place; nil for a place with another source.
    func restore(_ place: ReleaseData.Place) throws -> VolumeOperation? {
        guard case .snapshot(let id, let lineage) = place.source else { return nil }
        guard let record = view.snapshot.volume(withLineage: lineage) else {
            throw Refusal(.notFound, "no node has the data of \(place.title)")
        }
        return try restore(record, to: id)
    }
}

extension [StackRelease] {
    /// The release that a rollback with data returns to. After a rollback that has left the data as it was, it is that rollback's target.
    var dataRollbackTarget: StackRelease? {
        guard let newest = last, newest.origin != newest.number, newest.dataRollback?.phase != .done else {
            return rollbackTarget
        }
        return first { $0.number == newest.origin }
    }
}
