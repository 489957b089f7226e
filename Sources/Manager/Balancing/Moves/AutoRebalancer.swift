import Model
import Planning
import Platform
package import Store

/// Starts the runs of `rebalance --auto`, which `Rebalancer` carries out. Pure.
///
/// Only this leader knows how long nodes have been strained or available, so a new leader waits before it moves anything.
package struct AutoRebalancer {
    enum Limits {
        /// How long a node is overloaded or has a condition before tasks leave it.
        static let strain: Duration = .seconds(120)
        /// The time between two plans, each of which reads all tasks.
        static let interval: Duration = .seconds(60)
        /// The time between two plans while no node is strained and the cluster has not changed.
        static let steadyInterval: Duration = .seconds(1_800)
        /// The moves of one run. A more urgent move can only start with the next run.
        static let moves = 5
    }

    private var strainedSince: [NodeStrain: Duration] = [:]
    private var availableSince: [String: Duration] = [:]
    private var lastPlan: Duration?
    /// The change stamps of the tables that a plan reads, and since when they are what they are.
    private var steady: (stamps: [UInt64], since: Duration) = ([], .zero)

    package init() {}

    /// - Parameter now: by a monotonic clock.
    package mutating func plan(from survey: UsageSurvey, at now: Duration, _ transaction: inout Transaction) throws {
        let snapshot = transaction.snapshot
        guard var rebalance = snapshot.get(Rebalance.self, Rebalance.onlyID), rebalance.isAutomatic else {
            self = AutoRebalancer()
            return
        }
        // A short dip does not end a strain.
        strainedSince = Self.keep(
            strainedSince, NodeStrain.all(in: snapshot, survey, from: NodeStrain.Limits.relieved), now)
        let available = snapshot.all(Node.self) { $0.status.state == .ready && $0.isActive && $0.conditions == nil }
        availableSince = Self.keep(availableSince, available.map(\.id), now)
        // Reports lag behind a move, so its node is observed again.
        for move in rebalance.moves where !move.isOver {
            for cause in [NodeStrain.Cause.memory, .cpu] {
                strainedSince[NodeStrain(nodeID: move.from, cause: cause)] = nil
            }
        }
        let settled = availableSince.filter { now - $0.value >= MoveRestraint.Limits.settling }.keys
        let stamps = [
            snapshot.stamp(of: ClusterTask.self), snapshot.stamp(of: Node.self), snapshot.stamp(of: Service.self),
        ]
        if stamps != steady.stamps { steady = (stamps, now) }
        guard !rebalance.isUnderWay, !settled.isEmpty, snapshot.count(Node.self) > 1 else { return }
        let lasting = NodeStrain.all(in: snapshot, survey).filter { now - (strainedSince[$0] ?? now) >= Limits.strain }
        if let lastPlan {
            let isSteady = lasting.isEmpty && lastPlan - steady.since >= MoveRestraint.Limits.settling
            guard now - lastPlan >= (isSteady ? Limits.steadyInterval : Limits.interval) else { return }
        }
        lastPlan = now
        let restraint = MoveRestraint(snapshot, rebalance, settledNodeIDs: Set(settled), at: transaction.now)
        let moves = RebalancePlan.moves(snapshot, survey, relieving: lasting, within: restraint)
        guard !moves.isEmpty else { return }
        // The write may fail.
        steady.since = now
        for strain in lasting where moves.contains(where: { $0.from == strain.nodeID }) && strain.cause != .condition {
            strainedSince[strain] = nil
        }
        rebalance.begin(moves, at: transaction.now)
        try transaction.put(rebalance)
    }

    /// The times of the keys that are present, where new keys get the time `now`.
    private static func keep<Key: Hashable>(_ times: [Key: Duration], _ present: [Key], _ now: Duration) -> [Key:
        Duration]
    {
        Dictionary(present.map { ($0, times[$0] ?? now) }) { first, _ in first }
    }
}
