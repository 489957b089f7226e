import ControlAPI
import DataPlanning
import HTTP
import Model
import Planning
import Platform
import Store

/// Work for a drill, on a node or on the leader. It is wanted until the state shows its effect.
enum DrillCall: Hashable, Sendable {
    case check(DrillCheckRequest, nodeID: String, drillID: String, serviceID: String)
    case removeVolume(String, nodeID: String)
    /// Reads the managers' state and the images of a backup.
    case readState(backupID: String, drillID: String)
    /// Gives the copy the keys that its stack has in the backup.
    case restoreKeys(drillID: String)
    case removeKeys(stack: String)
}

/// Takes drills from phase to phase, one at a time. Second stacks do not wait for their turn. Pure.
///
/// A round may be committed in part. So the drill is written after the objects of its step, and each step can be repeated.
enum DrillPlanner {
    /// How long a drill waits for its removal before the next one begins. The removal goes on.
    static let removalLimit: Duration = .seconds(600)

    /// - Parameter newID: the ID for a drill that is due.
    /// - Returns: the calls that should be under way.
    static func plan(_ transaction: inout Transaction, newID: String, features: [any LeaderFeature]) throws
        -> [DrillCall]
    {
        let removal = try DrillRemoval(in: &transaction)
        var calls = removal.calls
        let open = transaction.snapshot.drills.filter { !$0.hasEnded }
        let queue = open.filter { $0.keptName == nil }
        let present = queue.first { $0.phase != .waiting } ?? queue.first
        for var drill in open where drill.keptName != nil || drill.id == present?.id || drill.outcome != nil {
            var (next, trial) = (drill, transaction)
            do {
                calls += try advance(
                    &next, in: &trial, isRemoved: !removal.unfinished.contains(drill.id), features: features)
                drill = next
                transaction = trial
            } catch {
                drill.decide(.failed, (error as? HTTPError)?.message ?? "\(error)", at: transaction.now)
            }
            try transaction.put(drill)
        }
        guard open.isEmpty else { return calls }
        let timetable = DrillTimetable(snapshot: transaction.snapshot, now: transaction.now)
        for drill in timetable.outdated { transaction.delete(Drill.self, drill.id) }
        if let stack = timetable.dueStack { try transaction.put(Drill(id: newID, of: stack, at: transaction.now)) }
        return calls
    }

    /// Stores the result of a check, unless the drill has gone on.
    static func note(_ failure: String?, ofService id: String, drillID: String, in transaction: inout Transaction)
        throws
    {
        guard var drill = transaction.get(Drill.self, drillID), case .checking(let since, var results) = drill.phase
        else { return }
        results[id] = Drill.Check(failure: failure.map { String($0.prefix(600)) }, at: transaction.now)
        drill.phase = .checking(since: since, results: results)
        try transaction.put(drill)
    }

    /// Stores the result of `DrillCall.readState`.
    static func noteState(_ failure: String?, drillID: String, in transaction: inout Transaction) throws {
        guard var drill = transaction.get(Drill.self, drillID) else { return }
        drill.stateCheck = Drill.Check(failure: failure.map { String($0.prefix(600)) }, at: transaction.now)
        try transaction.put(drill)
    }

    /// Stores the result of `DrillCall.restoreKeys`, unless the drill is decided.
    static func noteKeys(_ failure: String?, drillID: String, in transaction: inout Transaction) throws {
        guard var drill = transaction.get(Drill.self, drillID), drill.outcome == nil else { return }
        drill.awaitsKeys = nil
        if let failure {
            drill.decide(.failed, "the keys of the backup cannot be restored: \(failure)", at: transaction.now)
            try transaction.announce(drill)
        }
        try transaction.put(drill)
    }

    /// A recovery needs the state and the images too. Drills of several stacks read those of one backup once.
    ///
    /// - Returns: no call once they were read.
    private static func stateCalls(of drill: Drill, _ snapshot: Snapshot) throws -> [DrillCall] {
        guard drill.keptName == nil, drill.outcome == nil, drill.phase != .waiting,
            let backup = drill.backupID.flatMap({ snapshot.get(ClusterBackup.self, $0) })
        else { return [] }
        if let failure = drill.stateCheck?.failure {
            throw Refusal(.invalid, "\(ClusterBackup.subject) of the backup cannot be read: \(failure)")
        }
        let wasRead = backup.reading.map { drill.createdAt - $0.time < DrillTimetable.Limits.retry } ?? false
        return drill.stateCheck != nil || wasRead && snapshot.damage(to: backup) == nil
            ? [] : [.readState(backupID: backup.id, drillID: drill.id)]
    }

    /// - Throws: the reason for which the drill fails.
    private static func advance(
        _ drill: inout Drill, in transaction: inout Transaction, isRemoved: Bool, features: [any LeaderFeature]
    ) throws
        -> [DrillCall]
    {
        let (snapshot, now) = (transaction.snapshot, transaction.now)
        // A recovered cluster has none of its former nodes. That says nothing about the backup.
        if drill.outcome == nil, !drill.sites.compactMap(\.nodeIDs.last).allSatisfy({ snapshot.has(Node.self, $0) }) {
            drill.decide(.cancelled, "its node was removed", at: now)
            return []
        }
        let reading = try stateCalls(of: drill, snapshot)
        switch drill.phase {
        case .waiting:
            drill = try StackCopy.write(for: drill, in: &transaction, features: features)
            drill.phase = .restoring(since: now)
        case .restoring where drill.awaitsKeys == true: return [.restoreKeys(drillID: drill.id)] + reading
        case .restoring(let since):
            try DrillRestore.plan(&drill, since: since, in: &transaction)
        case .starting(let since):
            if try DrillTrial(drill, snapshot, at: now).hasStarted(since: since) {
                drill.phase = .checking(since: now, results: [:])
            }
        case .checking(let since, let results):
            if let calls = try DrillTrial(drill, snapshot, at: now).openChecks(since: since, results) {
                return calls + reading
            }
            if reading.isEmpty { drill.decide(drill.isPartial ? .partial : .ok, at: now) }
        case .removing(let outcome):
            if isRemoved || now - outcome.time > removalLimit { drill.phase = .ended(outcome) }
        case .ended: break
        }
        return reading
    }
}
