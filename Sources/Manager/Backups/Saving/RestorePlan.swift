import ControlAPI
package import DataPlanning
package import Model
import Planning
import Platform
import Store

/// The operations that restore a volume, or all data of a stack or a service, with warnings about data from another time. Pure.
package struct RestorePlan {
    private static let warningLimit = 20

    /// What the restore of a stack or a service does with the rows of one backup.
    private struct Placing {
        let saved: [VolumeBackup]
        /// The backups, with the names and nodes of the places that they fill.
        let restored: [VolumeBackup]
        let abandoned: [VolumeBackup]

        init(_ saved: [VolumeBackup], of backup: ClusterBackup, _ targets: RestoreTargets, _ services: MountingServices)
        {
            let placed = targets.rows(for: saved)
            let left = AbandonedVolumes(backup: backup, rows: saved, services: services)
            let abandoned = placed.filter { saved.contains($0) && targets.view.shows($0) && left.contains($0) }
            self.saved = saved
            self.abandoned = abandoned
            restored = placed.filter { !abandoned.contains($0) }
        }

        /// A previous place needs no data of its own once its backup goes to the current one.
        var covering: [VolumeBackup] { saved + restored }

        func isRestored(_ row: VolumeBackup) -> Bool { restored.contains { $0.id == row.id } }
    }

    package private(set) var operations: [VolumeOperation] = []
    private let backupID: String
    private var warnings: [String] = []
    /// The places of the scope that keep their data, because the backup does not have them.
    private var kept: [ClusterVolume] = []

    /// Restores one volume. On another node, the other volumes of its tasks come with it.
    init(_ backup: VolumeBackup, _ request: OperationRequest, _ rules: OperationRules) throws {
        backupID = backup.backupID
        // A volume that a service still uses is restored under its own name only.
        let targets = RestoreTargets(view: rules.view)
        let rows = request.name == nil ? targets.rows(for: backup) : [backup]
        try rules.checkRights(forFolders: [backup.volume])
        let isOnePlace = request.target != nil && rows.allSatisfy { $0.volume.name == backup.volume.name }
        var chosen = rows.contains(backup) || isOnePlace ? [backup] : rows
        if let name = request.volume, request.name == nil {
            chosen = rows.filter { $0.isCalled(name) }
            guard !chosen.isEmpty else {
                throw Refusal(.invalid, "no service mounts \(name.prefix(255)) in place of \(backup.displayName)")
            }
        }
        operations = try chosen.map { try rules.recovery(of: $0, request) }
        if request.name == nil {
            try addSubpaths(targets)
            warnings += targets.warnings(for: backup, among: rows) + targets.outdatedWarnings(for: backup)
        }
        warnOfNewPlaces(in: rules.view.snapshot)
        warnOfEarlierBackups(in: rules.view.snapshot)
    }

    /// - Parameter chosen: nil for the newest backup that has all data of the scope.
    init(_ scope: BackupScope, from chosen: ClusterBackup?, _ request: OperationRequest, _ rules: OperationRules) throws
    {
        guard let title = scope.title, request.name == nil, request.target == nil else {
            throw Refusal(.invalid, "give a stack or a service, and neither a new name nor a node")
        }
        let (view, snapshot) = (rules.view, rules.view.snapshot)
        let selection = BackupSelection(snapshot)
        let places = snapshot.all(ClusterVolume.self) { record in
            selection.coverage(of: record) != .noData
                && scope.includes(record.volume, slots: record.slots, uses: selection.services.savedUses(of: record))
        }
        let targets = RestoreTargets(view: view, scope: scope)
        let rows = { (backup: ClusterBackup) in
            backup.volumeBackups.compactMap { snapshot.get(VolumeBackup.self, $0) }.filter {
                scope.includes($0, in: snapshot)
            }
        }
        let candidates = (chosen.map { [$0] } ?? snapshot.backups).filter { backup in
            // The backup of another stack lists only earlier data of this one.
            let isOwn = { (row: VolumeBackup) in chosen != nil || backup.stack == nil || row.backupID == backup.id }
            return backup.phase == .done && rows(backup).contains { view.shows($0) && isOwn($0) }
        }
        guard let newest = candidates.last else {
            throw Refusal(
                .notFound,
                (chosen.map { "the backup \($0.id) has no data" } ?? "there is no backup") + " of \(title.prefix(300))")
        }
        let placing = { (backup: ClusterBackup) in Placing(rows(backup), of: backup, targets, selection.services) }
        let needed = places.filter { !selection.excludes($0) && $0.volume.mounting == nil }
        guard let backup = chosen ?? candidates.last(where: { Self.hasAll(of: needed, in: scope, $0, placing($0)) })
        else {
            throw Refusal(
                .invalid,
                "no backup has all data of \(title). With '--backup \(newest.id)', the plan shows what the newest one lacks"
            )
        }
        backupID = backup.id
        if backup.id != newest.id { warnings.append("the newer backup \(newest.id) lacks some data of \(title)") }
        let placed = placing(backup)
        let restored = placed.restored
        // The backup of another stack's data is no reason to leave this one's own data as it is.
        let shared = places.filter { view.shows($0) && snapshot.isUp($0.nodeID) }.compactMap { record in
            rules.sharing(of: record).map { (record: record, reason: $0) }
        }
        let own = restored.filter { row in !shared.contains { row.isOf($0.record) } }
        try add(own.isEmpty ? restored : own, request, rules)
        try addSubpaths(targets)
        warnings += shared.map { "\($0.reason), so it is not restored" }
        warnings += placed.saved.filter { placed.isRestored($0) || $0.backupID == backup.id }.flatMap {
            targets.warnings(for: $0, among: restored)
        }
        // On another node, the previous volumes of a task are restored together with its current ones.
        let filled = operations.flatMap { operation in
            operation.volumes.compactMap { snapshot.volume($0.name, on: operation.sourceID) }
        }
        warnings += placed.abandoned.filter { !filled.contains(where: $0.isOf) }.map {
            "\($0.displayName) is not restored, because \(title.prefix(300)) no longer used it when the backup was made"
        }
        warnOfNewPlaces(in: snapshot)
        warnOfEarlierBackups(in: snapshot)
        kept = places.filter { record in
            view.shows(record) && !placed.covering.contains { $0.isOf(record) }
                && !filled.contains { $0.id == record.id }
        }
    }

    /// Restores these volumes of one backup.
    package init(_ rows: [VolumeBackup], _ rules: OperationRules) throws {
        backupID = rows.first?.backupID ?? ""
        try add(rows, OperationRequest(), rules)
    }

    private mutating func add(_ rows: [VolumeBackup], _ request: OperationRequest, _ rules: OperationRules) throws {
        // The lack of a right must not be hidden by another refusal.
        for row in rows {
            // A row for another place has the labels of that place.
            let saved = rules.view.snapshot.get(VolumeBackup.self, row.id) ?? row
            try rules.view.check(.write, saved)
            try rules.checkRights(forFolders: [saved.volume])
        }
        // Newest first: a restore on another node takes the other volumes of its tasks from the same backup or an earlier one.
        for row in rows.sorted(by: { ($0.createdAt, $0.id) > ($1.createdAt, $1.id) }) {
            try add(row, request, rules)
        }
    }

    /// Whether a backup has saved these rows itself, and has not skipped one of the places.
    ///
    /// A backup of the cluster or of the scope's stack lacks only what it has failed to save. Other places are newer than it, or the
    /// stack only reads them.
    private static func hasAll(
        of places: [ClusterVolume], in scope: BackupScope, _ backup: ClusterBackup, _ placing: Placing
    ) -> Bool {
        let rows = placing.covering
        let lacking = places.filter { record in !rows.contains { $0.isOf(record) } }
        let earlier = rows.filter { $0.backupID != backup.id && placing.isRestored($0) }
        let hasFailed = (lacking.map(\.volume.name) + earlier.map(\.volume.name)).contains(
            where: backup.hasFailed(toSave:))
        let stacks =
            scope.stack.map { [$0] }
            ?? rows.flatMap { $0.uses ?? [] }.filter { $0.service.lowercased() == scope.service?.lowercased() }
            .compactMap(\.stack)
        if let stack = backup.stack, stacks.contains(stack) { return !hasFailed }
        return earlier.isEmpty && (backup.isWhole ? !hasFailed : lacking.isEmpty)
    }

    /// Volumes with the same two nodes share an operation, so that their tasks stop once and never run with a part of the data.
    private mutating func add(_ row: VolumeBackup, _ wanted: OperationRequest, _ rules: OperationRules) throws {
        let snapshot = rules.view.snapshot
        let isCovered = { (operation: VolumeOperation) in
            // One backup may fill places of the same name on several nodes.
            operation.backupIDs[row.volume.name] == row.id
                && snapshot.volume(row.volume.name, on: operation.sourceID).map(row.isOf) != false
                || operation.backupIDs[row.volume.name] == nil
                    && operation.volumes.contains { $0.name == row.volume.name }
        }
        guard !operations.contains(where: isCovered) else { return }
        var request = wanted
        if !snapshot.volumes(named: row.volume.name).contains(where: { row.isOf($0) && $0.isReleased != true }) {
            // The volume was removed, and the other volumes of its tasks may have moved since.
            let others = row.slots.flatMap { snapshot.volumes(boundTo: $0) }
            request.target = others.first { $0.hostname != row.hostname && snapshot.isUp($0.nodeID) }?.nodeID
        }
        var next = try rules.recovery(of: row, request)
        for other in operations where other.targetID == next.targetID {
            guard let name = next.volumes.map(\.name).first(where: { other.backupIDs[$0] != nil }) else { continue }
            throw Refusal(
                .invalid,
                "two volumes \(name) would go to \(snapshot.hostname(of: next.targetID)). Restore each with "
                    + "'clusterctl backup restore \(name) NODE --node HOST'")
        }
        if let place = operations.firstIndex(where: { $0.sourceID == next.sourceID && $0.targetID == next.targetID }) {
            let other = operations.remove(at: place)
            let volumes = (other.volumes + next.volumes).sorted {
                ($0.owner ?? "", $0.name) < ($1.owner ?? "", $1.name)
            }
            next = VolumeOperation(
                id: other.id, .recovery(backups: other.backupIDs.merging(next.backupIDs) { first, _ in first }),
                volumes,
                from: next.sourceID, to: next.targetID, at: next.createdAt)
        }
        operations.append(next)
    }

    /// Tells the nodes where a backup goes to a mount with another subpath, or warns that it does not.
    private mutating func addSubpaths(_ targets: RestoreTargets) throws(Refusal) {
        for (index, operation) in operations.enumerated() {
            for (name, id) in operation.backupRows {
                guard let row = targets.view.snapshot.get(VolumeBackup.self, id) else { continue }
                var found = targets.subpaths(of: row, in: name)
                if row.volume.name == name {
                    if operation.sourceID == operation.targetID {
                        found = targets.movedSubpath(of: row, on: operation.targetID)
                    }
                    if found == nil { warnings += RestoreTargets(view: targets.view).layoutWarnings(for: row) }
                }
                guard let subpaths = found else { continue }
                guard operation.sourceID == operation.targetID else {
                    throw Refusal(
                        .invalid,
                        "the backup of \(row.displayName) goes to \(name) with another subpath, which works only on the node of "
                            + "\(name). 'clusterctl backup restore --as' restores it under a new name")
                }
                operations[index].subpaths = (operations[index].subpaths ?? [:]).merging([name: subpaths]) { $1 }
            }
        }
    }

    private mutating func warnOfNewPlaces(in snapshot: Snapshot) {
        for operation in operations where !operation.sourceID.isEmpty {
            for volume in operation.volumes {
                guard let row = operation.backupIDs[volume.name].flatMap({ snapshot.get(VolumeBackup.self, $0) }),
                    row.volume.name != volume.name || operation.subpaths?[volume.name] != nil
                else { continue }
                let subpaths = operation.subpaths?[volume.name]
                let path = { (name: String, subpath: String?) in
                    subpath?.isEmpty == false ? "\(name)/\(subpath ?? "")" : name
                }
                warnings.append(
                    "the backup of \(path(row.displayName, subpaths?.saved)) goes to "
                        + "\(path(volume.shortName, subpaths?.current)), which has replaced it")
            }
        }
    }

    private mutating func warnOfEarlierBackups(in snapshot: Snapshot) {
        let rows = operations.flatMap { $0.backupIDs.values.sorted() }.compactMap {
            snapshot.get(VolumeBackup.self, $0)
        }
        for row in rows where row.backupID != backupID { warnings.append(row.ageWarning(against: backupID)) }
    }

    /// Adds the loading of dumps. See `RestoreLoads`.
    mutating func addLoads(_ request: OperationRequest, scope: BackupScope, former: Snapshot?, _ rules: OperationRules)
        throws
    {
        let loads = try RestoreLoads(operations, request, scope: scope, former: former, followsRenames: true, rules)
        operations = loads.operations
        warnings = loads.warnings + warnings
        kept.removeAll { loads.rebuilt.contains($0.volume.name) }
    }

    /// The operations as the API shows them, with anonymous volumes under their paths. The last one has the warnings.
    func summaries(_ overview: VolumeOverview) -> [OperationSummary] {
        var summaries = operations.map { operation in
            var summary = overview.summary(of: operation)
            summary.backupID = backupID
            summary.volumes = operation.volumes.map { volume in
                let row = operation.backupIDs[volume.name].flatMap { overview.snapshot.get(VolumeBackup.self, $0) }
                let saved = row?.volume.name == volume.name ? row?.displayName : nil
                return volume.owner == nil ? volume.name : saved ?? volume.shortName
            }
            return summary
        }
        let warnings =
            self.warnings
            + kept.map { "\($0.volume.shortName) on \($0.hostname) is not in the backup, and is not restored" }
        if !warnings.isEmpty, let last = summaries.indices.last {
            let more = warnings.count - Self.warningLimit
            summaries[last].warnings = warnings.prefix(Self.warningLimit) + (more > 0 ? ["and \(more) more"] : [])
        }
        return summaries
    }
}

extension VolumeOperation {
    /// For a recovery: the ID of a `VolumeBackup` for the name of each volume.
    fileprivate var backupIDs: [String: String] { if case .recovery(let backups) = kind { backups } else { [:] } }
}
