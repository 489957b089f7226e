import DockerAPI
import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import Dispatcher
@testable import Manager
@testable import Planning

/// A target in memory. Each call can fail, before or after it has had its effect.
final class MemoryStorage: BackupStorage {
    struct State {
        var stored: [BackupRepository.Name: [StoredSnapshot]] = [:]
        var requests: [VolumeBackupRequest] = []
        /// The state of each backup, by its tag.
        var states: [String: Snapshot] = [:]
        var random = SeededRandom(seed: 1)
        var failurePercent = 0
        var number = 0
        /// The nodes whose ended processes have left a lock.
        var locks: [BackupRepository.Name: Set<String>] = [:]
        var unlocked: [BackupRepository.Name: Set<String>] = [:]
        /// The snapshots that are damaged, and those that cannot be read for another reason.
        var damaged: Set<String> = []
        var unreachable: Set<String> = []
        /// Whether new snapshots of volumes reuse damaged data, and whether a new index ends that.
        var spreadsDamage = false
        var isRepairable = false
        var rebuilds = 0
        var namesFirstPasses = false
        /// The bytes of each saved volume.
        var savedSize: Int64 = 100
        /// The time of new snapshots.
        var now = Timestamp.zero
        /// The bytes that a node counts in a folder, by its path.
        var sizes: [String: Int64] = [:]
    }

    let nodeID = "node1"
    let state = Mutex(State())
    private let store: Store
    private let read: Reader

    /// Stands in for a node that reads the volumes of a request, and returns the labels of each by its name.
    typealias Reader = @Sendable (VolumeBackupRequest, Node) async throws -> [String: [String: String]]

    init(of store: Store, read: @escaping Reader = { _, _ in [:] }) {
        self.store = store
        self.read = read
    }

    func ids(in name: BackupRepository.Name) -> Set<String> {
        state.withLock { Set(($0.stored[name] ?? []).map(\.id)) }
    }

    /// A failure is an error of the target, or the end of the leader's term.
    private func call<Value: Sendable>(_ body: (inout State) -> Value) throws -> Value {
        let (fails, isLate, endsTerm) = state.withLock {
            ($0.random.chance($0.failurePercent), $0.random.chance(50), $0.random.chance(50))
        }
        guard fails else { return state.withLock { body(&$0) } }
        if isLate { _ = state.withLock { body(&$0) } }
        if endsTerm { withUnsafeCurrentTask { $0?.cancel() } }
        throw Refusal(.invalid, "the target does not answer")
    }

    func prepare(_ cluster: BackupRepository, nodeKey: BackupRepository.Key?) -> BackupRepository.Key {
        .init(password: "node")
    }
    func snapshots(in repository: BackupRepository) throws -> [StoredSnapshot] {
        try call { $0.stored[repository.name] ?? [] }
    }
    func hasLocks(_ repository: BackupRepository) throws -> Bool {
        try call { $0.locks[repository.name]?.isEmpty == false }
    }
    func checkGateway(to repository: BackupRepository) {}

    func removeStaleLocks(in repository: BackupRepository, on node: Node) {
        state.withLock {
            $0.locks[repository.name]?.remove(node.id)
            $0.unlocked[repository.name, default: []].insert(node.id)
        }
    }
    func save(_ images: [BackupImage], to repository: BackupRepository, tag: String, readsAll: Bool) -> [String] { [] }
    func verify(_ snapshotID: String, in repository: BackupRepository) throws {
        if state.withLock({ $0.unreachable.contains(snapshotID) }) { throw Refusal(.invalid, "no answer") }
        guard state.withLock({ $0.damaged.contains(snapshotID) }) else { return }
        throw HTTPError(.internalServerError, "a pack is missing", reason: ErrorReason.damagedBackup)
    }

    func rebuildIndex(of repository: BackupRepository) {
        state.withLock {
            $0.rebuilds += 1
            if $0.isRepairable { $0.spreadsDamage = false }
        }
    }

    func file(_ path: String, in snapshotID: String, of repository: BackupRepository) -> HTTPBody { HTTPBody(path) }

    func backUp(_ request: VolumeBackupRequest, on node: Node) async throws -> [SavedVolume] {
        let labels = try await read(request, node)
        return try call { state in
            state.requests.append(request)
            return request.items.map { item in
                if let size = state.sizes[item.name], size > item.sizeLimit ?? .max {
                    var refusal = SavedVolume(snapshotID: "", size: size, labels: [:], method: .idle)
                    refusal.isTooLarge = true
                    return refusal
                }
                // The first pass.
                let first = state.add(item.tags, to: .volumes)
                let id = state.add(item.tags, to: .volumes)
                if state.spreadsDamage { state.damaged.insert(id) }
                var saved = SavedVolume(
                    snapshotID: String(id.prefix(8)), size: state.savedSize, labels: labels[item.name] ?? [:],
                    method: .paused)
                saved.firstPassID = state.namesFirstPasses ? String(first.prefix(8)) : nil
                return saved
            }
        }
    }

    func saveState(to repository: BackupRepository, tags: [String]) throws {
        try call { state in
            state.states[tags[0]] = store.snapshot
            _ = state.add(tags + [BackupTag.state], to: .cluster)
        }
    }

    func saveSources(to repository: BackupRepository, tag: String) -> [String] { [] }

    func state(in snapshotID: String, of repository: BackupRepository) throws -> Snapshot {
        let saved = try call { state in
            state.stored[.cluster]?.first { $0.id == snapshotID }?.tags?.first.flatMap { state.states[$0] }
        }
        return try #require(saved)
    }

    func fetch(
        sources: [String], images: Set<String>, from snapshots: [StoredSnapshot], of repository: BackupRepository
    ) {}

    func remove(_ snapshotIDs: [String], from repository: BackupRepository) throws {
        try call { $0.stored[repository.name]?.removeAll { snapshotIDs.contains($0.id) } }
    }
}

extension MemoryStorage.State {
    mutating func add(_ tags: [String], to name: BackupRepository.Name) -> String {
        number += 1
        let id = Digest.hex(Digest.sha256("\(number)"))
        // restic splits and trims tags like this.
        stored[name, default: []].append(
            StoredSnapshot(id: id, time: now, tags: tags.flatMap { $0.split(byte: ",").map { String($0).trimmed } }))
        return id
    }
}

extension BackupConfiguration {
    /// Nightly backups to a folder.
    static func example(at now: Timestamp) throws -> BackupConfiguration {
        var settings = BackupSettings()
        settings.target = BackupTarget(url: "/backups")
        settings.passphrase = "correct horse battery"
        var configuration = BackupConfiguration(createdAt: now)
        configuration.settings = try BackupSettings().updated(by: settings)
        configuration.nodeKey = .init(password: "node")
        return configuration
    }
}

extension World {
    mutating func setUpBackups() throws {
        let configuration = try BackupConfiguration.example(at: now)
        try commit { try $0.put(configuration) }
    }

    /// Gives each running task a container, as agents do.
    mutating func nameContainers() throws {
        for task in snapshot.all(ClusterTask.self) where task.status.state == .running {
            try change(ClusterTask.self, task.id) { $0.status.containerStatus = .init(containerID: task.slotName) }
        }
    }
}

/// The service `db` with the volume `data` on `node2`, backed up each night at three.
struct BackedUpCluster {
    var world: World
    let storage: MemoryStorage

    init(labels: [String: String]? = nil) throws {
        world = try World.withDatabase(labels: labels)
        storage = MemoryStorage(of: world.store)
        try world.report([NodeVolume(name: "data")], from: "node2")
        try world.setUpBackups()
    }

    var listing: BackupListing { BackupOverview(snapshot: world.snapshot, now: world.now).listing }

    var verifier: BackupVerifier {
        BackupVerifier(
            storage: storage, store: world.store, proposer: LocalProposer(world.store), clock: HandClock(world.now))
    }

    /// Backs up all volumes, only `data`, or only a stack, as a user does a minute later.
    mutating func run(onlyData: Bool = false, stack: String? = nil) async throws {
        world.elapsed += .seconds(60)
        try world.commit {
            try BackupLoop.begin(
                in: &$0, volumeID: onlyData ? ClusterVolume.id("data", on: "node2") : nil, stack: stack)
        }
        await pass(.zero)
    }

    /// Lets time pass, and has a new leader do what is due.
    mutating func pass(_ duration: Duration) async {
        world.elapsed += duration
        storage.state.withLock { [now = world.now] in $0.now = now }
        let loop = BackupLoop(
            storage, store: world.store, proposer: LocalProposer(world.store), clock: HandClock(world.now),
            nodes: .init(isConnected: { _ in true }, lookUpImages: { _, _ in ImageLookup() }))
        _ = await Task {
            try await loop.runNext()
            try await loop.runNext()
        }.result
    }

    /// Makes a backup, and changes the state as its restore on a new node does.
    mutating func recover(on node: String, sameHosts: Bool = false) async throws {
        await pass(.seconds(86_400))
        var request = RecoveryRequest(BackupTarget(url: "/backups"), passphrase: "correct horse battery")
        request.restoresToSameHosts = sameHosts
        let recovery = ClusterRecovery(of: try #require(world.snapshot.backups.last).id, request)
        try await ClusterRecovery.write(recovery, to: world.store, through: LocalProposer(world.store), at: world.now)
        world.machines = [:]
        try join(node)
    }

    /// A new node with a host name.
    mutating func join(_ hostname: String) throws {
        try world.addNode("new-\(hostname)")
        try world.change(Node.self, "new-\(hostname)") { $0.description.hostname = hostname }
        try world.settle()
    }

    /// The target of the open operation does its part, or fails at it.
    mutating func finishOperation(error: String? = nil) throws {
        for _ in 0..<(error == nil ? 2 : 1) {
            let operation = try #require(world.snapshot.operations.first { !$0.phase.isOver })
            let own = world.snapshot.volumes(onNode: operation.targetID).filter { $0.state == .present }.map(\.volume)
            var report = VolumeReport(
                engineID: operation.targetID, volumes: own + (operation.phase == .finishing ? operation.volumes : []))
            report.steps = [operation.id: .init(operation.phase, error: error)]
            try world.commit {
                _ = try VolumeInventory(report: report, nodeID: operation.targetID, isFirst: false).write(to: &$0)
            }
            try world.settle()
        }
    }
}
