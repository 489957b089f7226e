import DataPlanning
package import Model
import Planning
package import Platform
package import Store

/// Grants the leases of volumes with `failover=auto`, and promotes copies once those have ended. It belongs to one leader's term. Pure.
///
/// A node counts its lease from before it asked, and the leader from after it made sure that it leads. So the node's lease ends first.
public struct Failover: Sendable {
    /// Before a node is tried again on which a promotion has failed.
    static let retryDelay: Duration = .seconds(20)

    /// Former leaders granted their last leases before this.
    private let termBegin: Duration
    private var granted: [String: Duration] = [:]
    /// The last activity of each connected node, and when it came.
    private var activities: [String: (activity: VolumeActivity, at: Duration)] = [:]

    package init(termBegin: Duration) { self.termBegin = termBegin }

    // MARK: What nodes report

    mutating func note(_ activity: VolumeActivity?, from nodeID: String, at now: Duration) {
        activities[nodeID] = activity.map { ($0, now) }
    }

    /// A node gives itself the first lease of a volume before it reports that.
    mutating func note(_ report: VolumeReport, at now: Duration) {
        for volume in report.volumes.prefix(VolumeReport.limit) where VolumeSettings(stored: volume.options).failsOver {
            if let lineage = volume.lineage { granted[lineage] = now }
        }
    }

    package func activity(of nodeID: String) -> VolumeActivity? { activities[nodeID]?.activity }

    /// Nil if the node is not connected, or has no complete copy.
    package func age(of lineage: String, on nodeID: String, at now: Duration) -> Duration? {
        activities[nodeID].flatMap { activity, at in
            activity.ages[lineage].map { .milliseconds(max(0, $0)) + (now - at) }
        }
    }

    // MARK: Leases

    /// The lineages that the node may go on writing to.
    ///
    /// - Parameter snapshot: read after a quorum has confirmed this leader.
    mutating func grantLeases(to nodeID: String, _ snapshot: Snapshot, at now: Duration) -> [String] {
        let promotions = snapshot.operations.filter { $0.course.origin == .standbyCopy && !$0.phase.isOver }
        let lineages = snapshot.indexed(VolumeCopies.self, by: VolumeIndex.node, nodeID).filter { copies in
            copies.primaryID == nodeID && copies.settings.failsOver
                && !promotions.contains { $0.concerns(lineage: copies.id) }
        }.map(\.id)
        for lineage in lineages { granted[lineage] = now }
        return lineages
    }

    private func hasLeaseEnded(_ volume: NodeVolume, at now: Duration) -> Bool {
        !VolumeSettings(stored: volume.options).failsOver
            || now >= (volume.lineage.flatMap { granted[$0] } ?? termBegin) + VolumeSettings.lease
                + VolumeSettings.leaseMargin
    }

    // MARK: Promotions

    /// Whether `plan` may have work now, or later without a change of the state: a lease ends, or a copy is reported.
    static func isNeeded(in snapshot: Snapshot) -> Bool {
        snapshot.contains(VolumeCopies.self) { $0.primaryID.map(snapshot.isUp) == false }
            || snapshot.contains(VolumeOperation.self) { $0.course.origin == .standbyCopy && $0.phase == .waiting }
    }

    /// Begins the promotions of volumes whose node is down, and lets those go on whose leases have ended. No lease is granted from the
    /// moment that a promotion is in the state, so the two steps are different transactions.
    func plan(_ transaction: inout Transaction, at now: Duration) throws {
        for var promotion in transaction.snapshot.operations
        where promotion.course.origin == .standbyCopy && promotion.phase == .waiting {
            guard promotion.volumes.allSatisfy({ hasLeaseEnded($0, at: now) }) else { continue }
            promotion.error = promotion.kind == .promotion(isAutomatic: true) ? tooOld(promotion, at: now) : nil
            if promotion.error == nil { promotion.advance() } else { promotion.phase = .failed }
            try transaction.put(promotion)
        }
        for copies in transaction.snapshot.all(
            VolumeCopies.self, where: { $0.primaryID.map(transaction.snapshot.isUp) == false })
        {
            if let promotion = try? automaticPromotion(of: copies, transaction.snapshot, wall: transaction.now, at: now)
            {
                try transaction.put(promotion)
            }
        }
    }

    /// Nil if the volume is not one that the managers promote now.
    ///
    /// - Throws: `Refusal` with what keeps them from it.
    package func automaticPromotion(of copies: VolumeCopies, _ snapshot: Snapshot, wall: Timestamp, at now: Duration)
        throws
        -> VolumeOperation?
    {
        guard copies.settings.failsOver, let node = copies.primaryID.flatMap({ snapshot.get(Node.self, $0) }),
            node.status.state == .down, snapshot.volume(copies.volume.name, on: node.id)?.slots.isEmpty == false,
            !snapshot.operations.contains(where: { $0.concerns(lineage: copies.id) && !$0.phase.isOver })
        else { return nil }
        // Its tasks have stopped in order, and their last writes are in no copy. A node that has left enforces no lease.
        guard node.isShuttingDown != true, !node.status.hasLeft else {
            throw Refusal(.invalid, "its node was shut down, or has left the cluster")
        }
        if let other = snapshot.unexpectedRecords(of: copies).first {
            throw Refusal(.invalid, "\(other.hostname) has the volume too, and may have newer data than any copy")
        }
        let promotion = try OperationRules(view: AccessView(whole: snapshot), now: wall)
            .promotion(of: copies, OperationRequest(), isAutomatic: true) { age(of: $0, on: $1, at: now) }
        if let manual = promotion.volumes.first(where: { !VolumeSettings(stored: $0.options).failsOver }) {
            throw Refusal(.invalid, "its tasks also use the volume \(manual.name), which lacks failover=auto")
        }
        if let reason = tooOld(promotion, at: now) { throw Refusal(.invalid, reason) }
        let hasFailed = snapshot.operations.contains {
            $0.concerns(lineage: copies.id) && $0.targetID == promotion.targetID && $0.hasTargetFailed
                && wall - $0.updatedAt < Self.retryDelay
        }
        return hasFailed ? nil : promotion
    }

    private func tooOld(_ promotion: VolumeOperation, at now: Duration) -> String? {
        promotion.volumes.first { volume in
            age(of: volume.lineage ?? "", on: promotion.targetID, at: now).map {
                $0 > VolumeSettings(stored: volume.options).maximumAge
            } ?? true
        }.map { "the copy of \($0.name) is older than max-age allows" }
    }
}
