import Engine
import Glibc
import Model
import Platform
import Synchronization

/// The volumes and standby copies in the node's pool, by lineage.
final class PoolVolumes: Sendable {
    /// Begins the name of a folder that is being deleted.
    private static let trashPrefix = ".old-"

    /// Wakes the node's upkeep of volumes, which sleeps until the node has a pool or work.
    let uses = Signal()
    private let pool: BtrfsPool
    private let loop: EventLoop
    private let locks = NameLocks()
    /// Nil until they are read.
    private let known = Mutex<[String: SnapshotIndex]?>(nil)
    private let opening = Gate(width: 1)
    private let log = Logger("volumes")

    init(dataDirectory: String, loop: EventLoop) {
        pool = BtrfsPool(dataDirectory: dataDirectory, loop: loop)
        self.loop = loop
    }

    /// See `BtrfsPool.exists`.
    var exists: Bool { pool.exists }

    /// See `BtrfsPool.isFull`.
    var isFull: Bool { get async { await pool.isFull } }

    func folder(of lineage: String) -> String { "\(pool.directory)/\(lineage)" }

    /// The subvolume that containers use.
    func data(of lineage: String) -> String { folder(of: lineage) + "/data" }

    /// See `PoolVolume.takeBackupSnapshot`.
    func backupSnapshot(of lineage: String) -> String { folder(of: lineage) + "/backup" }

    /// The indexes of all lineages. It creates no pool.
    func indexes() async throws -> [String: SnapshotIndex] {
        if pool.exists { try await open() }
        return known.withLock { $0 ?? [:] }
    }

    private func open() async throws {
        guard known.withLock({ $0 == nil }) else { return }
        await opening.enter()
        defer { opening.leave() }
        guard known.withLock({ $0 == nil }) else { return }
        try await pool.open()
        uses.wake()
        var indexes: [String: SnapshotIndex] = [:]
        for name in try Files.list(pool.directory) {
            do {
                if PoolVolume.isID(name) { indexes[name] = try read(name) }
            } catch { log.error("cannot read a folder of the pool", ["folder": name, "error": "\(error)"]) }
        }
        known.withLock { $0 = indexes }
    }

    /// Nil if the folder has none yet.
    private func read(_ lineage: String) throws -> SnapshotIndex? {
        let path = folder(of: lineage) + "/index.json"
        guard Files.exists(path) else { return nil }
        var index = try JSON.decode(SnapshotIndex.self, from: Files.read(path))
        guard index.version == 1 else {
            throw EngineError(.unsupported, "\(path) has the unknown version \(index.version)")
        }
        index.keepSnapshots { Files.exists("\(folder(of: lineage))/snapshots/\($0)") }
        return index
    }

    /// Lends a lineage to one caller, then writes its index and deletes the snapshots that this no longer lists.
    ///
    /// - Parameters:
    ///   - description: replaces that in the index, and creates the folder if there is none. With nil it must exist.
    ///   - mayStayInMemory: whether the change holds although the pool has no room for the index. This suits the snapshots that a
    ///     volume keeps for its copies: replacing them frees room, and a crash costs only a longer transfer.
    @discardableResult
    func change<Value>(
        _ lineage: String, describedAs description: NodeVolume? = nil, mayStayInMemory: Bool = false,
        _ body: (inout PoolVolume) async throws -> Value
    ) async throws -> Value {
        guard PoolVolume.isID(lineage) else {
            throw EngineError(.invalid, "'\(lineage.prefix(70))' is not a valid lineage")
        }
        try await open()
        await locks.enter(lineage)
        defer { locks.leave(lineage) }
        try Task.checkCancellation()
        var stored = try known.withLock { $0?[lineage] } ?? read(lineage)
        guard let index = stored ?? description.map({ SnapshotIndex(volume: $0) }) else {
            throw EngineError(.notFound, "the pool of this node has no data of the volume")
        }
        var volume = PoolVolume(folder: folder(of: lineage), loop: loop, index: index)
        volume.index.volume = description ?? index.volume
        if stored?.settings.size ?? 0 < volume.index.settings.size {
            try await grow(adding: 0, reserving: volume.index.settings.size - (stored?.settings.size ?? 0))
        }
        if stored == nil {
            try Files.createDirectories(volume.folder, mode: 0o700)
            if !Files.exists(volume.snapshots) {
                try await Program.btrfs.run("-q", "subvolume", "create", volume.snapshots, loop: loop)
            }
            try await write(volume.index, of: lineage)
            stored = volume.index
        }
        let value = try await body(&volume)
        guard volume.index != stored else { return value }
        do {
            try await write(volume.index, of: lineage)
        } catch let error as SystemError where error.errno == ENOSPC {
            guard mayStayInMemory else {
                // Each attempt would leave a new snapshot, which keeps deleted files.
                await PoolVolume(folder: volume.folder, loop: loop, index: index).deleteUnlisted()
                throw error
            }
            known.withLock { [changed = volume.index] in $0?[lineage] = changed }
        }
        await volume.deleteUnlisted()
        return value
    }

    private func write(_ index: SnapshotIndex, of lineage: String) async throws {
        let path = folder(of: lineage) + "/index.json"
        try await runOnThread(named: "volume-index") {
            try Files.replace(path, with: try JSON.encode(index), mode: 0o600)
        }
        known.withLock { $0?[lineage] = index }
    }

    /// Grows the pool so that it holds the sizes of all volumes, and has room for so many more bytes.
    func grow(adding bytes: Int64, reserving more: Int64 = 0) async throws {
        let reserved = known.withLock { $0 ?? [:] }.values.map(\.settings.size).reduce(more, +)
        try await pool.grow(toHold: reserved, adding: bytes)
    }

    /// Gives the data of a lineage to a new one. It can be repeated after a crash.
    ///
    /// - Parameter keepsCopy: whether the snapshots stay, as a standby copy.
    func fork(_ lineage: String, into volume: NodeVolume, keepsCopy: Bool) async throws {
        guard let next = volume.lineage else { return }
        try await open()
        guard keepsCopy else {
            await locks.enter(lineage)
            defer { locks.leave(lineage) }
            if Files.exists(data(of: lineage)) { try Files.rename(folder(of: lineage), to: folder(of: next)) }
            if !Files.exists(folder(of: lineage)) { known.withLock { $0?[lineage] = nil } }
            try await change(next, describedAs: volume) { fork in
                (fork.index.bases, fork.index.current) = ([:], nil)
                fork.index.prune()
            }
            return try await FileSystem(path: pool.directory).sync()
        }
        try await change(next, describedAs: volume) { _ in }
        try await change(lineage) { former in
            if Files.exists(former.data) { try Files.rename(former.data, to: data(of: next)) }
            guard former.index.current == nil, let last = former.index.snapshots.last(where: { $0.kind == .copy })
            else { return }
            former.index.current = .init(snapshotID: last.id, askedAt: last.createdAt)
        }
        try await FileSystem(path: pool.directory).sync()
    }

    /// Has btrfs free the room of deleted snapshots now, and not at its next commit.
    func reclaim() async { _ = try? await Program.btrfs.run("filesystem", "sync", pool.directory, loop: loop) }

    /// Deletes a lineage with its data and its snapshots. A snapshot that is being sent is left to `emptyTrash`.
    func delete(_ lineage: String) async throws {
        guard PoolVolume.isID(lineage), pool.exists else { return }
        try await open()
        await locks.enter(lineage)
        defer { locks.leave(lineage) }
        let trash = Self.trashPrefix + Identifier.random()
        if Files.exists(folder(of: lineage)) { try Files.rename(folder(of: lineage), to: folder(of: trash)) }
        known.withLock { $0?[lineage] = nil }
        // The lineage is gone. An error would have the caller keep a volume without data.
        try? await delete(trash: trash)
    }

    /// Finishes the deletions that a transfer or a crash has interrupted.
    func emptyTrash() async throws {
        guard pool.exists else { return }
        try await open()
        for name in try Files.list(pool.directory) where name.hasPrefix(Self.trashPrefix) {
            try await delete(trash: name)
        }
    }

    private func delete(trash name: String) async throws {
        await locks.enter(name)
        defer { locks.leave(name) }
        try await PoolVolume.delete(folder(of: name), loop: loop)
    }
}
