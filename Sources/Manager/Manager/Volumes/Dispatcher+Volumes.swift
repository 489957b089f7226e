internal import Model
internal import Platform
internal import Store

/// Sends nodes the orders for their volumes, grants leases, and runs `Failover`.
extension Dispatcher {
    private static let failoverInterval: Duration = .milliseconds(500)

    func record(_ volumes: VolumeReport, of nodeID: String, isFirst: Bool) async throws {
        failover.note(volumes, at: clock.monotonic)
        try await VolumeInventory(report: volumes, nodeID: nodeID, isFirst: isFirst).write(
            to: store, through: proposer, clock: clock)
    }

    /// Sends the node's orders if they have changed. They go before its tasks, which may need a volume that the orders release.
    func sendVolumeOrders(to session: AgentSession) async throws {
        guard deliveries[session.id]?.features.contains(.volumeOrders) == true else { return }
        let unconfirmed = store.snapshot.volumeOrders(for: session.nodeID)
        guard unconfirmed != volumeOrders[session.id] else { return }
        // A deposed leader's orders could have a node set aside the volume that it has just taken over.
        let hasVolumes = !store.snapshot.volumes(onNode: session.nodeID).isEmpty
        if hasVolumes || !unconfirmed.copies.isEmpty || !unconfirmed.csi.isEmpty {
            guard (try? await members.confirmLeadership()) != nil else {
                return resume(session, after: Self.failoverInterval)
            }
        }
        guard deliveries[session.id] != nil else { return }
        let orders = store.snapshot.volumeOrders(for: session.nodeID)
        volumeOrders[session.id] = orders
        // Nodes with an outdated volume get their orders only once its primary is ready.
        for copies in orders.copies where copies.primaryID == session.nodeID {
            for record in store.snapshot.unexpectedRecords(of: copies) { sessions[record.nodeID]?.signal.wake() }
        }
        try await session.connection.send(.volumeOrders(orders))
    }

    func grantLeases(to session: AgentSession, askedAt nanoseconds: Int64) async throws {
        guard (try? await members.confirmLeadership()) != nil else { return }
        let lineages = failover.grantLeases(to: session.nodeID, store.snapshot, at: clock.monotonic)
        try await session.connection.send(.leases(nanoseconds: nanoseconds, lineages: lineages))
    }

    func promoteCopies() async {
        let interval = Self.failoverInterval
        let loop = ControlLoop(
            to: "promote copies of volumes", on: clock, rest: .fixed(interval),
            retry: Backoff(from: interval, to: interval))
        await loop.run(watching: [VolumeCopies.self, VolumeOperation.self, Node.self], in: store) {
            guard Failover.isNeeded(in: store.snapshot) else { return nil }
            var transaction = Transaction(store.snapshot, at: clock.wall)
            try failover.plan(&transaction, at: clock.monotonic)
            try await store.commit(transaction, through: proposer)
            return .zero
        }
    }
}

extension Snapshot {
    /// All that the leader wants of a node's volumes.
    func volumeOrders(for nodeID: String) -> VolumeOrders {
        var orders = VolumeOrders(nodeID: nodeID)
        if count(VolumeOperation.self) > 0 { orders.operations = operations.filter { awaits(nodeID, in: $0) } }
        orders.csi = csiOrders(for: nodeID)
        orders.folders = folderOrders(for: nodeID)
        if read(Node.self, nodeID, { $0.reaches(dispatchLevel: DispatchLevel.dataGuard) }) == true {
            orders.needs = DataGuard.needs(on: nodeID, self)
        }
        if count(VolumeCopies.self) > 0 {
            let lineages =
                indexed(VolumeCopies.self, by: VolumeIndex.node, nodeID).map(\.id)
                + volumes(onNode: nodeID).compactMap(\.volume.lineage)
            orders.copies = Set(lineages).sorted().compactMap { get(VolumeCopies.self, $0) }
                .filter { !mayHaveOnlyData(of: $0, on: nodeID) }
        }
        for id in orders.operations.map(\.sourceID) + orders.copies.compactMap(\.primaryID) where id != nodeID {
            guard let node = get(Node.self, id), let address = node.clusterAddress else { continue }
            orders.peers[id] = .init(
                hostname: node.description.hostname, endpoint: ManagerEndpoint(nodeID: id, address: address))
        }
        if orders.operations.contains(where: { $0.fetchesBackup(on: nodeID) }) {
            orders.backups = try? backupRepository(for: nodeID)
        }
        return orders
    }
}
