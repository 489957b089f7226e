package import DataPlanning
package import Model
import Planning
import Platform
package import Store

/// Adds the loading of dumps to the operations of a restore, and refuses one that would leave a database on unusable files. Pure.
package struct RestoreLoads {
    package private(set) var operations: [VolumeOperation]
    package private(set) var warnings: [String] = []
    /// The names of the volumes and directories that are rebuilt from dumps.
    private(set) var rebuilt: Set<String> = []
    /// See `VolumeOperation.unfinishedRestores`.
    private var unfinished: [Timestamp] = []
    private let snapshot: Snapshot
    private let request: OperationRequest
    private let scope: BackupScope

    /// - Parameter former: the state in the backup, which has the settings of services that were removed since.
    /// - Parameter followsRenames: false for a rollback, which brings back the services of the backup.
    /// - Throws: `Refusal` with the choices that the user has.
    package init(
        _ operations: [VolumeOperation], _ request: OperationRequest,
        scope: BackupScope = BackupScope(),
        former: Snapshot? = nil, followsRenames: Bool = false, _ rules: OperationRules
    ) throws {
        self.operations = operations
        self.request = request
        self.scope = scope
        let snapshot = rules.view.snapshot
        self.snapshot = snapshot
        let restored = operations.flatMap(\.backupRows).compactMap { snapshot.get(VolumeBackup.self, $0.value) }
        var databases: [DatabaseRestore] = []
        // A volume under a new name starts no service.
        if request.name == nil {
            let backups = Set(restored.map(\.backupID)).sorted().compactMap { snapshot.get(ClusterBackup.self, $0) }
            let isOwn = { (row: VolumeBackup) in restored.contains { $0.backupID == row.backupID } }
            let filled = Set(operations.flatMap(\.backupRows).map(\.key))
            // The rows from before a rename must not stand for the places that newer ones fill.
            let others = backups.flatMap(\.volumeBackups).compactMap { snapshot.get(VolumeBackup.self, $0) }.filter {
                isOwn($0) && $0.wasMounted || !filled.contains($0.volume.name)
            }
            let rows = restored + others
            let current = rows.map { followsRenames && isOwn($0) ? $0.followingRenames(in: snapshot) : $0 }
            databases = DatabaseRestore.all(in: current, BackupSelection(snapshot))
            let renamed = rows.flatMap { $0.successors(in: snapshot) }.map(\.previous)
            databases += (former.map { DatabaseRestore.all(in: rows, BackupSelection($0)) } ?? []).filter {
                snapshot.service(ofSlot: $0.slot) == nil && !renamed.contains($0.name)
            }
        }
        for database in databases { try add(database) }
        for index in self.operations.indices where !unfinished.isEmpty {
            self.operations[index].unfinishedRestores = unfinished
        }
        let judged = Set(databases.flatMap(\.places).compactMap(\.row?.id))
        warnings += restored.filter { [.command, .live].contains($0.method) && !judged.contains($0.id) }.map {
            "the backup read \($0.displayName) while its tasks were running. The files may be from different moments"
        }
    }

    private mutating func add(_ database: DatabaseRestore) throws {
        let restored = database.places.filter(isRestored)
        guard !restored.isEmpty else { return }
        let isComplete = database.saved.allSatisfy(isRestored)
        // Another service may keep its dump in the same volume.
        let isMeant = scope.service.map { $0.lowercased() == database.name.lowercased() } ?? true
        let isAsIs = request.startsAsIs == true
        switch database.outcome {
        case .files:
            if restored.contains(where: \.isLive) { warnings += [database.warning].compactMap(\.self) }
        case .torn(let places):
            guard places.contains(where: isRestored) else { return }
            try refuse(database, unless: isAsIs)
        case .empty(let places):
            if places.allSatisfy({ staysInUse($0, beside: restored[0]) }) {
                warnings.append(
                    "\(database.name) keeps its current \(DatabaseRestore.titles(places)), and does not load the restored dump. "
                        + database.remedy)
            } else {
                try refuse(database, unless: isAsIs || request.allowsEmpty == true)
            }
        case .dump(let files):
            if isAsIs {
                warnings.append("\(database.name) does not load its dump, and starts on its files as they are")
            } else if isComplete, isMeant || files.contains(where: isRestored) {
                return try addLoad(of: database)
            } else if files.contains(where: isRestored) {
                throw Refusal(
                    .invalid,
                    "\(database.name) gets \(DatabaseRestore.titles(files)) back from its dump. Run 'clusterctl backup restore "
                        + "--service \(database.name)'. With --as-is, it starts on the files that the backup read while it was writing"
                )
            }
        }
        guard isComplete, isMeant, let index = operation(for: restored[0])?.index,
            let earlier = pendingLoad(of: database, on: operations[index].targetID)
        else { return }
        operations[index].cancelledLoads = (operations[index].cancelledLoads ?? []) + [database.slot]
        unfinished += [earlier.restoredAt].compactMap(\.self)
    }

    private func pendingLoad(of database: DatabaseRestore, on nodeID: String) -> DumpLoad? {
        // The tasks of a global service have a load on each node.
        snapshot.volumesWithLoads.filter { !database.service.spec.isGlobal || $0.nodeID == nodeID }
            .flatMap { $0.loads ?? [] }.first { $0.slot == database.slot }
    }

    private mutating func refuse(_ database: DatabaseRestore, unless isChosen: Bool) throws(Refusal) {
        guard let problem = database.problem else { return }
        guard !isChosen else { return warnings.append(problem) }
        throw Refusal(
            .invalid,
            "\(problem). \(database.remedy). To start it without loading a dump, run 'clusterctl backup restore' with --as-is"
        )
    }

    /// The files that the dump replaces are not downloaded. `DumpPlanner` empties them when the dump is in place.
    private mutating func addLoad(of database: DatabaseRestore) throws(Refusal) {
        for place in database.replaced {
            guard let (index, name) = operation(for: place) else { continue }
            if let rest = operations[index].without(name) {
                operations[index] = rest
            } else {
                operations.remove(at: index)
            }
        }
        for place in database.saved {
            guard let (index, name) = operation(for: place), operations[index].loads?.last?.slot != database.slot
            else { continue }
            let nodeID = operations[index].targetID
            var load = database.load(storedOn: name)
            if let earlier = pendingLoad(of: database, on: nodeID) {
                load.followsUnfinishedLoad = earlier.hasReplacedData ? true : nil
                unfinished += [earlier.restoredAt].compactMap(\.self)
            }
            operations[index].loads = (operations[index].loads ?? []) + [load]
        }
        rebuilt.formUnion(database.replaced.map(\.name))
        warnings += [database.warning].compactMap(\.self)
        guard !database.replaced.isEmpty else { return }
        warnings.append(
            "\(database.name) rebuilds \(DatabaseRestore.titles(database.replaced)) from its dump. The current files are set aside"
        )
    }

    /// The operation that restores a place, and the name of the volume that it fills.
    private func operation(for place: DatabaseRestore.Place) -> (index: Int, name: String)? {
        for (index, operation) in operations.enumerated() {
            if let name = operation.backupRows.first(where: { $0.value == place.row?.id })?.key { return (index, name) }
        }
        return nil
    }

    private func isRestored(_ place: DatabaseRestore.Place) -> Bool { operation(for: place) != nil }

    /// Whether the node that gets another place of the slot has this one already.
    private func staysInUse(_ place: DatabaseRestore.Place, beside other: DatabaseRestore.Place) -> Bool {
        operation(for: other).flatMap { snapshot.volume(place.name, on: operations[$0.index].targetID) }?.state
            == .present
    }
}

extension VolumeOperation {
    /// For a recovery: the name of each volume with the ID of its `VolumeBackup`, sorted by name.
    var backupRows: [(key: String, value: String)] {
        if case .recovery(let backups) = kind { backups.sorted { $0.key < $1.key } } else { [] }
    }

    /// A copy of this recovery without the named volume; nil if that is its only volume.
    fileprivate func without(_ name: String) -> VolumeOperation? {
        guard case .recovery(let backups) = kind, backups.count > 1 else { return nil }
        var rest = VolumeOperation(
            id: id, .recovery(backups: backups.filter { $0.key != name }), volumes.filter { $0.name != name },
            from: sourceID, to: targetID, at: createdAt)
        rest.subpaths = subpaths
        rest.loads = loads
        rest.cancelledLoads = cancelledLoads
        return rest
    }
}
