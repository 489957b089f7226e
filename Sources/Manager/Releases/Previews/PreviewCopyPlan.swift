import Backups
import Compose
import DataPlanning
import Model
import Planning
import Platform
import Store

/// What is left to do until each volume of a preview has its data. Pure, so that a new leader or a later release can go on.
///
/// A site is cloned if all its places have snapshots on one node that can run its tasks. Otherwise all of it comes from a backup.
struct PreviewCopyPlan {
    enum Step {
        case clone(CloneRequest, nodeID: String)
        case restore(VolumeOperation)
        /// An operation works on the volumes, or their node has yet to report. The text tells the user.
        case wait(String)
    }

    private(set) var steps: [Step] = []
    /// For the user: where the data comes from.
    private(set) var lines: [String] = []
    /// For the user: the volumes that start empty.
    private(set) var warnings: [String] = []
    /// The warnings for volumes that get no files, by the names of their sources. A dump may still fill them.
    private var omissions: [(source: String, warning: String)] = []
    /// Whether the preview has no service yet, so that nothing has used its volumes.
    private let isNew: Bool
    /// What messages call the stack, and how its user tries again.
    private let subject: String
    private let retry: String
    private let snapshot: Snapshot
    private let selection: BackupSelection
    private let rules: OperationRules

    /// - Throws: `Refusal` if a volume has neither snapshots nor a backup, or no node can take it.
    init(of stack: Stack, from parent: String, _ rules: OperationRules) throws {
        self.rules = rules
        snapshot = rules.view.snapshot
        selection = BackupSelection(snapshot)
        isNew = !snapshot.contains(Service.self) { $0.spec.stack == stack.name }
        let isStaging = snapshot.get(StackSettings.self, stack.name)?.staging != nil
        subject = isStaging ? stack.name : "the preview"
        retry = isStaging ? "refresh again" : "push again"
        let volumes = PreviewVolumes(of: stack, from: parent, snapshot)
        for site in volumes.sites { try plan(site, of: stack.name) }
        warnings = omissions.map(\.warning) + warnings
        guard isNew else { return }
        warnings += volumes.unmatched.filter { selection.coverage(of: $0) != .noData }.map {
            "\(subject) does not get the data of \($0.title), because none of its volumes has that name or path"
        }
    }

    private mutating func plan(_ site: PreviewVolumes.Site, of stack: String) throws {
        let names = site.copies.map(\.volume.name)
        if let restore = snapshot.operations.first(where: { isWorking($0, on: names) }) {
            let host = snapshot.hostname(of: restore.targetID)
            return steps.append(
                .wait(
                    "\(host) is restoring \(restore.volumes.map(\.shortName).joined(separator: ", ")). It waits as long as it does not "
                        + "reach the target of the backups"))
        }
        let present = names.flatMap(snapshot.volumes(named:))
        let isMissing = { (copy: PreviewVolumes.Copy) in !present.contains { $0.volume.name == copy.volume.name } }
        // Later pushes keep the data. A volume that one of them adds goes to the node of the others.
        let open = isNew ? site.copies : site.copies.filter(isMissing)
        let nodes = snapshot.all(Node.self) { node in
            node.isActive && snapshot.isUp(node.id) && node.id == present.first?.nodeID ?? node.id
                && site.services.allSatisfy { $0.fits(on: node) }
        }
        let canClone = { (copy: PreviewVolumes.Copy) in
            copy.source.volume.lineage != nil && copy.source.state == .present
                && nodes.contains { $0.id == copy.source.nodeID }
        }
        var wanted: [PreviewVolumes.Copy] = []
        for copy in open {
            try rules.view.check(.write, copy.source)
            if isMissing(copy), !canClone(copy), let reason = reasonForNoBackup(of: copy.source) {
                let warning = "\(copy.volume.shortName) starts without the data of \(copy.source.title): \(reason)"
                omissions.append((copy.source.volume.name, warning))
            } else {
                wanted.append(copy)
            }
        }
        guard let first = wanted.first(where: isMissing) else { return }
        // An interrupted attempt may have left some volumes. The node clones all again, so that they are of one moment.
        if wanted.allSatisfy({ canClone($0) && $0.source.nodeID == first.source.nodeID }) {
            return clone(wanted, on: first.source.nodeID)
        }
        guard wanted.allSatisfy(isMissing) else {
            let remedy = subject == stack ? "staging refresh \(stack)'" : "stack rm \(stack)', and push again"
            throw Refusal(.invalid, "\(subject) has only a part of its data. Run 'clusterctl \(remedy)")
        }
        try restore(wanted, for: site.services, onOneOf: nodes)
    }

    /// Whether an operation fills one of these volumes, or has failed and is not cleaned up.
    private func isWorking(_ operation: VolumeOperation, on names: [String]) -> Bool {
        operation.volumes.contains { names.contains($0.name) } && operation.phase != .done
            && snapshot.awaits(operation.targetID, in: operation) && snapshot.isUp(operation.targetID)
    }

    /// Why backups never have a place; nil if they should.
    private func reasonForNoBackup(of record: ClusterVolume) -> String? {
        switch selection.coverage(of: record) {
        case .saved: nil
        case .excluded: "it is excluded from backups"
        case .leftOut(let reason): reason.description
        case .noData: "backups do not save it"
        }
    }

    private mutating func wait(for nodeID: String) {
        steps.append(.wait("\(subject) waits for \(snapshot.hostname(of: nodeID))"))
    }

    private mutating func clone(_ copies: [PreviewVolumes.Copy], on nodeID: String) {
        guard snapshot.read(Node.self, nodeID, \.status.state) == .ready else { return wait(for: nodeID) }
        let clones = copies.map {
            CloneRequest.Clone(of: $0.source.volume.name, name: $0.volume.name, labels: $0.volume.labels ?? [:])
        }
        steps.append(.clone(CloneRequest(clones), nodeID: nodeID))
        lines += copies.map { "\($0.volume.shortName) gets a snapshot of \($0.source.title)" }
    }

    private mutating func restore(_ copies: [PreviewVolumes.Copy], for services: [Service], onOneOf nodes: [Node])
        throws
    {
        let rows = try backups(of: copies.map(\.source))
        // The node that has the data suits the services.
        let rank = { (node: Node) in (node.problem == nil ? 0 : 1, node.id == copies[0].source.nodeID ? 0 : 1, node.id)
        }
        guard let node = nodes.filter({ $0.has(.restic) }).min(by: { rank($0) < rank($1) }) else {
            throw Refusal(
                .invalid,
                "no node can take the copy of \(copies[0].source.title). It must be active, fulfil the constraints of the services, "
                    + "and have the package restic and this version of clusterd")
        }
        guard node.status.state == .ready else { return wait(for: node.id) }
        var volumes: [NodeVolume] = []
        var ids: [String: String] = [:]
        for (var copy, row) in zip(copies, rows) {
            copy.volume.size = row.volume.size
            volumes.append(copy.volume)
            ids[copy.volume.name] = row.id
            lines.append(
                "\(copy.volume.shortName) gets the backup of \(copy.source.title) from \(Timestamp(seconds: row.createdAt.seconds))"
            )
        }
        var operation = VolumeOperation(
            id: rules.identifiers.next(), .recovery(backups: ids), volumes, from: "", to: node.id, at: rules.now)
        // A volume that a later push adds must not reset the preview's database.
        if isNew { try addLoads(to: &operation, of: rows, for: services) }
        steps.append(.restore(operation))
    }

    /// Has the preview's databases load their dumps, as those of its stack would after a restore.
    private mutating func addLoads(
        to operation: inout VolumeOperation, of rows: [VolumeBackup], for services: [Service]
    )
        throws(Refusal)
    {
        for database in DatabaseRestore.all(in: rows, selection) {
            guard let copy = services.first(where: { $0.spec.nameInStack == database.service.spec.nameInStack }) else {
                continue
            }
            if let problem = database.problem {
                throw Refusal(.invalid, "in \(subject), \(problem). \(database.remedy)")
            }
            warnings += [database.warning].compactMap(\.self)
            var load = database.load(storedOn: operation.volumes[0].name)
            load.slot = copy.example(slot: 1).slotName
            guard case .dump = database.outcome, operation.loads?.contains(load) != true else { continue }
            operation.loads = (operation.loads ?? []) + [load]
            omissions.removeAll { omission in database.replaced.contains { $0.name == omission.source } }
            lines.append("\(copy.name ?? copy.id) loads its dump")
        }
    }

    /// The rows of the newest complete backup that has all these places.
    private func backups(of records: [ClusterVolume]) throws(Refusal) -> [VolumeBackup] {
        for backup in snapshot.backups.reversed() where backup.phase == .done {
            let rows = records.compactMap { snapshot.backup(of: $0, among: Set(backup.volumeBackups)) }
            if rows.count == records.count { return rows }
        }
        let record = records.first { snapshot.backups(of: $0).isEmpty && $0.volume.lineage == nil } ?? records[0]
        let command =
            snapshot.backupConfiguration?.settings.target == nil ? "configure' and 'clusterctl backup run" : "run"
        throw Refusal(
            .invalid,
            "\(subject) needs a copy of \(record.title), and no backup has it yet. Run 'clusterctl backup \(command)', and \(retry)"
        )
    }
}

extension Transaction {
    /// Ends the restores of a preview that is being removed. Their volumes would stay behind.
    mutating func cancelRestores(intoPreview stack: String) throws {
        for var operation in snapshot.operations
        where operation.course.origin == .backup && operation.isCancellable
            && operation.volumes.contains(where: { $0.labels?[StackLabel.name] == stack })
        {
            operation.phase = .failed
            operation.error = "the preview was removed"
            try put(operation)
        }
    }
}
