public import Engine
public import Model
public import Platform
import Synchronization

/// Carries out the leader's orders for the volumes of this node, and keeps up their pool, schedules and leases.
public actor NodeVolumeWork {
    /// Opens a connection with the purpose `volumes`.
    public typealias Dial = @Sendable (ManagerEndpoint) async throws -> any ByteStream

    /// The node's ways to the rest of its cluster.
    public struct Links: Sendable {
        let dial: Dial
        let dialGateway: GatewayPort.Dial
        let fetchImage: @Sendable (String) async throws -> Void

        /// - Parameter dialGateway: opens a connection to the leader with the purpose `backups`.
        public init(
            dial: @escaping Dial, dialGateway: @escaping @Sendable () async throws -> any ByteStream,
            fetchImage: @escaping @Sendable (String) async throws -> Void
        ) {
            self.dial = dial
            self.dialGateway = dialGateway
            self.fetchImage = fetchImage
        }
    }

    private enum Limits {
        /// Between two rounds of the upkeep while the node has a pool or work.
        static let upkeep: Duration = .seconds(1)
        /// The same at other times, when it only looks for programs that were installed.
        static let idleUpkeep: Duration = .seconds(5)
        /// The pauses between the attempts of a job.
        static let retry = Backoff(from: .milliseconds(50), to: .seconds(5))
        /// The pauses of a step add up to this before it gives up. A restart of the other node's daemon fits into it.
        static let patience: Duration = .seconds(45)
    }

    /// The programs for volumes that this host has.
    public static var installedPrograms: [HostAbility] {
        let tools: [(HostAbility, Program)] = [(.btrfs, .btrfs), (.rsync, .rsync), (.restic, .restic)]
        return tools.filter { $0.1.path != nil }.map(\.0)
    }

    /// Serves workers while this node is a manager.
    package nonisolated let gateway: BackupGateway
    nonisolated let parts: VolumeParts
    nonisolated let csi: CSIDriver
    private var time: any TimeSource { parts.loop.time }
    private var links: Links?
    private var orders: VolumeOrders?
    /// The jobs of the present orders, including those that are done.
    private var jobs: [String: VolumeJob] = [:]
    private let running = KeyedJobs<String>()
    private var steps: [String: VolumeOperation.Step] = [:]
    private var memories: [String: OperationStep.Memory] = [:]
    private let history = HiddenChanges.History()
    private var problems: [String: String] = [:]
    private let received = Mutex<[String: Int64]>([:])
    private let backedUp = Mutex<Int64?>(nil)
    private let backupTurn = Gate(width: 1)
    private var programs = installedPrograms
    private var installationListener: Signal?
    private var activityListener: Signal?
    private var upkeepProblem: String?
    private let log = Logger("volumes")

    public init(_ drivers: VolumeDrivers, engine: NodeEngine) {
        drivers.host.removeBackupLeftovers()
        csi = drivers.csi
        gateway = BackupGateway(host: drivers.host, loop: drivers.loop)
        parts = VolumeParts(
            volumes: engine.containers.containerVolumes, pool: drivers.martlet.pool, leases: drivers.martlet.leases,
            rsync: Rsync(runDirectory: drivers.host.runDirectory, loop: drivers.loop),
            containers: engine.containers, host: drivers.host, loop: drivers.loop)
        parts.volumes.needs = .unknown
        parts.rsync.disableStrayDaemons()
    }

    // MARK: The cluster

    /// Called when the node finds that it is in no cluster, so that no service needs its volumes.
    public nonisolated func standAlone() { parts.volumes.needs = .known(VolumeNeeds()) }

    /// Called when the node takes up its part in a cluster.
    public func connect(_ links: Links) {
        self.links = links
        if orders == nil { parts.volumes.needs = .unknown }
        parts.gatewayPort.connect(links.dialGateway)
    }

    /// Called when it leaves. No other node takes its volumes over from then on.
    public func leave() async {
        await take(VolumeOrders(nodeID: ""))
        (links, orders) = (nil, nil)
        standAlone()
        parts.gatewayPort.connect(nil)
        for lineage in parts.leases.lineages { parts.leases.lift(lineage) }
    }

    /// Wakes the listener from now on when `installedPrograms` changes.
    public func reportInstallation(to listener: Signal) { installationListener = listener }

    /// Wakes the listener from now on, at least once a second while `activity` or `needsLeases` may change.
    public func reportActivity(to listener: Signal) { activityListener = listener }

    /// Takes the leader's orders. The work goes on beside the caller.
    public func take(_ orders: VolumeOrders) async {
        if orders.folders != self.orders?.folders { parts.volumes.store.wakeListener() }
        self.orders = orders
        parts.volumes.needs = orders.needs.map { .known($0) } ?? .unknown
        let ids = Set(orders.operations.map(\.id))
        (steps, memories) = (steps.filter { ids.contains($0.key) }, memories.filter { ids.contains($0.key) })
        received.withLock { $0 = $0.filter { ids.contains($0.key) } }
        history.keep(operations: ids)
        startJobs()
        parts.pool.uses.wake()
        // Before the tasks that come with these orders start.
        await csi.take(orders.csi)
        for (name, holder) in parts.volumes.holds where !isHoldWanted(by: holder) {
            try? await parts.volumes.release(name, from: holder)
        }
        let unwanted = Set(parts.folders.store.all.compactMap(\.value.hold).filter { !isHoldWanted(by: $0) })
        await parts.folders.release(where: unwanted.contains)
    }

    private func isHoldWanted(by holder: String) -> Bool {
        if case .yield = jobs[holder] { return true }
        return orders?.wantsHold(by: holder) ?? false
    }

    /// Whether the node has to ask the leader for leases.
    public nonisolated var needsLeases: Bool {
        !parts.leases.lineages.isEmpty || parts.volumes.store.all.contains(where: \.settings.failsOver)
    }

    /// - Parameter start: when the node asked for them.
    public nonisolated func take(leases lineages: [String], from start: Duration) async {
        let own = Set(parts.volumes.store.all.compactMap(\.lineage))
        do { try await parts.leases.extend(lineages.filter(own.contains), from: start) } catch {
            log.error("cannot extend the leases of volumes", ["error": "\(error)"])
        }
    }

    /// Serves a connection with the purpose `volumes`.
    public nonisolated func serve(_ stream: any ByteStream, to peerID: String) async {
        let sender = VolumeSender(
            volumes: parts.volumes, folders: parts.folders, pool: parts.pool, rsync: parts.rsync, history: history,
            loop: parts.loop
        ) { await self.orders }
        do { try await sender.serve(stream, to: peerID) } catch {
            log.info("sending a volume has failed", ["node": peerID, "error": "\(error)"])
        }
    }

    /// Whether no other node can have gone on with the data that a container mounts: it has no standby copy and no lease, is no volume on
    /// a share, and is part of no operation. What the container only reads does not count.
    ///
    /// A folder on a share is allowed beside a local volume with a name, which keeps the task's slot on this node.
    public func isOnlyHere(dataOf container: ContainerSpecification) async -> Bool {
        let busy = Set((orders?.operations ?? []).filter { !$0.phase.isOver }.flatMap(\.volumes).map(\.name))
        var (hasLocalVolume, hasSharedFolder) = (false, false)
        for mount in container.mounts where !mount.isReadOnly {
            guard let source = mount.source, mount.type == "volume" || mount.type == "bind" else { continue }
            guard !busy.contains(where: { $0 == source || NodeVolume.isFolder($0) && FolderPath.overlap($0, source) })
            else { return false }
            if mount.type == "bind" {
                guard let isShared = await parts.folders.isShared(source) else { return false }
                hasSharedFolder = hasSharedFolder || isShared
                continue
            }
            guard let volume = parts.volumes.store.volume(source), parts.volumes.holds[source] == nil,
                volume.settings.copies == 1, !volume.settings.failsOver
            else { return false }
            if NodeVolume.mounting(driver: volume.driver, options: volume.options) == nil {
                hasLocalVolume = hasLocalVolume || !volume.isAnonymous
                continue
            }
            // Of the volumes with options, only those in memory and those that stand for a folder are on this host.
            let isFolder = volume.options["o"]?.split(byte: ",").contains("bind") == true
            guard volume.driver == "local" else { return false }
            if volume.options["type"] == "tmpfs" { continue }
            guard isFolder, let folder = volume.options["device"], await parts.folders.isShared(folder) == false else {
                return false
            }
        }
        return hasLocalVolume || !hasSharedFolder
    }

    // MARK: Backups

    /// restic on this node, for the leader's own work.
    package nonisolated func restic(_ repository: BackupRepository) -> Restic { parts.restic(repository) }

    /// See `VolumeHost.backupDirectory`.
    package nonisolated var backupDirectory: String { parts.host.backupDirectory }

    /// One at a time: the request of a former leader may still be running.
    nonisolated func backUp(_ request: VolumeBackupRequest) async throws -> [SavedVolume] {
        // Each pass of restic counts from 0.
        let saver = VolumeSaver(request: request, parts: parts) { bytes in
            self.backedUp.withLock { $0 = max($0 ?? 0, bytes) }
            self.parts.pool.uses.wake()
        }
        try await saver.runCommands()
        await backupTurn.enter()
        defer {
            backedUp.withLock { $0 = nil }
            backupTurn.leave()
        }
        return try await saver.run()
    }

    // MARK: Reports

    /// Adds what the engine does not know. The steps are read first, so that the report has the volumes which they have brought.
    public func report(_ volumes: @Sendable () async -> VolumeReport) async -> VolumeReport {
        let steps = steps
        var report = await volumes()
        report.steps = steps.isEmpty ? nil : steps
        if case let own = await csi.report, own != CSIReport() { report.csi = own }
        report.folders = try? await parts.folders.report(orders?.folders ?? FolderOrders())
        let indexes = try? await parts.pool.indexes()
        for (place, volume) in report.volumes.enumerated() {
            guard let lineage = volume.lineage, indexes?[lineage] == nil || !Files.exists(parts.pool.data(of: lineage))
            else { continue }
            // A removal deletes the data first. If the managers took that for a loss, they would keep the standby copies.
            guard await parts.volumes.store.settledVolume(volume.name)?.lineage == lineage else {
                return await self.report(volumes)
            }
            report.volumes[place].isLost = true
        }
        report.standbys = indexes.map(standbys)?.sorted { $0.key < $1.key }.map { _, index in
            var volume = index.volume
            volume.labels = VolumeLabel.reported(volume.labels ?? [:])
            return VolumeReport.Standby(volume, isComplete: index.current != nil)
        }
        return report
    }

    /// Bytes of the files in a folder of the host; nil if it is no data.
    public nonisolated func size(ofFolder path: String) async -> Int64? { await parts.folders.size(of: path) }

    /// Without the volumes that are being created or converted.
    private func standbys(among indexes: [String: SnapshotIndex]) -> [String: SnapshotIndex] {
        let own = Set(parts.volumes.store.all.compactMap(\.lineage))
        return indexes.filter {
            !own.contains($0.key) && !$0.value.isUnfinishedClone
                && (!$0.value.snapshots.isEmpty || !Files.exists(parts.pool.data(of: $0.key)))
        }
    }

    /// The progress of transfers, and the ages of the standby copies.
    public func activity() async -> VolumeActivity {
        var activity = VolumeActivity()
        let indexes = (try? await parts.pool.indexes()) ?? [:]
        // A clock that was set back must not make a copy look young.
        activity.ages = standbys(among: indexes).compactMapValues {
            $0.current.map { abs((time.wall - $0.askedAt).nanoseconds / 1_000_000) }
        }
        (activity.received, activity.problems) = (received.withLock { $0 }, problems)
        if await parts.pool.isFull {
            for lineage in parts.volumes.store.all.compactMap(\.lineage) {
                activity.problems[lineage] = FullPool.problem
            }
        }
        activity.backedUp = backedUp.withLock { $0 }
        return activity
    }

    // MARK: Jobs

    private func startJobs() {
        let wanted = orders.map { VolumeJob.all(for: $0, having: parts.volumes.store.all) } ?? [:]
        let ending = running.cancel { wanted[$0] != jobs[$0] }
        problems = problems.filter { wanted[$0.key] == jobs[$0.key] }
        for (key, job) in wanted where jobs[key] != job {
            running.start(key, after: ending) { await self.perform(job, as: key) }
        }
        jobs = wanted
    }

    private func perform(_ job: VolumeJob, as key: String) async {
        var retry = Limits.retry
        var waited = Duration.zero
        while !Task.isCancelled {
            let begin = time.monotonic
            do {
                try await attempt(job, as: key)
                guard !Task.isCancelled else { return }
                problems[key] = nil
                guard case .follow(let volume, _) = job else { return finish(job, error: nil) }
                retry.reset()
                try await time.pause(for: VolumeSettings(stored: volume.options).interval - (time.monotonic - begin))
            } catch {
                guard !Task.isCancelled else { return }
                if case .step(let operation, _) = job, !operation.phase.isOver,
                    isFinal(error) || waited >= Limits.patience
                {
                    return finish(job, error: error)
                }
                if retry.isAtLongest, problems.updateValue("\(error)", forKey: key) != "\(error)" {
                    log.warning("work on a volume fails, trying again", ["of": key, "error": "\(error)"])
                }
                waited += retry.present
                try? await time.pause(for: retry.next())
            }
        }
    }

    private func attempt(_ job: VolumeJob, as key: String) async throws {
        switch job {
        case .step(let operation, let source):
            let memory = memories[operation.id] ?? OperationStep.Memory()
            memories[operation.id] = memory
            guard let links else { throw CancellationError() }
            var receiver = source.flatMap(receiver)
            receiver?.onReceived = { count in self.received.withLock { $0[key, default: 0] += Int64(count) } }
            try await OperationStep(
                operation: operation, nodeID: orders?.nodeID ?? "", parts: parts, receiver: receiver, memory: memory,
                fetchImage: links.fetchImage, backups: orders?.backups,
                meter: { bytes in self.received.withLock { $0[key] = bytes } }
            ).run()
        case .follow(let volume, let source):
            try await parts.rescueData(of: key)
            let wasComplete = try await parts.pool.indexes()[key]?.current != nil
            try await receiver(from: source)?.copySnapshots(
                TransferRequest(name: volume.name, lineage: key), of: volume)
            if !wasComplete { parts.volumes.store.wakeListener() }
        case .drop(let lineage):
            try await parts.rescueData(of: lineage)
            try await parts.pool.delete(lineage)
        case .yield(let name):
            try await parts.volumes.hold(name, by: key)
            try await parts.setAside(name, as: .diverged, keepsCopy: false)
        }
    }

    private func receiver(from source: VolumeOrders.Peer) -> VolumeReceiver? {
        links.map {
            VolumeReceiver(source: source, dial: $0.dial, pool: parts.pool, rsync: parts.rsync, loop: parts.loop)
        }
    }

    private func finish(_ job: VolumeJob, error: (any Error)?) {
        if case .step(let operation, _) = job {
            var step = VolumeOperation.Step(operation.phase, error: error.map { "\($0)" })
            step.damagedVolume = (error as? RecoveryStep.Damage)?.volume
            step.warnings = memories[operation.id]?.warnings.withLock { $0 }
            step.keptFolders = memories[operation.id]?.keptFolders.withLock { $0 }
            steps[operation.id] = step
        }
        parts.volumes.store.wakeListener()
    }

    // MARK: Upkeep

    /// Runs until it is cancelled. It needs no cluster.
    public func run() async {
        defer { running.cancelAll() }
        let poolIsFull = Signal()
        async let _: Void = parts.leases.watch()
        async let _: Void = FullPool(parts: parts).watch(wokenBy: poolIsFull)
        async let _: Void = csi.run(parts.containers, parts.volumes)
        await backupTurn.enter()
        await parts.pause.resume()
        try? await HostFolder.delete(parts.host.frozenDirectory, loop: parts.loop)
        backupTurn.leave()
        let loop = ControlLoop(to: "keep up volumes", on: time, wokenBy: parts.pool.uses, rest: .fixed(Limits.upkeep))
        await loop.run {
            if case let installed = Self.installedPrograms, installed != programs {
                programs = installed
                installationListener?.wake()
            }
            // What the node has may have changed.
            startJobs()
            let problem = await VolumeUpkeep(parts: parts, orders: orders).run()
            if let problem, problem != upkeepProblem { log.warning("the upkeep of volumes fails", ["error": problem]) }
            upkeepProblem = problem
            let isInUse = parts.pool.exists || !jobs.isEmpty || backedUp.withLock { $0 != nil } || problem != nil
            if await parts.pool.isFull { poolIsFull.wake() }
            if isInUse { activityListener?.wake() }
            return isInUse ? .zero : Limits.idleUpkeep
        }
    }
}
