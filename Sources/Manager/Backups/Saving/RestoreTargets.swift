import Model
import Planning
import Platform
import Store

/// Finds the volumes and directories in which services now keep the data of a backup. Their mounts may have changed since. Pure.
struct RestoreTargets {
    let view: AccessView
    /// Only the mounts of its services count.
    var scope = BackupScope()

    /// A place that a service mounts instead of the volume of a backup.
    private struct Target: Equatable {
        let record: ClusterVolume
        /// Nil if both mounts show their whole source.
        let subpaths: VolumeOperation.Subpaths?
    }

    /// The backup once for each place that it is to fill, with the name and the node of that place.
    func rows(for row: VolumeBackup) -> [VolumeBackup] {
        let (others, isInUse) = targets(of: row)
        return (isInUse || others.isEmpty ? [row] : []) + others.map { Self.copy(of: row, for: $0) }
    }

    /// The rows of one backup for their current places. Of several for one place, the newest one that was in use is taken.
    ///
    /// An operation fills a volume from one row. So a row stays in its own place if it would fill only a part of a volume that another
    /// row is for.
    func rows(for saved: [VolumeBackup]) -> [VolumeBackup] {
        let all = saved.map { (own: $0, rows: rows(for: $0)) }
        let isSame = { (one: VolumeBackup, other: VolumeBackup) in
            one.volume.name == other.volume.name && one.hostname == other.hostname
        }
        let placed = all.flatMap { own, rows -> [(row: VolumeBackup, isMoved: Bool)] in
            let free = rows.filter { row in
                subpaths(of: own, in: row.volume.name)?.current.isEmpty != false
                    || !all.contains { $0.own.id != own.id && $0.rows.contains { isSame($0, row) } }
            }
            return (free.isEmpty ? [own] : free).map { ($0, $0.volume.name != own.volume.name) }
        }
        // A backup also lists the last data of the volumes that it has not saved, such as those from before a rename.
        let rank = { (row: VolumeBackup, isMoved: Bool) -> (Int, Timestamp, Int) in
            (isMoved || row.wasMounted ? 1 : 0, row.createdAt, isMoved ? 1 : 0)
        }
        return placed.filter { row, isMoved in
            !placed.contains { isSame($0.row, row) && rank($0.row, $0.isMoved) > rank(row, isMoved) }
        }.map(\.row)
    }

    /// The backups of the volume with this name. If it has none, those of the volumes that it has replaced.
    func backups(of name: String, among saved: [VolumeBackup]) -> [VolumeBackup] {
        let own = saved.filter { $0.isCalled(name) }
        return own.isEmpty ? saved.filter { rows(for: $0).contains { $0.isCalled(name) } } : own
    }

    /// Nil if the whole backup replaces the whole volume of that name.
    func subpaths(of row: VolumeBackup, in name: String) -> VolumeOperation.Subpaths? {
        targets(of: row).others.first { $0.record.volume.name == name }?.subpaths
    }

    /// The mounts that had the backup's own volume and still have it, with their subpaths at that time and now.
    func remainingMounts(of row: VolumeBackup) -> [(service: String, mount: Mount, subpaths: VolumeOperation.Subpaths)]
    {
        users(of: row).flatMap { task, _ -> [(String, Mount, VolumeOperation.Subpaths)] in
            guard let use = row.uses?.first(where: { $0.service == task.serviceName }), let saved = use.subpaths
            else { return [] }
            return task.dataMounts(nodeID: "", nil).filter {
                $0.name == row.volume.name && use.paths.contains($0.mount.target)
            }.map { (use.service, $0.mount, .init(saved: saved[$0.mount.target] ?? "", current: $0.mount.subpath)) }
        }
    }

    /// The change of the subpath that all mounts of the backup's own volume have made; nil if the volume is to be restored as a whole.
    ///
    /// If one subpath contains the other, nothing tells whether the files have moved with the mount.
    func movedSubpath(of row: VolumeBackup, on nodeID: String) -> VolumeOperation.Subpaths? {
        let mounts = RestoreTargets(view: view).remainingMounts(of: row)
        guard let moved = mounts.first?.subpaths, mounts.allSatisfy({ $0.subpaths == moved }),
            mounts.contains(where: { $0.mount.readOnly != true }), !moved.saved.isEmpty, !moved.current.isEmpty,
            !FolderPath.overlap("/" + moved.saved, "/" + moved.current),
            let record = view.snapshot.volume(row.volume.name, on: nodeID), record.state == .present,
            record.volume.folderKind != .file
        else { return nil }
        return moved
    }

    /// A warning for each mount whose subpath has changed, if its volume is restored as a whole.
    func layoutWarnings(for row: VolumeBackup) -> [String] {
        let path = { (subpath: String) in subpath.isEmpty ? row.displayName : "\(row.displayName)/\(subpath)" }
        let warnings = remainingMounts(of: row).filter { service, _, subpaths in
            subpaths.saved != subpaths.current && view.snapshot.named(Service.self, service).contains { view.shows($0) }
        }.map { service, mount, subpaths in
            "\(service) now mounts \(path(subpaths.current)) at \(mount.target), but the backup has those files in "
                + "\(path(subpaths.saved)). It may start without them. Move them there, or deploy the previous mount"
        }
        return Set(warnings).sorted()
    }

    /// The other places that the services of a backup mount at its paths, and whether one of them still needs the backup's own.
    private func targets(of saved: VolumeBackup) -> (others: [Target], isInUse: Bool) {
        let row = saved.followingRenames(in: view.snapshot)
        var others: [Target] = []
        var isInUse = false
        for (task, records) in users(of: row) {
            let use = row.uses?.first { $0.service == task.serviceName }
            let paths = row.volume.owner == task.slotName ? [row.volume.target].compactMap(\.self) : use?.paths ?? []
            for path in paths {
                guard let target = target(of: row, for: task, at: path, among: records) else {
                    isInUse = true
                    continue
                }
                if !others.contains(target) { others.append(target) }
            }
        }
        let single = others.filter { target in others.count { $0.record == target.record } == 1 }
        return (single, isInUse || single.count < others.count)
    }

    /// Nil if the task still has the backup's own place at that path, or one that the backup cannot fill.
    private func target(of row: VolumeBackup, for task: ClusterTask, at path: String, among records: [ClusterVolume])
        -> Target?
    {
        guard let record = place(of: task, at: path, among: records), canHold(row, record),
            !isSaved(record, at: path, with: row)
        else { return nil }
        let whole = Target(record: record, subpaths: nil)
        guard record.volume.name != row.volume.name else {
            return task.slot != nil && isApart(task.slotName, fromOthersOf: row) ? whole : nil
        }
        let saved = row.volume.owner == nil ? row.uses?.first { $0.service == task.serviceName }?.subpaths : [:]
        let mount = task.spec.containerSpec?.mounts?.first { $0.target == path }
        let subpaths = VolumeOperation.Subpaths(saved: saved?[path] ?? "", current: mount?.subpath ?? "")
        if subpaths.saved.isEmpty, subpaths.current.isEmpty { return whole }
        guard saved != nil, mount?.readOnly != true, record.volume.folderKind != .file else { return nil }
        return Target(record: record, subpaths: subpaths)
    }

    /// A task like those that have used the volume, with the records of its node that it may mount now.
    private func users(of row: VolumeBackup) -> [(task: ClusterTask, records: [ClusterVolume])] {
        let snapshot = view.snapshot
        // Rows list no slots for global services.
        let global = (row.uses ?? []).flatMap { snapshot.named(Service.self, $0.service) }.filter {
            $0.spec.isGlobal && includes($0)
        }
        var users = global.map { service in
            (
                task: service.example(slot: nil),
                records: snapshot.all(ClusterVolume.self) { $0.hostname == row.hostname }
            )
        }
        for slot in Set(row.slots + [row.volume.owner].compactMap(\.self)).sorted() {
            guard let service = snapshot.service(usingSlot: slot), includes(service) else { continue }
            let task = service.example(slot: slot.split(byte: ".").last.flatMap { Int($0) })
            users.append((task, snapshot.volumes(boundTo: slot)))
        }
        return users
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

    /// The volume or directory that the task mounts at a path. If its service names one that does not exist yet, this is the
    /// one that the slot has last used, from which the data is copied.
    private func place(of task: ClusterTask, at path: String, among records: [ClusterVolume]) -> ClusterVolume? {
        let snapshot = view.snapshot
        let named = records.first { record in
            let node = snapshot.read(Node.self, record.nodeID, \.description)
            return record.state == .present && record.isReleased != true && record.volume.mounting == nil
                && task.mounts(of: record, node).contains { $0.target == path }
        }
        let last = task.formerUses(in: snapshot).first {
            $0.use.target == path && $0.use.source == $0.record.volume.name
        }
        return (named ?? last?.record).flatMap { view.shows($0) ? $0 : nil }
    }

    /// A warning for each service that has left the place of a backup for one which the backup cannot fill.
    ///
    /// - Parameter restored: the rows that the restore uses, as `rows(for:)` returns them.
    func warnings(for row: VolumeBackup, among restored: [VolumeBackup]) -> [String] {
        guard row.volume.owner == nil else { return [] }
        let names = restored.filter { $0.id == row.id }.map(\.volume.name)
        let reachable = rows(for: row).map(\.volume.name)
        let uses = row.followingRenames(in: view.snapshot).uses ?? []
        return renameWarnings(for: row)
            + uses.compactMap { use -> String? in
                guard let service = view.snapshot.named(Service.self, use.service).first, view.shows(service),
                    includes(service),
                    let mount = service.spec.taskTemplate.containerSpec?.mounts?.first(where: {
                        use.paths.contains($0.target)
                    }),
                    let source = mount.volumeName ?? mount.folder, !mount.uses("{{"), !names.contains(source)
                else { return nil }
                let changes = DataChange.all(of: view.snapshot.firstTask(of: service), view.snapshot)
                guard !changes.contains(where: { $0.outcome == .copy && names.contains($0.use.source) }) else {
                    return nil
                }
                guard source != row.volume.name else {
                    return "\(use.service) mounts \(source), which gets the backup of another volume instead of its own"
                }
                let remedy =
                    reachable == [source]
                    ? "Run 'clusterctl backup restore \(row.displayName) --backup \(row.backupID)' afterwards"
                    : "Copy them there, or deploy the previous mount"
                return "\(use.service) now mounts \(source) at \(mount.target), and does not get the restored files of "
                    + "\(row.displayName). \(remedy)"
            }
    }

    /// A warning if no service used the volume when it was saved, and the same backup has the one that was used instead.
    func outdatedWarnings(for row: VolumeBackup) -> [String] {
        guard !row.wasMounted else { return [] }
        let live = view.all(VolumeBackup.self).filter { other in
            other.backupID == row.backupID && other.wasMounted
                && rows(for: other).contains { $0.volume.name == row.volume.name && $0.hostname == row.hostname }
        }
        return live.map {
            "\(row.displayName) was not in use when the backup was made, so its files may be outdated. For the data that was "
                + "in use, run 'clusterctl backup restore \($0.displayName) --backup \(row.backupID)' instead"
        }
    }

    /// A warning for each service that may have replaced one of the backup, although no choice of a user connects their data.
    private func renameWarnings(for row: VolumeBackup) -> [String] {
        let snapshot = view.snapshot
        guard row.successors(in: snapshot).isEmpty else { return [] }
        return row.departedUses(in: snapshot).flatMap { use in
            let services = snapshot.all(Service.self) { $0.spec.stack == use.stack && $0.createdAt >= row.createdAt }
            return services.filter { view.shows($0) && includes($0) }.compactMap { service -> String? in
                let paths = row.unsavedPaths(of: service, like: use, in: snapshot)
                let places = snapshot.firstTask(of: service).dataMounts(nodeID: "", nil)
                guard service.name != use.service, let place = places.first(where: { paths.contains($0.mount.target) }),
                    place.source != row.volume.name
                else { return nil }
                let words = [row.volume.name, place.source].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }
                return
                    "\(service.name ?? service.id) mounts \(place.source) at \(place.mount.target), and does not get the "
                    + "restored files of \(row.displayName). If it has replaced \(use.service), run 'clusterctl volume replace "
                    + "--copy \(words.joined(separator: " "))' afterwards, and restore again"
            }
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

    private static func copy(of row: VolumeBackup, for target: Target) -> VolumeBackup {
        let record = target.record
        var copy = row
        copy.volume = record.volume
        // The node copies the rest of a volume of which only a part is restored.
        let rest = target.subpaths?.current.isEmpty == false ? record.volume.size ?? 0 : 0
        copy.volume.size = row.volume.size.map { $0 &+ rest }
        copy.hostname = record.hostname
        copy.slots = record.slots
        return copy
    }
}
