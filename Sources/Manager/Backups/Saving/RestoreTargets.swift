import Model
import Planning
import Platform
import Store

/// Finds the volumes and directories in which services now keep the data of a backup. Their mounts may have changed since. Pure.
struct RestoreTargets {
    let view: AccessView
    /// Only the mounts of its services count.
    var scope = BackupScope()

    /// The backup once for each place that it is to fill, with the name and the node of that place.
    func rows(for row: VolumeBackup) -> [VolumeBackup] {
        let snapshot = view.snapshot
        var others: [ClusterVolume] = []
        var isInUse = false
        for slot in Set(row.slots + [row.volume.owner].compactMap(\.self)).sorted() {
            guard let service = snapshot.service(usingSlot: slot), includes(service) else { continue }
            let task = service.example(slot: slot.split(byte: ".").last.flatMap { Int($0) })
            let use = row.uses?.first { $0.service == service.name }
            let paths = row.volume.owner == slot ? [row.volume.target].compactMap(\.self) : use?.paths ?? []
            for path in paths {
                guard let record = place(of: task, at: path),
                    record.volume.name != row.volume.name || isApart(slot, fromOthersOf: row),
                    use?.partialPaths?.contains(path) != true, canHold(row, record),
                    !isSaved(record, at: path, with: row)
                else {
                    isInUse = true
                    continue
                }
                if !others.contains(record) { others.append(record) }
            }
        }
        return (isInUse || others.isEmpty ? [row] : []) + others.map { Self.copy(of: row, for: $0) }
    }

    /// The rows of one backup for their current places. A place that was not in use at that time gives way to the one that was.
    func rows(for saved: [VolumeBackup]) -> [VolumeBackup] {
        let all = saved.flatMap { row in rows(for: row).map { (row: $0, isMoved: $0.volume.name != row.volume.name) } }
        let moved = all.filter(\.isMoved).map(\.row)
        return all.filter { row, isMoved in
            isMoved || !moved.contains { $0.volume.name == row.volume.name && $0.hostname == row.hostname }
        }.map(\.row)
    }

    private func includes(_ service: Service) -> Bool {
        (scope.stack == nil || scope.stack == service.spec.stack)
            && (scope.service == nil || scope.service?.lowercased() == service.name?.lowercased())
    }

    /// Whether another slot that shared the saved place now has its own, with the same name on another node.
    private func isApart(_ slot: String, fromOthersOf row: VolumeBackup) -> Bool {
        view.snapshot.volumes(named: row.volume.name).contains {
            $0.isReleased != true && !$0.slots.contains(slot) && $0.slots.contains(where: row.slots.contains)
        }
    }

    /// The volume or directory that the slot mounts as a whole at a path. If its service names one that does not exist yet, this is the
    /// one that the slot has last used, from which the data is copied.
    private func place(of task: ClusterTask, at path: String) -> ClusterVolume? {
        let snapshot = view.snapshot
        let mount = task.spec.containerSpec?.mounts?.first { $0.target == path }
        guard mount?.volumeOptions?.subpath?.isEmpty != false else { return nil }
        let named = snapshot.volumes(boundTo: task.slotName).first { record in
            let node = snapshot.read(Node.self, record.nodeID, \.description)
            return record.state == .present && record.isReleased != true
                && task.mounts(of: record, node).contains { $0.target == path }
        }
        let last = task.formerUses(in: snapshot).first {
            $0.use.target == path && $0.use.source == $0.record.volume.name
        }
        return (named ?? last?.record).flatMap { view.shows($0) ? $0 : nil }
    }

    /// A warning for each service that has left the place of a backup for one which the backup cannot fill.
    func warnings(for row: VolumeBackup) -> [String] {
        guard row.volume.owner == nil else { return [] }
        let names = rows(for: row).map(\.volume.name)
        return (row.uses ?? []).compactMap { use -> String? in
            guard let service = view.snapshot.named(Service.self, use.service).first, view.shows(service),
                includes(service),
                let mount = service.spec.taskTemplate.containerSpec?.mounts?.first(where: {
                    use.paths.contains($0.target)
                }),
                let source = mount.volumeName ?? mount.folder, !mount.uses("{{"), !names.contains(source)
            else { return nil }
            let changes = DataChange.all(of: view.snapshot.firstTask(of: service), view.snapshot)
            guard !changes.contains(where: { $0.outcome == .copy && names.contains($0.use.source) }) else { return nil }
            return "\(use.service) now mounts \(source) at \(mount.target), and does not get the restored files of "
                + "\(row.displayName). Copy them there, or deploy the previous mount"
        }
    }

    private func canHold(_ row: VolumeBackup, _ record: ClusterVolume) -> Bool {
        (row.volume.folderKind == .file) == (record.volume.folderKind == .file)
    }

    /// Whether the place was at that path already when the row was saved. An anonymous volume keeps its path after it was replaced.
    private func isSaved(_ record: ClusterVolume, at path: String, with row: VolumeBackup) -> Bool {
        row.volume.owner != nil
            && view.snapshot.backups(of: record).contains {
                $0.backupID == row.backupID && $0.uses?.contains { $0.paths.contains(path) } == true
            }
    }

    private static func copy(of row: VolumeBackup, for record: ClusterVolume) -> VolumeBackup {
        var copy = row
        copy.volume = record.volume
        copy.volume.size = row.volume.size
        copy.hostname = record.hostname
        copy.slots = record.slots
        return copy
    }
}
