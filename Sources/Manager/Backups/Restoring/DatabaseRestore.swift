package import Model
import Planning
import Platform
import Store

/// Decides whether one slot can start on the data of a backup, or must load its dump. Pure.
///
/// Restores, recoveries, rollbacks, previews and drills all ask here. It needs only what every version has stored in its backups.
package struct DatabaseRestore {
    /// A volume or directory that the slot writes to.
    package struct Place {
        package let name: String
        let title: String
        /// Its path in the container.
        package let path: String
        let record: ClusterVolume?
        /// Nil if the backup does not have it.
        let row: VolumeBackup?
        var isExcluded = false
        /// Whether a label `martlet.backup.pause=false` applies to it.
        var skipsPause = false
        /// Whether it can be emptied without touching other mounts.
        var isWhole = true

        /// Whether its files were read while the tasks ran.
        var isLive: Bool { row?.method == .command || row?.method == .live }
        /// Whether that happened without a user asking for it.
        var isTorn: Bool { row?.method == .command && !skipsPause }
    }

    /// What the slot starts on.
    package enum Outcome {
        case files
        /// Its dump, after these places were emptied.
        case dump(replacing: [Place])
        /// Nothing: these places were read while they changed.
        case torn([Place])
        /// Nothing: these places are not in the backup, and no label loads the dump.
        case empty([Place])
    }

    package let service: Service
    package let slot: String
    let places: [Place]
    package let outcome: Outcome

    /// One for each slot that has data in these rows, which are of one backup.
    package static func all(in rows: [VolumeBackup], _ selection: BackupSelection) -> [DatabaseRestore] {
        let snapshot = selection.snapshot
        var all: [DatabaseRestore] = []
        var seen = Set<String>()
        for row in rows {
            let slots = row.slots + [row.volume.owner].compactMap(\.self)
            let number = { (slot: String) in slot.split(byte: ".").last.flatMap { Int($0) } }
            var tasks = slots.compactMap { snapshot.service(usingSlot: $0)?.example(slot: number($0)) }
            // Rows list no slots for global services and sidecars.
            for service in (row.uses ?? []).flatMap({ snapshot.named(Service.self, $0.service) })
            where service.spec.isGlobal || service.spec.group != nil {
                tasks.append(service.example(slot: slots.first.flatMap(number)))
            }
            for task in tasks where seen.insert(task.slotName + (task.slot == nil ? row.hostname : "")).inserted {
                guard let service = snapshot.get(Service.self, task.serviceID) else { continue }
                let places = places(of: task, service, on: row.hostname, rows, selection)
                all.append(DatabaseRestore(service, slot: task.slotName, places))
            }
        }
        return all
    }

    private static func places(
        of task: ClusterTask, _ service: Service, on hostname: String, _ rows: [VolumeBackup],
        _ selection: BackupSelection
    ) -> [Place] {
        let (snapshot, slot) = (selection.snapshot, task.slotName)
        let bound = snapshot.volumes(boundTo: slot)
        let node = (bound.first?.nodeID).flatMap { snapshot.get(Node.self, $0) }
        let own =
            rows.filter { $0.slots.contains(slot) || $0.volume.owner == slot } + rows.filter { $0.hostname == hostname }
        let mounts = task.dataMounts(nodeID: node?.id ?? "", node?.description).filter { $0.mount.readOnly != true }
        var places: [Place] = []
        for data in mounts where !places.contains(where: { $0.name == data.name }) {
            let record =
                bound.first { $0.volume.name == data.name }
                ?? snapshot.volumes(named: data.name).first { $0.hostname == hostname }
            let row =
                own.first { $0.volume.name == data.name }
                ?? own.first {
                    $0.uses?.contains { $0.service == service.name && $0.paths.contains(data.mount.target) } == true
                }
            let use = MountingServices.Use(service: service, mounts: [data.mount])
            // A bind mount may be a socket, or a part of the system.
            let isData = record.map { $0.volume.mounting == nil && $0.volume.folderKind != .unchangedFile }
            guard row != nil || isData ?? (!NodeVolume.isFolder(data.name) || use.backupChoice == false) else {
                continue
            }
            var place = Place(name: data.name, title: data.name, path: data.mount.target, record: record, row: row)
            place.isExcluded = record.map { !selection.includes($0) } ?? (row == nil || use.backupChoice == false)
            place.isWhole =
                data.source == data.name && data.mount.volumeOptions?.subpath?.isEmpty != false
                && mounts.count { $0.name == data.name } == 1 && record?.volume.folderKind != .file
            places.append(place)
        }
        let taken = (task.spec.containerSpec?.mounts ?? []).filter { $0.source?.isEmpty == false }.map(\.target)
        let records = snapshot.volumes(ownedBy: slot).filter(selection.hasData)
        let saved = own.filter { $0.volume.owner == slot }
        for volume in records.map(\.volume) + saved.map(\.volume) {
            guard let path = volume.anonymousPath, !(taken + places.map(\.path)).contains(path) else { continue }
            let record = records.first { $0.volume.anonymousPath == path }
            var place = Place(
                name: volume.name, title: "\(slot):\(path)", path: path, record: record,
                row: saved.first { $0.volume.anonymousPath == path })
            place.isExcluded = record.map { !selection.includes($0) } ?? false
            places.append(place)
        }
        for (index, place) in places.enumerated() {
            let labels = place.record?.volume.labels ?? place.row?.volume.labels
            places[index].skipsPause =
                (labels?[Label.backupPause.name] ?? service.spec.labels?[Label.backupPause.name]) == "false"
        }
        return places
    }

    private init(_ service: Service, slot: String, _ places: [Place]) {
        self.service = service
        self.slot = slot
        self.places = places
        outcome = Self.outcome(for: service, places)
    }

    /// The database's files are at a well-known path that no command names, or else in the mounts that are excluded from backups.
    private static func outcome(for service: Service, _ places: [Place]) -> Outcome {
        let commands = [service.backupCommand, service.spec.loadCommand].compactMap(\.self)
        guard !commands.isEmpty || places.contains(where: \.isTorn) else { return .files }
        let hasLoad = service.spec.loadCommand != nil
        // The dump and the files share the only volume, so nothing else could be restored.
        guard places.count > 1 else { return hasLoad ? .dump(replacing: []) : .files }
        let program = ServiceProgram(service.spec)
        let known = places.filter { place in
            program.keepsDatabase(at: place.path)
                && (place.isExcluded || !commands.contains { $0.cut(bytes: place.path).after != nil })
        }
        let files = known.isEmpty ? places.filter(\.isExcluded) : known
        let others = places.filter { place in place.row != nil && !files.contains { $0.name == place.name } }
        let torn = places.filter(\.isTorn)
        guard !files.isEmpty, !others.isEmpty else { return torn.isEmpty ? .files : .torn(torn) }
        if files.allSatisfy({ $0.row != nil && !$0.isLive }) { return .files }
        if hasLoad, files.allSatisfy(\.isWhole) { return .dump(replacing: files) }
        if files.contains(where: \.isTorn) { return .torn(files.filter(\.isTorn)) }
        // The excluded mount may be a cache, and one of the others the database.
        if known.isEmpty, torn.count > 1 { return .torn(torn) }
        let absent = files.filter { $0.row == nil && $0.isExcluded }
        return absent.isEmpty ? .files : .empty(absent)
    }

    /// The places that the dump replaces, or that lack in the backup.
    package var replaced: [Place] {
        switch outcome {
        case .dump(let places), .empty(let places): places
        case .files, .torn: []
        }
    }

    /// The other places that the backup has.
    var saved: [Place] { places.filter { place in place.row != nil && !replaced.contains { $0.name == place.name } } }

    /// The load that follows the restore of this volume.
    package func load(storedOn volume: String) -> DumpLoad {
        DumpLoad(slot: slot, volume: volume, files: replaced.map(\.path))
    }

    // MARK: Messages

    var name: String { service.name ?? service.id }

    static func titles(_ places: [Place]) -> String { places.map(\.title).joined(separator: ", ") }

    /// What would be wrong with starting on the restored files; nil if nothing.
    package var problem: String? {
        switch outcome {
        case .files, .dump: nil
        case .torn(let places):
            "\(name) would start on \(Self.titles(places)), which the backup read while the service was writing"
        case .empty(let places):
            "\(name) would start with an empty \(Self.titles(places)), because the backup has only its dump"
        }
    }

    /// The labels with which the dump can be loaded.
    package var remedy: String {
        let label =
            service.spec.loadCommand == nil ? "the label \(Label.backupLoad) with a command that loads its dump" : nil
        var mount: String?
        if case .torn = outcome { mount = "\(Label.backupExclude)=PATH for the mount with the database's files" }
        let labels = [label, mount].compactMap(\.self).joined(separator: ", and ")
        return "Give the service \(labels.isEmpty ? "a volume that has only the database's files" : labels)"
    }

    /// The warning for a start on files that were read while they changed, which the service's settings have chosen.
    package var warning: String? {
        var live = saved.filter(\.isLive)
        // Beside consistent files, the dump does not matter.
        if case .files = outcome, places.count > 1 { live.removeAll(where: \.isTorn) }
        switch outcome {
        case .torn: return nil
        // One of several places is the dump, which nothing writes to during the backup.
        case .dump, .empty: guard live.count > 1 || places.count == 1 else { return nil }
        case .files: break
        }
        guard !live.isEmpty else { return nil }
        return "\(name) starts on \(Self.titles(live)), which the backup read while the service was running. "
            + "The files may be from different moments"
    }

    /// The rows of a new backup, with a warning on those that a restore would refuse.
    static func addingWarnings(to rows: [VolumeBackup], _ snapshot: Snapshot) -> [VolumeBackup] {
        var rows = rows
        for database in all(in: rows, BackupSelection(snapshot)) {
            guard let problem = database.problem,
                let index = rows.firstIndex(where: { $0.id == database.saved.first?.row?.id })
            else { continue }
            let warning = "after a restore, \(problem). \(database.remedy)"
            rows[index].warning = [rows[index].warning, warning].compactMap(\.self).joined(separator: "; ")
        }
        return rows
    }
}

extension NodeVolume {
    /// The path in the container of an anonymous volume.
    fileprivate var anonymousPath: String? { target ?? labels?[Label.volumeTarget.name] }
}
