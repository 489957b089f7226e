import Engine
import Glibc
import Model
import Platform

/// The folder of one lineage in the pool: `index.json`, the subvolume `snapshots` with the snapshots in it, and the subvolume `data` on the
/// node where containers use it. `PoolVolumes` gives it to one caller at a time.
struct PoolVolume: Sendable {
    let folder: String
    let loop: EventLoop
    /// Changes are written by `PoolVolumes`.
    var index: SnapshotIndex

    var data: String { folder + "/data" }
    /// A subvolume, because `btrfs receive --chroot` finds parents only below one.
    var snapshots: String { folder + "/snapshots" }

    func path(of snapshotID: String) -> String { "\(snapshots)/\(snapshotID)" }

    /// Whether a lineage or the ID of a snapshot can be part of a path.
    static func isID(_ text: String) -> Bool {
        (8...64).contains(text.utf8.count) && text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    /// Creates `data`, empty or with the content of a snapshot.
    func createData(from snapshot: String? = nil) async throws {
        guard let snapshot else {
            try await Program.btrfs.run("-q", "subvolume", "create", data, loop: loop)
            // Whatever the umask is: users in containers must be able to enter it.
            chmod(data, 0o755)
            return
        }
        try await Program.btrfs.run("-q", "subvolume", "snapshot", snapshot, data, loop: loop)
    }

    @discardableResult
    mutating func takeSnapshot(_ kind: VolumeSnapshot.Kind, named name: String? = nil) async throws -> VolumeSnapshot {
        let snapshot = VolumeSnapshot(
            id: Identifier.randomHex(bytes: 6), name: name, kind: kind, createdAt: loop.time.wall)
        try await Program.btrfs.run("-q", "subvolume", "snapshot", "-r", data, path(of: snapshot.id), loop: loop)
        index.snapshots.append(snapshot)
        index.current = nil
        return snapshot
    }

    mutating func deletePreparedData() async throws {
        try await delete([data])
        index.preparedBy = nil
    }

    /// Takes the snapshot that a backup reads. The index does not list it, and it replaces one that a crash has left.
    func takeBackupSnapshot() async throws {
        try await deleteBackupSnapshot()
        try await Program.btrfs.run("-q", "subvolume", "snapshot", "-r", data, folder + "/backup", loop: loop)
    }

    func deleteBackupSnapshot() async throws { try await delete([folder + "/backup"]) }

    /// Replaces `data` by the content of another subvolume, in one step.
    func replaceData(by subvolume: String) async throws {
        let next = folder + "/next"
        try await delete([next])
        try await Program.btrfs.run("-q", "subvolume", "snapshot", subvolume, next, loop: loop)
        try FileSystem.exchange(next, data)
        try await delete([next])
        try await FileSystem(path: folder).sync()
    }

    /// Deletes the snapshots that the index does not list. One that is being sent stays until the next call.
    func deleteUnlisted() async {
        let unlisted = Set((try? Files.list(snapshots)) ?? []).subtracting(index.snapshots.map(\.id))
        try? await delete(unlisted.sorted().map(path))
    }

    /// Deletes snapshots before the index is written, which may need their room. Those that are being sent stay.
    mutating func deleteSnapshots(_ ids: [String]) async {
        try? await delete(ids.map(path))
        index.keepSnapshots { [snapshots] in Files.exists("\(snapshots)/\($0)") }
    }

    /// Deletes the folder with all that is in it.
    static func delete(_ folder: String, loop: EventLoop) async throws {
        let volume = PoolVolume(folder: folder, loop: loop, index: SnapshotIndex(volume: NodeVolume(name: "")))
        await volume.deleteUnlisted()
        do { try await volume.delete([volume.data]) } catch {
            // A container has created subvolumes of its own in it.
            try await Program.find.run(volume.data, "-delete", loop: loop)
        }
        // Last, because it fails while a snapshot is being sent.
        try await volume.delete([folder + "/next", folder + "/backup", volume.snapshots])
        try Files.remove(folder)
    }

    private func delete(_ subvolumes: [String]) async throws {
        let present = subvolumes.filter(Files.exists)
        guard !present.isEmpty else { return }
        try await Program.btrfs.run(["-q", "subvolume", "delete", "--"] + present, loop: loop)
    }
}
