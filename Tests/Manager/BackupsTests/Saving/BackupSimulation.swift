import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// Backups during which volumes move, are created and are removed, tasks fail, and nodes lose their power.
///
/// The loop, the planners and the inventory are the real ones. The cluster takes its steps whenever the loop waits or a node reads.
actor BackupSimulation {
    /// Shows the time of the simulation. A pause only lets other tasks run.
    private final class Clock: TimeSource {
        let elapsed = Mutex(Duration.zero)
        var nanoseconds: Int64 { elapsed.withLock { $0.nanoseconds } }
        var wall: Timestamp { World.start + monotonic }
        func sleep(for duration: Duration) async throws { try await pause(for: duration) }
        func pause(for duration: Duration) async throws {
            await Task.yield()
            try Task.checkCancellation()
        }
    }

    /// Applies commands between those of the `World`.
    private struct Writer: Proposer {
        let store: Store
        func propose(_ command: [UInt8]) throws -> [UInt8] {
            try store.apply(index: store.standing.position.index + 1, term: 1, command: command)
        }
    }

    /// The data of a volume. It keeps its number when it moves.
    private struct Content: Equatable {
        let number: Int
        var arrivedBy: String?
        var isHeld = false
    }

    private static let folder = "/srv/spool, new "
    private static let excluded = "cache"
    private static let spareNames = ["archive", "notes"]

    private let nodes = ["node1", "node2", "node3"]
    private let clock = Clock()
    private var world: World
    /// The data on the disks, by node and volume name.
    private var disks: [String: [String: Content]] = [:]
    private var steps: [String: [String: VolumeOperation.Step]] = [:]
    /// The names of the volumes that users have not removed, by the number of their data.
    private var existing: [Int: String] = [:]
    private var nextNumber = 0
    /// The complete backups during which a move has ended, and the backups that are not complete.
    private(set) var completeDespiteMoves = 0
    private(set) var incomplete = 0

    init(seed: UInt64) throws { world = try World(seed: seed, nodes: 3) }

    func run(backups: Int) async throws {
        try deploy()
        let storage = MemoryStorage(of: world.store) { try await self.read($0, on: $1.id) }
        storage.state.withLock { $0.failurePercent = 1 }
        let links = BackupLoop.Nodes(
            isConnected: { await self.connects($0) },
            lookUpImages: { _, _ in
                await self.pass(steps: 2)
                return ImageLookup()
            })
        for _ in 0..<backups {
            pass(steps: 5)
            var id = ""
            try world.commit { id = try BackupLoop.begin(in: &$0, volumeID: nil).id }
            let (before, ended) = (existing, finishedMoves)
            // Each pass is the term of a leader, which the storage may end.
            while world.snapshot.get(ClusterBackup.self, id)?.phase == .running {
                let loop = BackupLoop(
                    storage, store: world.store, proposer: Writer(store: world.store), clock: clock, nodes: links)
                await withDiscardingTaskGroup { $0.addTask { try? await loop.runNext() } }
            }
            let backup = try #require(world.snapshot.get(ClusterBackup.self, id))
            check(backup, owes: before.filter { existing[$0.key] != nil && $0.value != Self.excluded })
            if !BackupListing.Entry(backup, saved: []).isComplete {
                incomplete += 1
            } else if !finishedMoves.isSubset(of: ended) {
                completeDespiteMoves += 1
            }
        }
    }

    /// The invariant: a backup has each place of data once, or names it. So an `ok` one has them all.
    private func check(_ backup: ClusterBackup, owes places: [Int: String]) {
        guard backup.phase == .done else { return }
        let rows = backup.volumeBackups.compactMap { world.snapshot.get(VolumeBackup.self, $0) }
        // A folder has no labels on its node. That of the global service never moves.
        let saved = rows.filter { $0.backupID == backup.id }.compactMap { row in
            row.volume.isFolder ? disks[row.hostname]?[row.volume.name]?.number : Int(row.volume.labels?["data"] ?? "")
        }
        let named = backup.failures.flatMap(\.volumeIDs).map { String($0.cut(byte: "/").after ?? "") }
        let silent = places.filter { !saved.contains($0.key) && !named.contains($0.value) }
        #expect(silent.isEmpty, "the backup lacks data, and does not say so")
        #expect(Set(saved).count == saved.count, "the backup has a volume twice")
        #expect(!rows.contains { $0.volume.name == Self.excluded })
    }

    private var finishedMoves: Set<String> { Set(world.snapshot.operations.filter { $0.phase == .done }.map(\.id)) }

    private func deploy() throws {
        try world.setUpBackups()
        try world.deploy("db", volumes: ["data", "dumps"], labels: [Label.backupCommand.name: "dump"])
        try world.deploy("web", volumes: ["pages"], replicas: 2)
        try world.deploy("memory", volumes: [Self.excluded], labels: [Label.backup.name: "false"])
        try world.deploy("agent", volumes: []) {
            $0.mode = .global
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .bind, source: Self.folder, target: "/spool")]
        }
        for record in world.snapshot.all(ClusterVolume.self) { create(record.volume.name, on: record.nodeID) }
        for node in nodes {
            create(Self.folder, on: node)
            try report(from: node)
        }
    }

    // MARK: The loop's calls

    private func connects(_ node: String) -> Bool {
        pass(steps: 1)
        return isUp(node)
    }

    /// As `VolumeSaver` does, it looks at the volumes before and after it reads them.
    private func read(_ request: VolumeBackupRequest, on node: String) throws -> [String: [String: String]] {
        let before = try request.items.map { try content(of: $0.name, on: node) }
        pass(steps: world.random.below(4))
        guard try request.items.map({ try content(of: $0.name, on: node) }) == before else {
            throw Refusal(.invalid, "the volume was replaced")
        }
        #expect(request.commands.isEmpty != request.items.contains { $0.name == "dumps" }, "the command was skipped")
        return Dictionary(uniqueKeysWithValues: zip(request.items, before).map { ($0.name, ["data": "\($1.number)"]) })
    }

    private func content(of name: String, on node: String) throws -> Content {
        guard isUp(node), let content = disks[node]?[name], !content.isHeld else {
            throw Refusal(.invalid, "the node cannot read the volume")
        }
        return content
    }

    // MARK: The cluster

    private func isUp(_ node: String) -> Bool { world.machines[node]?.isUp == true }

    private func pass(steps count: Int) {
        do {
            for _ in 0..<count {
                try disturb()
                for node in nodes where world.random.chance(80) { try work(on: node) }
                try world.reconcile()
                try world.stepAgents()
                try world.nameContainers()
            }
        } catch { Issue.record(error) }
        clock.elapsed.withLock { [elapsed = world.elapsed] in $0 = elapsed }
    }

    private func disturb() throws {
        let node = nodes[world.random.below(nodes.count)]
        let spare = Self.spareNames[world.random.below(Self.spareNames.count)]
        let records = world.snapshot.all(ClusterVolume.self) { !$0.volume.isFolder && $0.isReleased != true }
        let isBusy = world.snapshot.operations.contains {
            !world.snapshot.isSettled($0) && $0.concerns(spare, on: node)
        }
        if world.random.chance(25) { world.machines[node]?.isUp = true }
        switch world.random.below(100) {
        case 0: world.machines[node]?.isUp = false
        case 1:
            guard let task = world.running("db").first else { return }
            try world.change(ClusterTask.self, task.id) { $0.status.state = .failed }
        case 2..<10 where isUp(node) && !isBusy:
            if let removed = disks[node]?.removeValue(forKey: spare) {
                existing[removed.number] = nil
            } else {
                create(spare, on: node)
            }
            try report(from: node)
        case 10..<35:
            let rules = OperationRules(view: AccessView(whole: world.snapshot), now: world.now)
            let record = records[world.random.below(records.count)]
            guard let move = try? rules.move(record, OperationRequest(target: node)) else { return }
            try world.commit { try $0.put(move) }
        default: break
        }
    }

    private func create(_ name: String, on node: String) {
        guard disks[node]?[name] == nil else { return }
        nextNumber += 1
        disks[node, default: [:]][name] = Content(number: nextNumber)
        existing[nextNumber] = name
    }

    /// The node does its part of each move, and reports.
    private func work(on node: String) throws {
        let state: NodeStatus = isUp(node) ? NodeStatus(state: .ready) : NodeStatus(state: .down)
        try world.change(Node.self, node) { $0.status = state }
        guard isUp(node) else { return }
        for move in world.snapshot.operations where world.snapshot.awaits(node, in: move) {
            let names = move.volumes.map(\.name)
            if move.phase.isOver {
                for name in names {
                    let isLoser = move.phase == .done ? node == move.sourceID : disks[node]?[name]?.arrivedBy == move.id
                    if isLoser { disks[node]?[name] = nil } else { disks[node]?[name]?.isHeld = false }
                }
            } else if node != move.targetID || !isUp(move.sourceID) || ![.copying, .finishing].contains(move.phase) {
                continue
            } else if move.phase == .finishing {
                for name in names {
                    disks[move.sourceID]?[name]?.isHeld = true
                    let copy = disks[move.sourceID]?[name].map { Content(number: $0.number, arrivedBy: move.id) }
                    disks[node]?[name] = copy
                }
            }
            steps[node, default: [:]][move.id] = .init(move.phase)
        }
        try report(from: node)
    }

    private func report(from node: String) throws {
        let names = (disks[node] ?? [:]).keys.sorted()
        var report = VolumeReport(
            engineID: node, volumes: names.filter { !NodeVolume.isFolder($0) }.map { NodeVolume(name: $0) })
        report.folders = FolderReport(
            folders: names.filter(NodeVolume.isFolder).map { NodeVolume(folder: $0, .directory) })
        report.steps = steps[node]
        try world.commit { _ = try VolumeInventory(report: report, nodeID: node, isFirst: false).write(to: &$0) }
    }
}
