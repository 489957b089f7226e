import Engine
import Glibc
import Model
import Platform

/// Has plugins mount the CSI volumes of this node's tasks, and unmount them when their last container has ended.
///
/// A file records each volume from before it is mounted until after it is unmounted. So the node needs no manager to unmount, also after
/// a crash. All calls for one volume are made while the engine holds its name.
actor CSIDriver: VolumeDriver {
    /// The content of such a file.
    private struct Record: Codable, Equatable {
        var version = 1
        let plugin: String
        let volumeID: String
        let claimID: String
    }

    private enum Limits {
        static let interval: Duration = .milliseconds(250)
        /// How long a task waits for its volume before it fails.
        static let mount: Duration = .seconds(180)
        /// How long the order for a task may come after the task.
        static let order: Duration = .seconds(10)
        /// How long a mount fails before its error is shown.
        static let quiet: Duration = .seconds(5)
        static let retry = Backoff(from: interval, to: .seconds(10))
    }

    nonisolated let plugins: CSIPlugins
    private let host: VolumeHost
    private let loop: EventLoop
    /// The leader's orders, by the name of the volume. Nil until a leader has sent them.
    private var orders: [String: CSIOrder]?
    private lazy var records: [String: Record] = readRecords()
    /// The bytes to which each mounted volume was grown.
    private var sizes: [String: Int64] = [:]
    /// The volumes of which only the staging is left to undo.
    private var unpublished: Set<String> = []
    /// Woken when the node gets its first plugin or order.
    private let uses = Signal()
    /// The lasting errors in unmounting or growing, and those in mounting.
    private var problems: [String: String] = [:]
    private var mountProblems: [String: String] = [:]
    private(set) var report = CSIReport()

    private var recordDirectory: String { host.dataDirectory + "/csi" }
    private nonisolated var mountDirectory: String { host.runDirectory + "/csi" }

    init(host: VolumeHost, loop: EventLoop) { (self.host, self.loop, plugins) = (host, loop, CSIPlugins(loop: loop)) }

    func take(_ orders: [CSIOrder]) {
        self.orders = Dictionary(orders.map { ($0.volume.volumeName, $0) }) { $1 }
        if !orders.isEmpty { uses.wake() }
    }

    // MARK: The engine's calls

    nonisolated func create(_ volume: inout Volume) {}
    nonisolated func change(_ volume: Volume, to options: [String: String]) -> Bool { false }
    nonisolated func remove(_ volume: Volume) {}
    nonisolated func folder(of volume: Volume) -> String? { nil }
    /// `run` does it, so that a plugin which hangs holds up no container.
    nonisolated func unmount(_ volume: Volume, for containerID: String, isLast: Bool) {}

    func mount(_ volume: Volume, for run: VolumeRun?) async throws -> String {
        guard let name = CSIContainers.volume(withEngineName: volume.name) else {
            guard let plugin = run.flatMap({ CSIContainers.plugin(in: $0.container) }) else {
                throw EngineError(.invalid, "only the tasks of a CSI plugin can mount \(volume.name)")
            }
            return try await sharedFolder(of: plugin)
        }
        guard let run else { return try mountedTarget(of: name) }
        let (begin, taskID) = (
            loop.time.monotonic,
            run.container.standalone == nil ? run.container.labels["com.docker.swarm.task.id"] : nil
        )
        var (retry, isStaged, wasOrdered) = (Limits.retry, false, false)
        defer { mountProblems[name] = nil }
        while true {
            let waited = loop.time.monotonic - begin
            let order = orders?[name].flatMap { $0.volume.claims.first?.tasks[taskID ?? ""] == nil ? nil : $0 }
            if order == nil, wasOrdered {
                throw EngineError(.conflict, "the task was stopped before the volume \(name) was mounted")
            }
            wasOrdered = order != nil
            guard order != nil || taskID != nil && waited < Limits.order else {
                throw EngineError(
                    .invalid,
                    "the managers have not given the volume \(name) to this container. Services mount it with type=cluster"
                )
            }
            do {
                if let order, order.volume.claims.first?.state == .attached {
                    return try await mount(order, isStaged: &isStaged)
                }
                guard waited >= Limits.mount else {
                    try await loop.time.pause(for: Limits.interval)
                    continue
                }
                throw EngineError(.runtime, order?.volume.problems.values.min() ?? "it is not attached to this node")
            } catch {
                guard waited < Limits.mount, (error as? CSIClient.Failure)?.isFinal != true else {
                    throw EngineError(.runtime, "cannot mount the volume \(name): \(error)")
                }
                if waited >= Limits.quiet, mountProblems.updateValue("\(error)", forKey: name) != "\(error)" {
                    Logger("csi").warning("cannot mount a volume yet", ["volume": name, "error": "\(error)"])
                }
                try await loop.time.pause(for: retry.next())
            }
        }
    }

    private func mount(_ order: CSIOrder, isStaged: inout Bool) async throws -> String {
        let (name, volume) = (order.volume.volumeName, order.volume)
        let record = Record(
            plugin: volume.plugin, volumeID: volume.info?.volumeID ?? "", claimID: volume.claims.first?.id ?? "")
        // Left from before a user has detached the volume from this node.
        if let former = records[name], former != record { try await unmount(name, former) }
        let plugin = try await plugins.node(volume.plugin)
        // No suspension lies between this check and the record, so the node never confirms an unmount that is yet to be needed.
        guard orders?[name]?.volume.claims.first.map({ $0.id == record.claimID && $0.state == .attached }) == true
        else {
            throw EngineError(.conflict, "it is being detached")
        }
        if records[name] == nil {
            try Files.createDurableDirectories(recordDirectory, mode: 0o700)
            try Files.replace("\(recordDirectory)/\(name)", with: try JSON.encode(record), mode: 0o600)
            records[name] = record
        }
        try Files.createDirectories(hostPaths(name, record).staging, mode: 0o750)
        if !isStaged { try await plugin.stage(order, at: Self.pluginPaths(name)) }
        isStaged = true
        unpublished.remove(name)
        try await plugin.publish(order, at: Self.pluginPaths(name))
        return try mountedTarget(of: name)
    }

    /// A container would otherwise write to an empty folder in memory.
    private func mountedTarget(of name: String) throws -> String {
        guard let target = records[name].map({ hostPaths(name, $0).target }),
            try Mounts.below(mountDirectory).contains(target)
        else {
            throw EngineError(.conflict, "the plugin has not mounted the volume \(name) on this node")
        }
        return target
    }

    /// The folder through which the plugin's mounts reach this host.
    private func sharedFolder(of plugin: String) async throws -> String {
        let folder = "\(mountDirectory)/\(plugin)"
        try Files.createDirectories(folder, mode: 0o700)
        uses.wake()
        if try await !Program.findmnt.run("-no", "PROPAGATION", "-T", folder, loop: loop).hasPrefix("shared") {
            try await Program.mount.run("--rbind", "--make-rshared", "--", folder, folder, loop: loop)
        }
        return folder
    }

    private func hostPaths(_ name: String, _ record: Record) -> CSIPlugin.Paths {
        .init(in: "\(mountDirectory)/\(record.plugin)/\(name)")
    }
    private static func pluginPaths(_ name: String) -> CSIPlugin.Paths { .init(in: "\(CSIContainers.folder)/\(name)") }

    // MARK: Upkeep

    /// Follows the plugins and the containers until it is cancelled.
    func run(_ containers: ContainerEngine, _ volumes: ContainerVolumes) async {
        let jobs = KeyedJobs<String>()
        await withDiscardingTaskGroup { group in
            await ControlLoop(to: "follow CSI plugins", on: loop.time, wokenBy: uses, rest: .fixed(Limits.interval)).run
            {
                // Most nodes never have a plugin.
                guard Files.exists(mountDirectory) || orders?.isEmpty == false else { return nil }
                for container in await plugins.update(from: await containers.list()) {
                    group.addTask { await self.plugins.greet(container) }
                }
                for name in records.keys where needsWork(name, volumes) {
                    jobs.start(name) { await self.attend(to: name, volumes) }
                }
                await updateReport(volumes)
                // The removal fails for a volume that a container still has.
                for volume in volumes.store.all where isLeftOver(volume) { try? await volumes.remove(volume.name) }
                return .zero
            }
        }
        await jobs.stop()
    }

    /// Whether it is the engine's entry for a CSI volume that this node no longer has.
    private func isLeftOver(_ volume: Volume) -> Bool {
        guard volume.driver == CSIContainers.driver, let name = CSIContainers.volume(withEngineName: volume.name),
            let orders
        else { return false }
        return orders[name] == nil && records[name] == nil
    }

    private func needsWork(_ name: String, _ volumes: ContainerVolumes) -> Bool {
        guard !volumes.mounting(CSIContainers.engineName(of: name)).isEmpty else { return true }
        return orders?[name]?.volume.info.map { $0.needsNodeExpansion && $0.capacity != sizes[name] } ?? false
    }

    /// Unmounts a volume that no container uses, or grows one that is mounted.
    private func attend(to name: String, _ volumes: ContainerVolumes) async {
        defer { problems[name] = nil }
        var (retry, refusedBy) = (Limits.retry, String?.none)
        while !Task.isCancelled {
            do {
                return try await volumes.holdingName(CSIContainers.engineName(of: name)) { [refusedBy] in
                    try await self.work(on: name, volumes, unless: refusedBy)
                }
            } catch {
                if let failure = error as? CSIClient.Failure, failure.isFinal {
                    refusedBy = await purpose(of: name, volumes)
                    problems[name] = failure.description
                } else if retry.isAtLongest, refusedBy == nil {
                    problems[name] = "\(error)"
                }
                try? await loop.time.pause(for: retry.next())
            }
        }
    }

    /// Tells calls apart, so that one which a plugin has refused for good is not repeated.
    private func purpose(of name: String, _ volumes: ContainerVolumes) async -> String {
        let instance = try? await plugins.node(records[name]?.plugin ?? "").report.instance
        let isUsed = !volumes.mounting(CSIContainers.engineName(of: name)).isEmpty
        return "\(instance ?? "") \(isUsed ? orders?[name]?.volume.info?.capacity ?? 0 : -1)"
    }

    private func work(on name: String, _ volumes: ContainerVolumes, unless refused: String?) async throws {
        guard let record = records[name], needsWork(name, volumes) else { return }
        guard await purpose(of: name, volumes) != refused else {
            throw EngineError(.conflict, "the plugin has refused it")
        }
        guard !volumes.mounting(CSIContainers.engineName(of: name)).isEmpty else {
            return try await unmount(name, record)
        }
        guard let order = orders?[name] else { return }
        try await plugins.node(record.plugin).expand(order, at: Self.pluginPaths(name))
        sizes[name] = order.volume.info?.capacity
    }

    private func unmount(_ name: String, _ record: Record) async throws {
        let (plugin, paths) = (try await plugins.node(record.plugin), hostPaths(name, record))
        if !unpublished.contains(name) { try await plugin.unpublish(record.volumeID, at: Self.pluginPaths(name)) }
        unpublished.insert(name)
        try await plugin.unstage(record.volumeID, at: Self.pluginPaths(name))
        // Never a tree: a plugin that has failed to unmount must not cost the files.
        for folder in [paths.target, paths.staging, Files.parent(of: paths.target)] { rmdir(folder) }
        try Files.unlinkDurably("\(recordDirectory)/\(name)")
        (records[name], sizes[name]) = (nil, nil)
    }

    private func updateReport(_ volumes: ContainerVolumes) async {
        var next = CSIReport()
        next.plugins = await plugins.reports
        for (name, order) in orders ?? [:] {
            guard let claim = order.volume.claims.first else { continue }
            if claim.state == .unmounting, records[name] == nil { next.unmounted[order.volume.id] = claim.id }
            next.problems[order.volume.id] = mountProblems[name] ?? problems[name]
        }
        guard next != report else { return }
        report = next
        volumes.store.wakeListener()
    }

    private func readRecords() -> [String: Record] {
        var records: [String: Record] = [:]
        for name in (try? Files.list(recordDirectory)) ?? [] {
            do {
                records[name] = try JSON.decode(Record.self, from: Files.read("\(recordDirectory)/\(name)"))
            } catch {
                Logger("csi").error(
                    "cannot read the record of a mounted volume", ["volume": name, "error": "\(error)"])
            }
        }
        return records
    }
}
