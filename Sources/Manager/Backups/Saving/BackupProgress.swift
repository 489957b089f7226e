import Model
import Planning
import Platform
import Store

/// What a running backup has saved so far, compared with the volumes that the cluster has now. Pure.
///
/// Volumes move and are removed during a backup. So its failures are the volumes that it lacks at the end, not the requests that have failed.
struct BackupProgress {
    private struct Saved {
        let record: ClusterVolume
        let volume: SavedVolume
        let uses: [VolumeBackup.Use]
    }

    let backup: ClusterBackup
    /// The volumes saved so far, by name.
    private var saved: [String: [Saved]] = [:]
    /// The last failed attempt for each record, by its ID.
    private var failed: [String: (group: [ClusterVolume], reason: String)] = [:]
    /// The IDs of the folders that their node has found too large.
    private var tooLarge: Set<String> = []
    /// The names and slots of all volumes that were to be saved. A volume with neither was created after the last round.
    private var names: Set<String> = []
    private var slots: Set<String> = []

    init(_ backup: ClusterBackup) { self.backup = backup }

    /// The number of saved volumes.
    var count: Int { saved.values.map(\.count).reduce(0, +) }

    /// The ID of the record of the only volume that was asked for, after its moves; nil in a backup of all volumes.
    func namedID(in snapshot: Snapshot) -> String? {
        guard var id = backup.volumeID else { return nil }
        for operation in snapshot.operations where operation.phase == .done && operation.updatedAt >= backup.createdAt {
            if let volume = operation.volumes.first(where: { ClusterVolume.id($0.name, on: operation.sourceID) == id })
            {
                id = ClusterVolume.id(volume.name, on: operation.targetID)
            }
        }
        return id
    }

    private func wantedGroups(_ selection: BackupSelection) -> [[ClusterVolume]] {
        guard let stack = backup.stack else { return selection.groups(only: namedID(in: selection.snapshot)) }
        return StackPlaces(of: stack, selection).backupGroups
    }

    /// The groups with a volume that is not saved yet, unless another attempt would fail as the last one did.
    mutating func nextGroups(_ selection: BackupSelection) -> [[ClusterVolume]] {
        let groups = wantedGroups(selection)
        names.formUnion(groups.joined().map(\.volume.name))
        slots.formUnion(groups.joined().flatMap(\.slots))
        let operations = selection.snapshot.operations.filter { !$0.phase.isOver || $0.updatedAt >= backup.createdAt }
        return groups.filter { group in
            missing(in: group, selection).contains { record in
                guard let attempt = failed[record.id] else { return true }
                return attempt.group.map(\.id) != group.map(\.id)
                    || operations.contains { $0.concerns(record.volume.name, on: record.nodeID) }
            }
        }
    }

    private func missing(in group: [ClusterVolume], _ selection: BackupSelection) -> [ClusterVolume] {
        group.filter { !has($0, selection) && !tooLarge.contains($0.id) }
    }

    /// Whether the volume was saved: on its node, or on the node from which its slots have moved with it.
    func has(_ record: ClusterVolume, _ selection: BackupSelection) -> Bool {
        (saved[record.volume.name] ?? []).contains { entry in
            entry.record.isSame(as: record)
                || entry.record.slots.contains(where: record.slots.contains) && !isCurrent(entry.record, selection)
        }
    }

    private func isCurrent(_ record: ClusterVolume, _ selection: BackupSelection) -> Bool {
        selection.remaining(of: [record]).contains { $0.isSame(as: record) }
    }

    // MARK: Answers of nodes

    /// - Parameter selection: the one from which the request was made.
    mutating func note(_ volumes: [SavedVolume], of group: [ClusterVolume], _ selection: BackupSelection) {
        for (record, var volume) in zip(group, volumes) {
            guard volume.isTooLarge != true else {
                tooLarge.insert(record.id)
                continue
            }
            // The node does not know whose volume a command has dumped.
            if volume.method == .command, !selection.reliesOnCommands(record) { volume.method = .live }
            // A backup has each volume once, also if it was saved before a move and after it.
            let others = (saved[record.volume.name] ?? []).filter { entry in
                let mayBeSame = entry.record.slots.isEmpty || entry.record.slots.contains(where: record.slots.contains)
                return !entry.record.isSame(as: record) && (!mayBeSame || isCurrent(entry.record, selection))
            }
            let entry = Saved(record: record, volume: volume, uses: selection.services.savedUses(of: record))
            saved[record.volume.name] = others + [entry]
        }
    }

    mutating func fail(_ group: [ClusterVolume], _ reason: String) {
        for record in group { failed[record.id] = (group, reason) }
    }

    // MARK: The result

    /// The backups of the saved volumes. A volume counts as failed from now on if its snapshot is not among the stored ones.
    mutating func rows(among stored: [StoredSnapshot]) -> [VolumeBackup] {
        var rows: [VolumeBackup] = []
        for (name, entries) in saved.sorted(by: { $0.key < $1.key }) {
            let tag = BackupTag.make(BackupTag.volume, name)
            for entry in entries {
                guard let found = stored.first(where: { $0.id.hasPrefix(entry.volume.snapshotID) && $0.has(tag) })
                else {
                    saved[name]?.removeAll { $0.record.isSame(as: entry.record) }
                    fail(
                        [entry.record],
                        "the leader does not find its snapshot. A target directory must be shared by all nodes")
                    continue
                }
                var row = VolumeBackup(id: found.id, of: entry.record, entry.volume, in: backup)
                row.uses = entry.uses
                row.firstPassID = entry.volume.firstPassID.flatMap { id in stored.first { $0.id.hasPrefix(id) }?.id }
                rows.append(row)
            }
        }
        return rows
    }

    /// Has the volume of a row count as failed.
    mutating func reject(_ row: VolumeBackup, _ reason: String) {
        let isOfRow = { (entry: Saved) in row.id.hasPrefix(entry.volume.snapshotID) }
        fail((saved[row.volume.name] ?? []).filter(isOfRow).map(\.record), reason)
        saved[row.volume.name]?.removeAll(where: isOfRow)
    }

    func failures(_ selection: BackupSelection) -> [ClusterBackup.Failure] {
        var failures: [ClusterBackup.Failure] = []
        for group in wantedGroups(selection) {
            let lacking = missing(in: group, selection).filter {
                names.contains($0.volume.name) || $0.slots.contains(where: slots.contains)
            }
            guard let first = lacking.first else { continue }
            let reason =
                lacking.compactMap { failed[$0.id]?.reason }.first ?? "it was moved or replaced during the backup"
            let message = "\(VolumeWait.names(lacking)) on \(first.hostname): \(reason)"
            failures.append(.init(message + advice(on: lacking, selection), volumeIDs: lacking.map(\.id)))
        }
        if let id = backup.volumeID, count == 0, failures.isEmpty {
            failures.append(
                .init("\(id.cut(byte: "/").after ?? ""): it was removed during the backup", volumeIDs: [id]))
        }
        return failures
    }

    /// A missing volume stays in the records after its services are removed, because its disk may only be unmounted. It fails every backup.
    private func advice(on records: [ClusterVolume], _ selection: BackupSelection) -> String {
        let unused = records.filter { $0.state == .missing && selection.services.uses(of: $0).isEmpty }
        guard let record = unused.first else { return "" }
        return ". No service uses it any more. If its data was moved or is not needed, run "
            + "'clusterctl volume rm --node \(record.hostname) \(record.volume.shortName)'"
    }

    /// See `ClusterBackup.leftOut`.
    func leftOut(_ selection: BackupSelection) -> [String] {
        let large = tooLarge.compactMap { selection.snapshot.get(ClusterVolume.self, $0) }
            .filter { selection.coverage(of: $0) != .noData }.map { selection.message(for: $0, .largeFolder) }
        let unsaved = backup.volumeID == nil ? UnsavedData(selection: selection, stack: backup.stack).messages : []
        return Set(large + unsaved + (backup.isWhole ? selection.leftOut : [])).sorted()
    }
}

extension ClusterVolume {
    /// False for a later volume of the same name on the same node.
    fileprivate func isSame(as other: ClusterVolume) -> Bool { id == other.id && createdAt == other.createdAt }
}
