internal import Model
internal import Platform
internal import Store

/// The leader's loop that commits the rounds of `DrillPlanner`, and makes its calls to the nodes.
struct DrillLoop: Sendable {
    private enum Limits {
        static let busyInterval: Duration = .milliseconds(250)
        /// While no drill is under way, the loop only looks for a new one.
        static let idleInterval: Duration = .seconds(1)
        /// Between rounds for the schedule, and for what nodes have brought back.
        static let fullInterval: Duration = .seconds(30)
        static let firstRetry: Duration = .milliseconds(250)
        static let longestRetry: Duration = .seconds(30)
    }

    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    let nodes: any DrillNodes

    /// Runs until the term ends.
    func run() async {
        var running: [DrillCall: Task<Void, Never>] = [:]
        defer { for task in running.values { task.cancel() } }
        var (isBusy, nextFull) = (false, Duration.zero)
        while (try? await clock.pause(for: isBusy ? Limits.busyInterval : Limits.idleInterval)) != nil {
            let snapshot = store.snapshot
            isBusy = snapshot.contains(Drill.self) { !$0.hasEnded }
            guard isBusy || !running.isEmpty || snapshot.backupConfiguration != nil && clock.monotonic >= nextFull,
                proposer.reaches(level: CommandLevel.folders)
            else { continue }
            nextFull = clock.monotonic + Limits.fullInterval
            guard let calls = await round(from: snapshot) else { continue }
            for call in running.keys where !calls.contains(call) { running.removeValue(forKey: call)?.cancel() }
            for call in calls where running[call] == nil {
                // It is in `running` until the planner no longer wants the call, or the term ends.
                running[call] = Task { await repeatedly(call) }
            }
        }
    }

    /// - Returns: nil if the round was not committed.
    private func round(from snapshot: Snapshot) async -> [DrillCall]? {
        do {
            var transaction = Transaction(snapshot, at: clock.wall)
            let calls = try DrillPlanner.plan(&transaction, newID: Identifier.randomHex(bytes: DrillName.idBytes))
            try await store.commit(transaction, through: proposer)
            for drill in transaction.snapshot.drills where snapshot.get(Drill.self, drill.id)?.outcome == nil {
                guard let outcome = drill.outcome else { continue }
                Logger("drills").info(
                    "a drill has its result",
                    ["stack": drill.stack, "result": outcome.result.rawValue, "reason": outcome.reason ?? ""])
            }
            return calls
        } catch {
            Logger("drills").debug("a round is repeated", ["error": "\(error)"])
            return nil
        }
    }

    /// Makes a call until it is cancelled. A node refuses to remove a volume until its containers are gone.
    private func repeatedly(_ call: DrillCall) async {
        var pause = Limits.firstRetry
        while !Task.isCancelled {
            do {
                try await make(call)
                // The next round cancels it, unless the effect does not show.
                pause = Limits.longestRetry
            } catch {
                Logger("drills").debug("a call to a node is repeated", ["error": "\(error)"])
            }
            try? await clock.pause(for: pause)
            pause = min(pause * 2, Limits.longestRetry)
        }
    }

    private func make(_ call: DrillCall) async throws {
        switch call {
        case .check(let request, let nodeID, let drillID, let serviceID):
            let failure = try await nodes.check(request, on: nodeID)
            try await store.update(through: proposer, at: clock.wall) {
                try DrillPlanner.note(failure, ofService: serviceID, drillID: drillID, in: &$0)
            }
        case .removeVolume(let name, let nodeID): try await nodes.removeVolume(name, on: nodeID)
        }
    }
}
