import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Store

/// The leader's loop that commits the rounds of `DrillPlanner`, and makes its calls to the nodes.
struct DrillLoop: Sendable {
    private enum Limits {
        static let busyInterval: Duration = .milliseconds(250)
        /// Between rounds for the schedule, and for what nodes have brought back.
        static let fullInterval: Duration = .seconds(30)
        static let retry = Backoff(from: .milliseconds(250), to: .seconds(30))
    }

    let api: ClusterAPI
    let nodes: any DrillNodes
    /// Nil if this manager cannot run restic.
    let verifier: BackupVerifier?

    private var store: Store { api.store }
    private var proposer: any Proposer { api.proposer }
    private var clock: any TimeSource { api.clock }

    /// Runs until the term ends.
    func run() async {
        let running = KeyedJobs<DrillCall>()
        defer { running.cancelAll() }
        let loop = ControlLoop(to: "run drills", on: clock, rest: .fixed(Limits.busyInterval))
        await loop.run(watching: [Drill.self, BackupConfiguration.self], in: store) {
            let snapshot = store.snapshot
            let isBusy = snapshot.contains(Drill.self) { !$0.hasEnded }
            guard isBusy || running.count > 0 || snapshot.backupConfiguration != nil else { return nil }
            let calls = try await round(from: snapshot)
            running.cancel { !calls.contains($0) }
            for call in calls { running.start(call) { await repeatedly(call) } }
            return isBusy || !calls.isEmpty ? .zero : Limits.fullInterval
        }
    }

    private func round(from snapshot: Snapshot) async throws -> [DrillCall] {
        var transaction = Transaction(snapshot, at: clock.wall)
        let calls = try DrillPlanner.plan(
            &transaction, newID: Identifier.randomHex(bytes: DrillName.idBytes), features: api.features())
        let undecided = transaction.snapshot.drills.filter { snapshot.get(Drill.self, $0.id)?.outcome == nil }
        for drill in undecided { try transaction.announce(drill) }
        try await store.commit(transaction, through: proposer)
        for drill in undecided {
            guard let outcome = drill.outcome else { continue }
            Logger("drills").info(
                "a drill has its result",
                ["stack": drill.stack, "result": outcome.result.rawValue, "reason": outcome.reason ?? ""])
        }
        return calls
    }

    /// Makes a call until it is cancelled. A node refuses to remove a volume until its containers are gone.
    private func repeatedly(_ call: DrillCall) async {
        await ControlLoop(to: "finish a drill on a node", on: clock, retry: Limits.retry).run {
            try await make(call)
            // The next round cancels this job, unless the effect of the call does not show.
            return Limits.retry.pauses.upperBound
        }
    }

    private func make(_ call: DrillCall) async throws {
        switch call {
        case .check(let request, let nodeID, let drillID, let serviceID):
            let failure = try await nodes.check(request, on: nodeID)
            try await store.update(through: proposer, at: clock.wall) {
                try DrillPlanner.note(failure, ofService: serviceID, drillID: drillID, in: &$0)
            }
        case .readState(let backupID, let drillID):
            var failure: String?
            do {
                guard let verifier, let backup = store.snapshot.get(ClusterBackup.self, backupID) else {
                    throw Refusal(.notFound, "the leader cannot open the backup \(backupID)")
                }
                try await verifier.verifyState(of: backup)
            } catch {
                try Task.checkCancellation()
                failure = "\(error)"
            }
            try await store.update(through: proposer, at: clock.wall) { [failure] in
                try DrillPlanner.noteState(failure, drillID: drillID, in: &$0)
            }
        case .removeVolume(let name, let nodeID): try await nodes.removeVolume(name, on: nodeID)
        case .restoreKeys(let drillID):
            try await DrillKeys(store: store, proposer: proposer, clock: clock, verifier: verifier).restore(
                drillID: drillID)
        case .removeKeys(let stack):
            try await KeyTransfer.removeKeys(below: KeyOwner.stack(stack).prefix, through: proposer)
        }
    }
}

extension Transaction {
    /// Tells the receivers that take news of drills the result of this one. Cancelled drills and second stacks are no news.
    mutating func announce(_ drill: Drill) throws {
        guard let outcome = drill.outcome, drill.keptName == nil else { return }
        let result: String
        switch outcome.result {
        case .ok: result = "has passed"
        case .partial: result = "has passed in part: \(drill.notes.joined(separator: "; "))"
        case .failed: result = "has failed: \(outcome.reason ?? "")"
        case .cancelled: return
        }
        try announce(.drills, of: drill.stack, key: drill.id, "the drill of \(drill.stack) \(result)")
    }
}
