import Model
import Platform

/// Asks the leader of one connection for the leases of the node's volumes, and tells it of transfers and standby copies.
struct VolumeWorkReporter: Sendable {
    private enum Limits {
        static let interval: Duration = .milliseconds(500)
        /// Nearly the whole lease is left for an election, or a restart of the daemon.
        static let renewal: Duration = .seconds(2)
        /// The leader ages the copies by itself. They are reported again when they are so much younger than it thinks.
        static let ageStep: Int64 = 500
    }

    let work: any VolumeWork
    let time: any TimeSource

    func run(_ connection: any DispatcherConnection) async throws {
        var (told, toldAt, nextRenewal) = (VolumeActivity(), time.monotonic, time.monotonic)
        let changes = Signal()
        await work.reportActivity(to: changes)
        changes.wake()
        for await _ in changes.wakes {
            if time.monotonic >= nextRenewal {
                nextRenewal = time.monotonic + Limits.renewal
                if work.needsLeases { try await connection.send(.leaseRequest(nanoseconds: time.nanoseconds)) }
            }
            let activity = await work.activity()
            let passed = (time.monotonic - toldAt).nanoseconds / 1_000_000
            let hasOtherAges = activity.ages.contains { lineage, age in
                told.ages[lineage].map { abs($0 + passed - age) > Limits.ageStep } ?? true
            }
            if hasOtherAges || activity.ages.count != told.ages.count || activity.received != told.received
                || activity.problems != told.problems || activity.backedUp != told.backedUp
            {
                (told, toldAt) = (activity, time.monotonic)
                try await connection.send(.volumeActivity(activity))
            }
            // A node with anything to report does not depend on the upkeep, which a slow disk may hold up.
            if activity != VolumeActivity() || work.needsLeases { changes.wake() }
            try await time.pause(for: Limits.interval)
        }
        throw CancellationError()
    }
}
