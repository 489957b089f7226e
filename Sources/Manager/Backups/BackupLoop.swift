internal import Model
internal import Platform
internal import Store

/// The leader's loop that begins backups by the schedule, runs them one at a time, and removes old ones.
public actor BackupLoop {
    /// The leader's knowledge of the nodes.
    struct Nodes: Sendable {
        let isConnected: @Sendable (_ nodeID: String) async -> Bool
        let lookUpImages: @Sendable (_ name: String, _ digests: Set<String>) async -> ImageLookup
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

    /// Runs until the term ends.
    func run() async {
        // The agents need a moment to connect to a new leader.
        try? await clock.pause(for: Limits.interval)
        let loop = ControlLoop(to: "record a backup", on: clock, rest: .fixed(.milliseconds(100)))
        await loop.run(watching: [BackupConfiguration.self, ClusterBackup.self, Node.self], in: store) {
            try await runNext()
            guard let next = BackupTimetable(store.snapshot, at: clock.wall)?.next else { return nil }
            return min(max(next - clock.wall, Limits.interval), Limits.scheduleCheck)
        }
    }

    /// Runs the backup that was asked for, that a former leader has left, or that is due.
    func runNext() async throws {
        let (snapshot, now) = (store.snapshot, clock.wall)
        // A restore adds this node to the state only after it has turned backups off.
        guard snapshot.backupConfiguration != nil, snapshot.has(Node.self, storage.nodeID) else { return }
        guard let backup = snapshot.backups.first(where: { $0.phase == .running }) else {
            guard let next = BackupTimetable(snapshot, at: now)?.next, next <= now else { return }
            try await store.update(through: proposer, at: now) { try Self.begin(in: &$0, volumeID: nil) }
            return
        }
        progress = BackupProgress(backup)
        defer { subjects = [:] }
        do { try await save(backup) } catch {
            try Task.checkCancellation()
            log.error("a backup has failed", ["backup": backup.id, "error": "\(error)"])
            return try await change(backup) { ($0.phase, $0.failures) = (.failed, [.init("\(error)")]) }
        }
        let failures = store.snapshot.get(ClusterBackup.self, backup.id)?.failures ?? []
        log.info("backup made", ["backup": backup.id, "volumes": progress.count, "failures": failures.count])
        for failure in failures {
            log.warning("a part of a backup has failed", ["backup": backup.id, "error": failure.message])
        }
        subjects = [:]
        do { try await removeOld() } catch {
            try Task.checkCancellation()
            try await change(backup) { $0.removalError = "\(error)" }
        }
    }

    /// Writes a backup for the loop to run.
    @discardableResult
    static func begin(in transaction: inout Transaction, volumeID: String?, stack: String? = nil) throws
        -> ClusterBackup
    {
        let (snapshot, all) = (transaction.snapshot, transaction.snapshot.backups)
        _ = try snapshot.backupRepository(.cluster)
        guard snapshot.backupConfiguration?.settings.isEnabled == true else {
            throw Refusal(.invalid, "backups are off. Turn them on with 'clusterctl backup configure --enable'")
        }
        if let running = all.first(where: { $0.phase == .running }) {
            throw Refusal(
                .invalid, "the backup \(running.id) is running. 'clusterctl backup ls' shows when it has ended")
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

    /// restic sees that the owner of a lock has ended only on the owner's host. So each node that uses the repository is asked.
    private func removeStaleLocks(in repository: BackupRepository) async throws {
        guard try await storage.hasLocks(repository) else { return }
        let writers = repository.name == .volumes ? Set(BackupSelection(store.snapshot).volumes.map(\.nodeID)) : []
        let users = store.snapshot.all(Node.self) {
            $0.status.state == .ready && $0.takesVolumeOrders && ($0.currentRole == .manager || writers.contains($0.id))
        }
        await withDiscardingTaskGroup { [storage, store] tasks in
            // A lock that stays is named in the next error of restic.
            for node in users {
                guard
                    let handed = repository.name == .cluster
                        ? repository : try? store.snapshot.backupRepository(for: node.id)
                else { continue }
                tasks.addTask { try? await storage.removeStaleLocks(in: handed, on: node) }
            }
        }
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
        async let unlocked: Void = removeStaleLocks(in: volumes)
        try await removeStaleLocks(in: cluster)
        try await unlocked
        let ownership = TargetOwnership(store.snapshot, stored: try await clusterSnapshots)
        try ownership.check()
        let before = Set(try await earlierSnapshots.map(\.id))
        subjects[""] = nil
        for _ in 0..<Limits.rounds { await save(progress.nextGroups(BackupSelection(store.snapshot)), stored: before) }
        subjects[""] = ["images"]
        async let missingImages = saveImages(of: backup, to: cluster)
        let after = progress.count == 0 ? [] : try await storage.snapshots(in: volumes).filter { $0.has(backup.tag) }
        let rows = progress.rows(among: after)
        try await write { for row in rows { try $0.put(row) } }
        let imageFailures = try await missingImages.map { ClusterBackup.Failure($0) }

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
        }
        try await storage.saveState(to: cluster, tags: [backup.tag] + ownership.tags)
        try await change(backup) { $0.phase = .done }
    }

    /// - Returns: a message for each image that could not be saved.
    private func saveImages(of backup: ClusterBackup, to repository: BackupRepository) async throws -> [String] {
        let images = await BackupSelection(store.snapshot).images(lookUp: nodes.lookUpImages)
        return images.isEmpty ? [] : try await storage.save(images, to: repository, tag: backup.tag)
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
            guard node.takesVolumeOrders, node.reportsFolders || !group.contains(where: \.volume.isFolder) else {
                throw Refusal(.invalid, "the node runs an earlier version of clusterd")
            }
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
            guard volumes.count == group.count else { throw Refusal(.invalid, "the node's answer is not complete") }
            progress.note(volumes, of: group, selection)
            for (record, volume) in zip(group, volumes) where volume.isTooLarge == true {
                await note(size: volume.size, of: record.id)
            }
        } catch { progress.fail(planned, "\(error)") }
    }

    /// Lets `status` name a large folder before its node reports the size. If this fails, the next backup counts it again.
    private func note(size: Int64, of recordID: String) async {
        _ = try? await store.update(through: proposer, at: clock.wall) { transaction in
            guard var record = transaction.get(ClusterVolume.self, recordID) else { return }
            record.volume.size = size
            try transaction.put(record)
        }
    }

    // MARK: Removing

    /// The state changes first, which a deposed leader cannot do. The rows go last, so that a crash leaves no unknown snapshots.
    private func removeOld() async throws {
        // A restore takes no lock, and the next backup catches up.
        guard !store.snapshot.operations.contains(where: { $0.course.origin == .backup && !$0.phase.isOver }) else {
            return
        }
        let (cluster, volumes) = (
            try store.snapshot.backupRepository(.cluster), try store.snapshot.backupRepository(.volumes)
        )
        let stored = (
            cluster: try await storage.snapshots(in: cluster), volumes: try await storage.snapshots(in: volumes)
        )
        // The target was changed meanwhile, and these lists say nothing about the new one.
        guard try store.snapshot.backupRepository(.cluster) == cluster else { return }
        let ownership = TargetOwnership(store.snapshot, stored: stored.cluster)
        try ownership.check()
        let retention = {
            BackupRetention(snapshot: self.store.snapshot, cluster: stored.cluster, volumes: stored.volumes)
        }
        try await write { transaction in
            for var backup in retention().expired {
                backup.phase = .expired
                try transaction.put(backup)
            }
        }
        guard ownership.mayRemove(at: clock.wall) else { return }
        let plan = retention()
        for repository in [cluster, volumes] {
            let ids = plan.snapshotIDs(in: repository.name)
            guard !ids.isEmpty else { continue }
            try await removeStaleLocks(in: repository)
            try await storage.remove(ids, from: repository)
        }
        try await write { transaction in
            for row in plan.unneeded { transaction.delete(VolumeBackup.self, row.id) }
            for backup in plan.snapshot.backups where backup.phase == .expired {
                transaction.delete(ClusterBackup.self, backup.id)
            }
        }
    }
}
