package import Model
import Planning
import Platform
package import Store

/// What the recovery of a cluster does besides restoring volumes: the dumps to load, and the places that it does not restore. Pure.
package struct RecoveryLoads {
    /// The pending loads, keyed by the ID of the volume record that stores them.
    package private(set) var loads: [String: [DumpLoad]] = [:]
    /// The IDs of the records whose files are not restored, because a dump replaces them.
    package private(set) var replaced: Set<String> = []
    package private(set) var warnings: [String] = []
    /// See `BackupConfiguration.recoveredPlaces`.
    package private(set) var places: [RecoveredPlace] = []

    /// - Parameters:
    ///   - saved: the IDs of the backup's rows.
    ///   - snapshot: the state in the backup.
    package init(saved: Set<String>, startsAsIs: Bool, _ snapshot: Snapshot) {
        let selection = BackupSelection(snapshot)
        let rows = selection.volumes.compactMap { snapshot.backup(of: $0, among: saved) }
        for database in DatabaseRestore.all(in: rows, selection) {
            warnings += [database.warning].compactMap(\.self)
            if case .files = database.outcome { continue }
            if startsAsIs {
                warnings.append(
                    database.problem ?? "\(database.name) does not load its dump, and starts on its files as they are")
            } else {
                add(database)
            }
        }
        for record in snapshot.all(ClusterVolume.self) where snapshot.backup(of: record, among: saved) == nil {
            var place = RecoveredPlace(
                record.volume, of: record.hostname, .missing, note: "the backup has not saved it")
            switch selection.coverage(of: record) {
            case .noData:
                guard UnsavedData(selection: selection).writer(of: record) != nil else { continue }
                let isShared = record.volume.folderKind == .shared
                place.note = isShared ? "it is on shared storage" : "backups leave out directories of the system"
                if isShared { place.state = .excluded }
            case .excluded:
                place.state = .excluded
                let archiver = selection.services.uses(of: record).first(where: \.isArchived)?.service.name
                place.note = archiver.map { "it starts empty. Restore the data from the archive of \($0)" }
            case .leftOut(let reason):
                place.note = "the backup has left it out: \(reason)"
                // A share, a device or a plugin keeps its data outside of the cluster, and is mounted again.
                if record.volume.mounting != nil { place.state = .excluded }
            case .saved: break
            }
            if !places.contains(where: place.isSame) { places.append(place) }
        }
        // The limit must not hide a missing place.
        places = Array(
            (places.filter { $0.state != .excluded } + places.filter { $0.state == .excluded }).prefix(
                RecoveredPlace.limit))
    }

    private mutating func add(_ database: DatabaseRestore) {
        guard let holder = database.saved.compactMap(\.record).first else { return }
        var load = database.load(storedOn: holder.volume.name)
        if let problem = database.problem { load.block(because: "\(problem). \(database.remedy)") }
        loads[holder.id, default: []].append(load)
        for record in database.replaced.compactMap(\.record) {
            var place = RecoveredPlace(
                record.volume, of: record.hostname, .restored, note: "from the dump of \(database.name)")
            if load.obstacle != nil {
                place.state = .missing
                place.note = "the backup has only the dump of \(database.name)"
            }
            place.loadingSlot = database.slot
            places.append(place)
            replaced.insert(record.id)
        }
    }
}
