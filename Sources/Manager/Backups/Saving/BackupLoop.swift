import ControlAPI
import DataPlanning
package import Model
import Planning
import Platform
import Stacks
package import Store

/// The leader's loop that begins backups by the schedule, runs them one at a time, and removes old ones.
public actor BackupLoop {
    /// The leader's knowledge of the nodes.
    struct Nodes: Sendable {
        let isConnected: @Sendable (_ nodeID: String) async -> Bool
        let lookUpImages: @Sendable (_ name: String, _ digests: Set<String>) async -> ImageLookup
        var registries: RegistryQuestions?
    }

    private enum Limits {
        /// Between two checks of a node that a backup waits for.
        static let interval: Duration = .seconds(1)
        /// The longest wait for the schedule: the time of day may be set.
        static let scheduleCheck: Duration = .seconds(60)
        static let nodesAtOnce = 4
        /// How long a backup waits for a node to connect, for the end of a move, or for the start of a task with a command.
        static let readiness: Duration = .seconds(60)
        /// How long a group with a command has its node to itself.
        static let commandTurn: Duration = .seconds(60)
        /// How often it looks for volumes that have moved, or were created, while it saved the others.
        static let rounds = 4
        static let failures = 100
        /// Failed backups that stay in the list.
        static let failedBackups = 20
    }

    nonisolated let storage: any BackupStorage
    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let nodes: Nodes
    private let log = Logger("backups")
    /// What is being saved, by the ID of the node that does it. The leader's own work has an empty key.
    private(set) var subjects: [String: [String]] = [:]
    private var progress = BackupProgress(ClusterBackup(id: "", at: .zero))

    init(_ storage: any BackupStorage, store: Store, proposer: any Proposer, clock: any TimeSource, nodes: Nodes) {
        (self.storage, self.store, self.proposer, self.clock, self.nodes) = (storage, store, proposer, clock, nodes)
    }

    nonisolated var verifier: BackupVerifier {
        BackupVerifier(storage: storage, store: store, proposer: proposer, clock: clock)
    }

    private var upkeep: TargetUpkeep { TargetUpkeep(storage: storage, store: store, proposer: proposer, clock: clock) }

    /// Runs until the term ends.
    func run() async {
        // The agents need a moment to connect to a new leader.
        try? await clock.pause(for: Limits.interval)
        let loop = ControlLoop(to: "record a backup", on: clock, rest: .fixed(.milliseconds(100)))
        await loop.run(watching: [BackupConfiguration.self, ClusterBackup.self, Node.self], in: store) {
            try await runNext()
            guard let next = BackupTimetable.all(store.snapshot, at: clock.wall).compactMap(\.next).min() else {
                return nil
            }
            return min(max(next - clock.wall, Limits.interval), Limits.scheduleCheck)
        }
    }

    /// Runs the backup that was asked for, that a former leader has left, or that is due.
    func runNext() async throws {
        let (snapshot, now) = (store.snapshot, clock.wall)
        // A restore adds this node to the state only after it has turned backups off.
        guard snapshot.backupConfiguration != nil, snapshot.has(Node.self, storage.nodeID) else { return }
        guard let backup = snapshot.backups.first(where: { $0.phase == .running }) else {
            // Restores may be waiting for it, also while backups are off. The next backup tries again.
            if snapshot.backupConfiguration?.repair == .needsIndex { try? await upkeep.rebuildIndexes() }
            guard let due = BackupTimetable.due(in: store.snapshot, at: now) else { return }
            try await store.update(through: proposer, at: clock.wall) {
                try Self.begin(in: &$0, volumeID: nil, stack: due.stack)
            }
            return
        }
        progress = BackupProgress(backup)
        defer { subjects = [:] }
        let isRepair = snapshot.backupConfiguration?.repair != nil
        do { try await save(backup) } catch {
            try Task.checkCancellation()
            log.error("a backup has failed", ["backup": backup.id, "error": "\(error)"])
            if error.isDamagedBackup { try await write { try $0.noteDamage("\(error)", during: backup) } }
            return try await change(backup) { ($0.phase, $0.failures) = (.failed, [.init("\(error)")]) }
        }
        let failures = store.snapshot.get(ClusterBackup.self, backup.id)?.failures ?? []
        log.info("backup made", ["backup": backup.id, "volumes": progress.count, "failures": failures.count])
        for failure in failures {
            log.warning("a part of a backup has failed", ["backup": backup.id, "error": failure.message])
        }
        subjects = [:]
        do { try await upkeep.removeOld(after: backup) } catch {
            try Task.checkCancellation()
            if error.isDamagedBackup {
                try await write { try $0.noteDamage("\(error)", inRemovalAfter: backup, wasRepair: isRepair) }
            }
            try await change(backup) { $0.removalError = "\(error)" }
        }
    }

    /// Writes a backup for the loop to run.
    @discardableResult
    package static func begin(in transaction: inout Transaction, volumeID: String?, stack: String? = nil) throws
        -> ClusterBackup
    {
        let (snapshot, all) = (transaction.snapshot, transaction.snapshot.backups)
        _ = try snapshot.backupRepository(.cluster)
        guard snapshot.backupConfiguration?.settings.isEnabled == true else {
            throw Refusal(.invalid, "backups are off. Turn them on with 'clusterctl backup configure --enable'")
        }
        if let running = all.first(where: { $0.phase == .running }) {
            throw Refusal(
                .invalid, "the backup \(running.id) is running. 'clusterctl backup ls' shows when it has finished")
        }
        for old in all.filter({ $0.phase == .failed }).dropLast(Limits.failedBackups) {
            transaction.delete(ClusterBackup.self, old.id)
        }
        var backup = ClusterBackup(id: Identifier.randomHex(bytes: 5), at: transaction.now)
        backup.volumeID = volumeID
        backup.stack = stack
        try transaction.put(backup)
        return backup
    }

    private func change(_ backup: ClusterBackup, _ body: (inout ClusterBackup) -> Void) async throws {
        guard var backup = store.snapshot.get(ClusterBackup.self, backup.id) else { return }
        body(&backup)
        try await write { try $0.put(backup) }
    }

    /// Writes that may take several commands. Each is right without those after it.
    private func write(_ body: (inout Transaction) throws -> Void) async throws {
        var transaction = Transaction(store.snapshot, at: clock.wall)
        try body(&transaction)
        try await store.commit(transaction, through: proposer)
    }

    // MARK: Saving

    /// The state comes last, because it lists all the rest.
    private func save(_ backup: ClusterBackup) async throws {
        let (cluster, volumes) = (
            try store.snapshot.backupRepository(.cluster), try store.snapshot.backupRepository(.volumes)
        )
        subjects[""] = ["opening \(cluster.target.url ?? "")"]
        // Each run of restic begins with half a second of key derivation, so those that do not depend on each other run at once.
        async let earlierSnapshots = storage.snapshots(in: volumes)
        async let clusterSnapshots = storage.snapshots(in: cluster)
        async let unlocked: Void = upkeep.removeStaleLocks(in: volumes)
        try await upkeep.removeStaleLocks(in: cluster)
        try await unlocked
        let ownership = TargetOwnership(store.snapshot, stored: try await clusterSnapshots)
        try ownership.check()
        let before = Set(try await earlierSnapshots.map(\.id))
        // After damage, no earlier snapshot is trusted as a parent, and each new one is read back.
        let isRepair = store.snapshot.backupConfiguration?.repair != nil
        if isRepair { try await upkeep.rebuildIndexes() }
        subjects[""] = nil
        for _ in 0..<Limits.rounds {
            await save(progress.nextGroups(BackupSelection(store.snapshot)), stored: isRepair ? [] : before)
        }
        subjects[""] = ["images"]
        async let missingSources = saveSources(of: backup, to: cluster)
        async let missingImages = saveImages(of: backup, to: cluster, readsAll: isRepair)
        let after = progress.count == 0 ? [] : try await storage.snapshots(in: volumes).filter { $0.has(backup.tag) }
        var rows = progress.rows(among: after)
        rows = DatabaseRestore.addingWarnings(to: rows, store.snapshot)
        if isRepair { rows = try await readBack(rows, from: volumes) }
        try await write { [rows] transaction in
            for row in rows { try transaction.add(row, to: backup) }
        }
        let imageFailures = try await (missingImages + missingSources).map { ClusterBackup.Failure($0) }

        subjects[""] = ["the state of the managers"]
        let (snapshot, stored) = (store.snapshot, before.union(rows.map(\.id)))
        let selection = BackupSelection(snapshot)
        let earlier = selection.volumes.filter { !selection.excludes($0) && !progress.has($0, selection) }
            .compactMap { snapshot.backups(of: $0).last { stored.contains($0.id) } }
        let failures = progress.failures(selection) + imageFailures
        let leftOut = progress.leftOut(selection).prefix(Limits.failures)
        try await change(backup) {
            $0.volumeBackups = Set((rows + earlier).map(\.id)).sorted()
            $0.failures = Array(failures.prefix(Limits.failures))
            $0.leftOut = leftOut.isEmpty ? nil : Array(leftOut)
            $0.foreignBackupID = ownership.recentForeignBackupID
            $0.stacks = snapshot.stackNames.filter { snapshot.get(StackSettings.self, $0)?.preview == nil }
        }
        let notes = [
            BackupTag.complete + "\(failures.isEmpty && leftOut.isEmpty)",
            backup.only.map { BackupTag.make(BackupTag.only, $0) },
        ]
        try await storage.saveState(to: cluster, tags: [backup.tag] + notes.compactMap(\.self) + ownership.tags)
        if isRepair { try await finishRepair(by: backup, isComplete: failures.isEmpty) }
        try await change(backup) { $0.phase = .done }
    }

    /// - Returns: the rows that can be restored. The others count as failures.
    private func readBack(_ rows: [VolumeBackup], from repository: BackupRepository) async throws -> [VolumeBackup] {
        var sound: [VolumeBackup] = []
        for var row in rows {
            subjects[""] = ["reading \(row.subject) back, because the target was corrupt"]
            do {
                try await storage.verify(row.id, in: repository)
                row.reading = .init(at: clock.wall, isDamaged: false)
                sound.append(row)
            } catch {
                try Task.checkCancellation()
                let advice = error.isDamagedBackup ? ". " + BackupOverview.adviceOnLastingDamage : ""
                progress.reject(row, "it cannot be read back: \(error)\(advice)")
            }
        }
        return sound
    }

    /// Reads the state and the images back. A complete backup of the whole cluster then ends the repair.
    private func finishRepair(by backup: ClusterBackup, isComplete: Bool) async throws {
        subjects[""] = ["reading the state and the images back"]
        // The volumes are saved all the same, and the list shows the damage.
        do { try await verifier.verifyState(of: backup) } catch let error where error.isDamagedBackup { return }
        guard backup.isWhole, isComplete else { return }
        try await write { if $0.snapshot.backupConfiguration?.repair == .needsBackup { try $0.noteRepair(nil) } }
    }

    /// - Returns: a message for each stack whose source could not be saved. No manager has a commit that was deployed without a push.
    private func saveSources(of backup: ClusterBackup, to repository: BackupRepository) async throws -> [String] {
        let missing = Set(try await storage.saveSources(to: repository, tag: backup.tag))
        let lacking = store.snapshot.all(StackRelease.self) { $0.sourceID.map(missing.contains) == true }
        return lacking.filter { store.snapshot.releases(of: $0.stack).basis == $0 }.map {
            "the source of \($0.stack): no manager that is up has it. Deploy the stack once more"
        }
    }

    /// - Returns: a message for each image that could not be saved.
    private func saveImages(of backup: ClusterBackup, to repository: BackupRepository, readsAll: Bool) async throws
        -> [String]
    {
        var search = BackupImages(snapshot: store.snapshot, lookUp: nodes.lookUpImages)
        // A stack may have a backup every 15 minutes, and registries limit their requests.
        if backup.isWhole || !search.snapshot.backups.contains(where: { $0.images != nil }) {
            search.registries = nodes.registries.map { ($0, clock) }
        }
        let images = await search.all()
        try await write { try $0.note(images, of: backup) }
        return images.isEmpty ? [] : try await storage.save(images, to: repository, tag: backup.tag, readsAll: readsAll)
    }

    /// A stage begins when all groups of the one before it have had their turn.
    private func save(_ groups: [[ClusterVolume]], stored: Set<String>) async {
        guard !groups.isEmpty else { return }
        await withDiscardingTaskGroup { tasks in
            for stage in BackupOrder(store.snapshot).stages(of: groups) {
                let queues = Dictionary(grouping: stage) { $0.first?.nodeID ?? "" }.sorted { $0.key < $1.key }
                let (passed, pass) = AsyncStream.makeStream(of: Void.self)
                var passes = passed.makeAsyncIterator()
                for (number, queue) in queues.enumerated() {
                    if number >= Limits.nodesAtOnce { await passes.next(isolation: self) }
                    tasks.addTask {
                        await self.save(queue: queue.value, on: queue.key, stored: stored) { pass.yield() }
                    }
                }
                for _ in queues.prefix(Limits.nodesAtOnce) { await passes.next(isolation: self) }
            }
        }
    }

    /// Saves the groups of a node in turn. Those with commands are last, and one that takes long does not hold up the next.
    ///
    /// - Parameter passed: called when each group has had its turn.
    private func save(queue: [[ClusterVolume]], on nodeID: String, stored: Set<String>, passed: @Sendable () -> Void)
        async
    {
        let services = MountingServices(store.snapshot)
        let byCommand = Dictionary(grouping: queue) { !BackupCommands(of: $0, services).byContainer.isEmpty }
        for group in byCommand[false] ?? [] { await save(group, on: nodeID, stored: stored) }
        await withDiscardingTaskGroup { [clock] tasks in
            for group in byCommand[true] ?? [] {
                let (ends, end) = AsyncStream.makeStream(of: Void.self)
                tasks.addTask {
                    await self.save(group, on: nodeID, stored: stored)
                    end.finish()
                }
                try? await withTimeLimit(Limits.commandTurn, on: clock, orThrow: CancellationError()) {
                    for await _ in ends {}
                }
            }
            passed()
        }
    }

    private func save(_ planned: [ClusterVolume], on nodeID: String, stored: Set<String>) async {
        let subject = "\(VolumeWait.names(planned)) on \(planned.first?.hostname ?? "")"
        subjects[nodeID, default: []].append(subject)
        defer { subjects[nodeID]?.removeAll { $0 == subject } }
        let (store, storage, clock, nodes) = (store, storage, clock, nodes)
        let down = Refusal(.invalid, "the node is down")
        do {
            try await clock.poll(every: Limits.interval, within: Limits.readiness) {
                await nodes.isConnected(nodeID) && !BackupSelection(store.snapshot).isChanging(planned)
                    || !store.snapshot.isUp(nodeID)
            }
            let selection = BackupSelection(store.snapshot)
            // A volume may have moved, or was removed, while earlier ones were saved.
            let group = selection.remaining(of: planned)
            guard !group.isEmpty else { return }
            guard let node = store.snapshot.get(Node.self, nodeID), store.snapshot.isUp(nodeID) else { throw down }
            let request = try selection.request(
                for: group, in: progress.backup, only: progress.namedID(in: selection.snapshot), stored: stored)
            let volumes = try await withThrowingTaskGroup(of: [SavedVolume].self) { tasks in
                tasks.addTask { try await storage.backUp(request, on: node) }
                // The connection of a host that has lost power stays open.
                tasks.addTask {
                    while store.snapshot.isUp(nodeID) { try await clock.pause(for: Limits.interval) }
                    throw down
                }
                defer { tasks.cancelAll() }
                return try await tasks.next() ?? []
            }
            guard volumes.count == group.count else { throw Refusal(.invalid, "the node's response is incomplete") }
            progress.note(volumes, of: group, selection)
            for (record, volume) in zip(group, volumes) where volume.isTooLarge == true {
                await note(size: volume.size, of: record.id)
            }
        } catch {
            progress.fail(planned, "\(error)")
            if error.isDamagedBackup { try? await write { try $0.noteDamage("\(error)", during: progress.backup) } }
        }
    }

    /// Lets `status` name a large folder before its node reports the size. If this fails, the next backup counts it again.
    private func note(size: Int64, of recordID: String) async {
        _ = try? await store.update(through: proposer, at: clock.wall) { transaction in
            guard var record = transaction.get(ClusterVolume.self, recordID) else { return }
            record.volume.size = size
            try transaction.put(record)
        }
    }
}
