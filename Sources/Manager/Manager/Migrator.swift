import ControlAPI
import DataPlanning
import Model
import Planning
import Platform
import Releases
import Store

/// The leader's part of the `Migration`s: it runs the steps that need several tables, and commits all steps after an upgrade.
struct Migrator: Sendable {
    /// The most rows that one transaction rewrites.
    private static let rowsPerTransaction: Int = 2_000

    let api: ClusterAPI
    let identifiers: any IdentifierSource
    private var hasOwners: Bool = false
    private var isCommitted: Bool = false

    init(api: ClusterAPI, identifiers: any IdentifierSource) {
        self.api = api
        self.identifiers = identifiers
    }

    /// Runs the step without which the planners could start a task on a node that lacks its data. Returns early if the term ends.
    func prepareForPlanning() async {
        var retry = Backoff(from: .milliseconds(200), to: .seconds(5))
        while api.snapshot.pendingMigrations.contains(.volumeRecords), !Task.isCancelled {
            var draft = Draft(api.snapshot, now: api.now(), monotonic: api.clock.monotonic, identifiers: identifiers)
            VolumeRecordsStep.plan(&draft)
            do {
                try await api.store.commit(draft.transaction, through: api.proposer)
                return
            } catch {
                if retry.count > 0 { Logger("manager").warning("cannot record volumes yet", ["error": "\(error)"]) }
                try? await api.clock.pause(for: retry.next())
            }
        }
    }

    /// Runs until the term ends.
    func run() async {
        var migrator = self
        await ControlLoop(to: "convert stored data", on: api.clock).run(watching: [Node.self], in: api.store) {
            try await migrator.round()
            return nil
        }
    }

    /// Runs the remaining steps, and commits them all if the last node is upgraded.
    mutating func round() async throws {
        if !hasOwners, api.snapshot.pendingMigrations.contains(.stackOwners) { try await StackOwnersStep.run(api) }
        hasOwners = true
        guard !isCommitted, !api.snapshot.isUpgrading else { return }
        try await commit()
        isCommitted = true
    }

    private func commit() async throws {
        try await rewriteConvertedRows()
        try await api.update { transaction in
            guard var cluster = transaction.snapshot.all(Cluster.self).first, cluster.migration != Migration.latest
            else { return }
            cluster.migration = Migration.latest
            transaction.rewrite(cluster)
        }
        // Other writers may have added rows between the two writes.
        try await rewriteConvertedRows()
    }

    private func rewriteConvertedRows() async throws {
        var transaction: Transaction
        repeat {
            transaction = Transaction(api.snapshot, at: api.now())
            transaction.rewriteConvertedRows(limit: Self.rowsPerTransaction)
            try await api.store.commit(transaction, through: api.proposer)
        } while transaction.count == Self.rowsPerTransaction
    }
}
