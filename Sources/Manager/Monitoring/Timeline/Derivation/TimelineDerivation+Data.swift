import Model
import Planning
import Platform

/// The records of backups, drills and operations on volumes.
extension TimelineDerivation {
    /// The subject of the records about whole backups.
    static let backupSubject = "backups"

    func record(from old: ClusterBackup?, to backup: ClusterBackup) -> TimelineRecord? {
        guard old?.phase == .running, backup.phase == .done || backup.phase == .failed else { return nil }
        let missing = backup.failures.map(\.message) + (backup.leftOut ?? [])
        let more = missing.count > 1 ? " (and \(missing.count - 1) more)" : ""
        let event = backup.phase == .failed ? "has failed" : missing.isEmpty ? "was made" : "is incomplete"
        var record = TimelineRecord(
            .backup, key: backup.id, at: backup.updatedAt, about: Self.backupSubject, for: .init(.volume),
            "Backup \(backup.id)\(backup.stack.map { " of \($0)" } ?? "") \(event)\(Self.because(missing.first))\(more)"
        )
        record.entry.severity = backup.phase == .failed || !missing.isEmpty ? .warning : nil
        record.entry.stack = backup.stack
        return record
    }

    /// The record by which a stack or a team learns of a backup.
    func record(of backup: VolumeBackup) -> TimelineRecord {
        var record = TimelineRecord(
            .backup, key: backup.id, at: backup.updatedAt, about: backup.displayName,
            for: .init(.volume, labels: backup.volume.labels ?? [:]),
            "The data of \(backup.displayName) on \(backup.hostname) was saved for backup \(backup.backupID)")
        record.entry.stack = backup.uses?.first?.stack ?? backup.volume.labels?[StackLabel.name]
        record.entry.service = backup.uses?.first?.service
        record.entry.node = backup.hostname
        record.isRepetitive = true
        return record
    }

    func record(from old: Drill?, to drill: Drill) -> TimelineRecord? {
        guard old?.outcome == nil, let outcome = drill.outcome else { return nil }
        let event =
            switch outcome.result {
            case .ok: "has succeeded"
            case .partial: "has succeeded in part"
            case .failed: "has failed"
            case .cancelled: "was cancelled"
            }
        let work = drill.keptName.map { "copy of \(drill.stack) as \($0)" } ?? "drill of \(drill.stack)"
        var record = TimelineRecord(
            .drill, key: drill.id, at: outcome.time, about: drill.stack, for: .init(.volume),
            "The \(work) \(event)\(Self.because(outcome.reason))")
        record.entry.severity = outcome.result == .failed ? .warning : nil
        record.entry.stack = drill.stack
        return record
    }

    func record(from old: VolumeOperation?, to operation: VolumeOperation) -> TimelineRecord? {
        guard old?.phase.isOver != true, operation.phase.isOver, let first = operation.volumes.first,
            first.drillID == nil
        else { return nil }
        let (source, target) = (name(ofNode: operation.sourceID), name(ofNode: operation.targetID))
        let (kind, work): (TimelineEntry.Kind, String) =
            switch operation.kind {
            case .move: (.move, "moved from \(source) to \(target)")
            case .promotion: (.move, "switched to its standby copy on \(target)")
            case .conversion: (.move, "converted to the driver \(VolumeSettings.driver) on \(target)")
            case .restore: (.backup, "restored from a snapshot on \(target)")
            case .undo: (.backup, "returned to its state before a restore on \(target)")
            case .recovery: (.backup, "restored from a backup on \(target)")
            }
        let names = operation.volumes.map(\.shortName).joined(separator: ", ")
        let labels = operation.commonLabels
        let isDone = operation.phase == .done
        var record = TimelineRecord(
            kind, key: operation.id, at: operation.updatedAt, about: first.shortName,
            for: .init(.volume, labels: labels),
            "The data of \(names) \(isDone ? "was" : "could not be") \(work)\(Self.because(operation.error))")
        record.entry.severity = isDone ? nil : .warning
        record.entry.stack = labels[StackLabel.name]
        record.entry.node = target
        return record
    }
}
