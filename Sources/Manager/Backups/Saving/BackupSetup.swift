import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Changes the settings of backups, after trying the target.
struct BackupSetup {
    /// The workers that try a new target.
    private static let triedWorkers = 20

    let api: ClusterAPI
    let storage: any BackupStorage
    /// Whether the user claims a target that another cluster uses too.
    let takesOver: Bool

    /// Nothing is written unless restic can use the target.
    ///
    /// - Returns: a warning for each worker that cannot open the target.
    func apply(_ given: BackupSettings) async throws -> [String] {
        var changes = given
        changes.hasReminder = nil
        if let isOn = given.hasReminder { try await setReminder(isOn) }
        if given.hasReminder != nil, changes == BackupSettings() { return [] }
        try checkStacks(of: changes)
        let former = api.snapshot.backupConfiguration
        var next = former ?? BackupConfiguration(createdAt: api.now())
        next.settings = try next.settings.updated(by: changes, at: api.now())
        next.settings.hasWeeklyDrills =
            changes.hasWeeklyDrills ?? (former == nil ? true : former?.settings.hasWeeklyDrills)
        let (old, new) = (former?.settings ?? BackupSettings(), next.settings)
        let isNewTarget = old.target?.url != new.target?.url
        var stored: [StoredSnapshot] = []
        if changes.target != nil || changes.passphrase != nil, let target = new.target, let passphrase = new.passphrase
        {
            let repository = BackupRepository(
                .cluster, of: target, key: .init(password: passphrase),
                clusterID: api.snapshot.all(Cluster.self).first?.id ?? "")
            next.nodeKey = try await storage.prepare(repository, nodeKey: former?.nodeKey)
            if isNewTarget, former != nil { stored = try await storage.snapshots(in: repository) }
        }
        next.settings.isAppendOnly = try await isAppendOnly(next, asked: changes.isAppendOnly, changing: old)
        next.takeover = try await takeover(for: next, changing: old)
        if (old.schedule, old.timeZone, old.isEnabled) != (new.schedule, new.timeZone, new.isEnabled) {
            next.scheduledSince = api.now()
        }
        try await api.update { transaction in
            var written = transaction.snapshot.backupConfiguration ?? next
            guard transaction.snapshot.backupConfiguration?.settings == former?.settings else {
                throw HTTPError(.conflict, "the settings of backups were changed meanwhile. Try again")
            }
            if isNewTarget, transaction.snapshot.backups.contains(where: { $0.phase == .running }) {
                throw Refusal(.invalid, "a backup is running. Change the target when it has finished")
            }
            if isNewTarget {
                written.failedChecks = []
                written.repair = nil
                try transaction.listBackups(in: stored)
            }
            (written.settings, written.nodeKey, written.scheduledSince) = (
                next.settings, next.nodeKey, next.scheduledSince
            )
            written.takeover = next.takeover
            if new.isEnabled == true { written.recoveryWarnings = nil }
            if new.isEnabled == true { written.recoveredPlaces = nil }
            try transaction.put(written)
        }
        var reached = new.target
        reached?.bandwidth = old.target?.bandwidth
        return reached != old.target || changes.isAppendOnly != nil ? await tryWorkers() : []
    }

    private func setReminder(_ isOn: Bool) async throws {
        try await api.update { transaction in
            guard var cluster = transaction.snapshot.all(Cluster.self).first else { return }
            var labels = cluster.spec.labels ?? [:]
            labels[Label.backupReminder.name] = isOn ? nil : "false"
            cluster.spec.labels = labels
            try transaction.put(cluster)
        }
    }

    private func checkStacks(of changes: BackupSettings) throws(Refusal) {
        guard let plans = changes.stacks else { return }
        let known = api.snapshot.stackNames + (api.snapshot.backupConfiguration?.settings.stacks ?? [:]).keys
        if let name = plans.keys.sorted().first(where: { !known.contains($0) }) {
            throw Refusal(.notFound, "there is no stack \(name.prefix(200)). 'clusterctl stack ls' lists them")
        }
    }

    /// Has the other nodes with data open the target as they will for a backup.
    private func tryWorkers() async -> [String] {
        let (snapshot, storage) = (api.snapshot, storage)
        let owners = Set(BackupSelection(snapshot).volumes.map(\.nodeID)).subtracting([storage.nodeID])
        let nodes = snapshot.all(Node.self) {
            owners.contains($0.id) && $0.status.state == .ready
        }
        return await withTaskGroup(of: String?.self) { tasks in
            for node in nodes.prefix(Self.triedWorkers) {
                tasks.addTask {
                    do {
                        try await storage.removeStaleLocks(in: try snapshot.backupRepository(for: node.id), on: node)
                        return nil
                    } catch {
                        return "\(node.description.hostname) cannot open the target, so its backups will fail: \(error)"
                    }
                }
            }
            return await tasks.compactMap(\.self).reduce(into: []) { $0.append($1) }.sorted()
        }
    }

    /// Whether workers may only add after a change of the settings. A new target gets that if it works. Once it is on, only the user
    /// turns it off, or a change to a shared folder.
    private func isAppendOnly(_ next: BackupConfiguration, asked: Bool?, changing old: BackupSettings) async throws
        -> Bool?
    {
        let (target, wanted) = (next.settings.target, asked ?? old.isAppendOnly)
        let isNewTarget = old.target?.url != target?.url
        guard wanted != false, asked == true || isNewTarget || wanted == true && old.target != target else {
            return wanted
        }
        if asked == nil, target?.isFolder == true { return nil }
        do {
            guard target?.isFolder == false else {
                throw Refusal(.invalid, "they mount a shared directory themselves. Use an S3 or SFTP target")
            }
            var trial = Transaction(api.snapshot, at: api.now())
            try trial.put(next)
            try await storage.checkGateway(to: try trial.snapshot.backupRepository(.volumes))
            return true
        } catch {
            guard wanted == true else { return nil }
            throw Refusal(
                .invalid,
                "workers cannot be limited to adding backups: \(error). With --workers full, they get the credentials")
        }
    }

    /// The claim to the target after a change of the settings.
    ///
    /// - Throws: `Refusal` if backups would begin in a target that is another cluster's.
    private func takeover(for next: BackupConfiguration, changing old: BackupSettings) async throws
        -> BackupConfiguration.Takeover?
    {
        var takeover = next.takeover
        let isNewTarget = old.target?.url != next.settings.target?.url
        if isNewTarget { takeover?.backupID = nil }
        let begins = next.settings.isEnabled == true && (old.isEnabled != true || isNewTarget)
        guard takesOver || begins && takeover != nil else { return takeover }
        var trial = Transaction(api.snapshot, at: api.now())
        try trial.put(next)
        let stored = try await storage.snapshots(in: try trial.snapshot.backupRepository(.cluster))
        let ownership = TargetOwnership(trial.snapshot, stored: stored)
        if takesOver { return ownership.confirmed(at: api.now()) }
        try ownership.check()
        return takeover
    }
}
