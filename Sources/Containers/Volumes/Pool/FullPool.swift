import Engine
import Model
import Platform

/// Frees room in a pool that is full and cannot grow.
///
/// A deleted file takes its room until no snapshot has it. A snapshot for a standby copy goes when the copy has a newer one, which never
/// happens while the copy's node is down or full. The volume then matters more than that the copy can go on from where it was.
struct FullPool: Sendable {
    /// For `VolumeActivity.problems`.
    static let problem =
        "its pool is full and cannot grow. Free some space on the node's disk, or delete files and the snapshots that have them"

    private enum Limits {
        /// A round may read the extents of millions of files.
        static let rest = ControlLoop.Rest.times(10, within: .seconds(3)...(.seconds(3_600)))
        /// Less is not worth sending the whole volume again.
        static let leastGain: Int64 = 64 << 20
    }

    let parts: VolumeParts

    /// Runs until it is cancelled.
    func watch(wokenBy signal: Signal) async {
        await ControlLoop(to: "free room in the pool", on: parts.loop.time, wokenBy: signal, rest: Limits.rest).run {
            if await parts.pool.isFull { await relieve() }
            return nil
        }
    }

    private func relieve() async {
        for volume in parts.volumes.store.all where parts.volumes.holds[volume.name] == nil {
            guard let lineage = volume.lineage else { continue }
            do { try await deleteOverdueSnapshots(of: lineage) } catch {
                Logger("volumes").info("cannot free room in the pool", ["volume": volume.name, "error": "\(error)"])
            }
        }
        await parts.pool.reclaim()
    }

    private func deleteOverdueSnapshots(of lineage: String) async throws {
        let now = parts.loop.time.wall
        guard try await parts.pool.indexes()[lineage]?.overdueCopySnapshots(at: now).isEmpty == false,
            try await footprint(of: parts.pool.folder(of: lineage)) - footprint(of: parts.pool.data(of: lineage))
                >= Limits.leastGain
        else { return }
        try await parts.pool.change(lineage, mayStayInMemory: true) { volume in
            // Without its data, the snapshots are a standby copy by now.
            guard Files.exists(volume.data) else { return }
            await volume.deleteSnapshots(volume.index.overdueCopySnapshots(at: now))
        }
    }

    /// The bytes of the extents below a path, each counted once.
    private func footprint(of path: String) async throws -> Int64 {
        let table = try await Program.btrfs.run(
            "filesystem", "du", "--summarize", "--raw", "--", path, loop: parts.loop)
        // The columns are Total, Exclusive and Set shared.
        return table.lines.dropFirst().first?.words.dropFirst().prefix(2).compactMap { Int64($0) }.reduce(0, +) ?? 0
    }
}
