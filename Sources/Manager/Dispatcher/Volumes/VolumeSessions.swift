import DataPlanning
import Model
import Planning
import Platform
import Store
import Synchronization

/// Sends nodes the orders for their volumes, records their reports, grants leases, and runs `Failover`.
package final class VolumeSessions: Sendable {
    /// The time between two rounds of `Failover`, and until orders that had to wait are tried again.
    static let interval: Duration = .milliseconds(500)

    private struct State {
        var failover: Failover
        /// The sessions of the connected agents, and the orders that each was told, by node ID.
        var sessions: [String: (session: AgentSession, told: VolumeOrders?)] = [:]
    }

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let members: any MemberGroup
    private let state: Mutex<State>

    init(store: Store, proposer: any Proposer, clock: any TimeSource, members: any MemberGroup) {
        (self.store, self.proposer, self.clock, self.members) = (store, proposer, clock, members)
        state = Mutex(State(failover: Failover(termBegin: clock.monotonic)))
    }

    /// What this leader knows of standby copies.
    package var failover: Failover { state.withLock { $0.failover } }

    func connect(_ session: AgentSession) { state.withLock { $0.sessions[session.nodeID] = (session, nil) } }

    func disconnect(_ nodeID: String) {
        state.withLock { $0.sessions[nodeID] = nil }
        note(nil, from: nodeID)
    }

    func note(_ activity: VolumeActivity?, from nodeID: String) {
        state.withLock { $0.failover.note(activity, from: nodeID, at: clock.monotonic) }
    }

    nonisolated(nonsending) func record(_ volumes: VolumeReport, of nodeID: String, isFirst: Bool) async throws {
        state.withLock { $0.failover.note(volumes, at: clock.monotonic) }
        try await VolumeInventory(report: volumes, nodeID: nodeID, isFirst: isFirst).write(
            to: store, through: proposer, clock: clock)
    }

    /// Sends the node's orders if they have changed. They go before its tasks, which may need a volume that the orders release.
    ///
    /// - Returns: false if they have to wait, because this manager is not sure that it leads.
    nonisolated(nonsending) func sendOrders(to session: AgentSession) async throws -> Bool {
        let nodeID = session.nodeID
        let unconfirmed = store.snapshot.volumeOrders(for: nodeID)
        guard unconfirmed != state.withLock({ $0.sessions[nodeID]?.told }) else { return true }
        // A deposed leader's orders could have a node set aside the volume that it has just taken over.
        if !store.snapshot.volumes(onNode: nodeID).isEmpty || !unconfirmed.copies.isEmpty || !unconfirmed.csi.isEmpty {
            guard (try? await members.confirmLeadership()) != nil else { return false }
        }
        let orders = store.snapshot.volumeOrders(for: nodeID)
        // Nodes with an outdated volume get their orders only once its primary is ready.
        let waiting = orders.copies.filter { $0.primaryID == nodeID }.flatMap(store.snapshot.unexpectedRecords)
        let isCurrent = state.withLock { state in
            guard state.sessions[nodeID]?.session === session else { return false }
            state.sessions[nodeID]?.told = orders
            for record in waiting { state.sessions[record.nodeID]?.session.signal.wake() }
            return true
        }
        if isCurrent { try await session.connection.send(.volumeOrders(orders)) }
        return true
    }

    nonisolated(nonsending) func grantLeases(to session: AgentSession, askedAt nanoseconds: Int64) async throws {
        guard (try? await members.confirmLeadership()) != nil else { return }
        let lineages = state.withLock {
            $0.failover.grantLeases(to: session.nodeID, store.snapshot, at: clock.monotonic)
        }
        try await session.connection.send(.leases(nanoseconds: nanoseconds, lineages: lineages))
    }

    /// Promotes standby copies, until the task is cancelled.
    func run() async {
        let loop = ControlLoop(
            to: "promote copies of volumes", on: clock, rest: .fixed(Self.interval),
            retry: Backoff(from: Self.interval, to: Self.interval))
        await loop.run(watching: [VolumeCopies.self, VolumeOperation.self, Node.self], in: store) {
            guard Failover.isNeeded(in: store.snapshot) else { return nil }
            let transaction = try state.withLock { state in
                var transaction = Transaction(store.snapshot, at: clock.wall)
                try state.failover.plan(&transaction, at: clock.monotonic)
                return transaction
            }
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
        orders.needs = DataGuard.needs(on: nodeID, self)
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
