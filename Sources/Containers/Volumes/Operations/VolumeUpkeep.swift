import Engine
import Model
import Platform

/// One round of what the volumes of a node need now and then: room, scheduled snapshots, a guard for their leases.
struct VolumeUpkeep: Sendable {
    let parts: VolumeParts
    /// Nil until a leader has sent some.
    let orders: VolumeOrders?

    /// - Returns: the first thing that failed. The others are done all the same.
    func run() async -> String? {
        var problem: String?
        func attempt(_ body: () async throws -> Void) async {
            do { try await body() } catch { problem = problem ?? "\(error)" }
        }
        await attempt(parts.leases.ensureGuard)
        await attempt(removeAbandonedTransfers)
        await attempt(parts.removeUnfinishedClones)
        let leased = Set(parts.leases.lineages)
        for volume in parts.volumes.store.all {
            guard let lineage = volume.lineage else { continue }
            await attempt { try await keepLease(of: volume, lineage, hasLease: leased.contains(lineage)) }
            await attempt { try await keepSnapshots(of: volume, lineage) }
        }
        await attempt { if try await !parts.pool.indexes().isEmpty { try await parts.pool.grow(adding: 0) } }
        await attempt(parts.pool.emptyTrash)
        return problem
    }

    private func keepLease(of volume: Volume, _ lineage: String, hasLease: Bool) async throws {
        if volume.settings.failsOver {
            // Its container was started before the node joined a cluster.
            if !hasLease, !parts.volumes.mounting(volume.name).isEmpty { try await parts.leases.begin(lineage) }
        } else if hasLease, orders?.copies.first(where: { $0.id == lineage })?.settings.failsOver == false {
            // Not before the managers know that they must not promote a copy.
            parts.leases.lift(lineage)
        }
    }

    private func keepSnapshots(of volume: Volume, _ lineage: String) async throws {
        guard let index = try await parts.pool.indexes()[lineage], parts.volumes.holds[volume.name] == nil else {
            return
        }
        let copies = orders?.copies.first { $0.id == lineage }
        let isSettled = copies != nil && orders?.operations.contains { $0.concerns(lineage: lineage) } == false
        let unneeded = index.bases.keys.filter { isSettled && copies?[standby: $0] == nil }
        // The snapshot from which the volume was made on this node would keep deleted files for ever.
        let hasArrived = isSettled && index.current != nil && copies?.primaryID == orders?.nodeID
        let isDue = index.isScheduledSnapshotDue(at: parts.loop.time.wall)
        guard isDue || hasArrived || !unneeded.isEmpty else { return }
        try await parts.pool.change(lineage, mayStayInMemory: !isDue) { volume in
            for peer in unneeded { volume.index.bases[peer] = nil }
            if hasArrived, Files.exists(volume.data) { volume.index.current = nil }
            if isDue { try await volume.takeSnapshot(.scheduled) }
            volume.index.prune()
        }
    }

    /// Those of operations that the leader has forgotten, as when this node has joined again.
    private func removeAbandonedTransfers() async throws {
        guard let orders else { return }
        let folder = parts.volumes.incomingDirectory
        for name in (try? Files.list(folder)) ?? [] where !orders.operations.contains(where: { $0.id == name }) {
            try await runOnThread(named: "volume") { try Files.remove("\(folder)/\(name)") }
        }
    }
}
