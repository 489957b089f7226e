package import Model
package import Planning
import Platform
import Store

/// Questions about drills.
extension Snapshot {
    /// Oldest first.
    var drills: [Drill] { all(Drill.self).sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) } }

    /// The last drill of a stack that has a result: its `time`, `result` and `restoreSeconds`. Cancelled drills and second stacks do not count.
    package func lastDrill(of stack: String) -> DrillSummary? {
        let decided = all(Drill.self) {
            $0.stack == stack && $0.keptName == nil && $0.outcome.map { $0.result != .cancelled } == true
        }
        return decided.max { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }.map(DrillSummary.init)
    }

    /// The names of the stacks of users, sorted.
    package var stackNames: [String] {
        Set(all(Service.self) { $0.spec.drillID == nil }.compactMap(\.spec.stack)).sorted()
    }

    /// The complete backup with this ID or pinned name, or the newest one.
    ///
    /// - Parameter stack: the newest one is not a backup of another stack than this.
    package func completeBackup(_ id: String?, for stack: String? = nil) throws(Refusal) -> ClusterBackup {
        _ = try backupRepository(.volumes)
        let done = backups.filter { $0.phase == .done && $0.isCalled(id ?? $0.id) }
        if let backup = done.last(where: { stack == nil || $0.stack ?? stack == stack }) ?? done.last { return backup }
        guard let id else { throw Refusal(.invalid, "there is no backup yet. Run 'clusterctl backup run'") }
        throw Refusal(.notFound, "there is no complete backup \(id.prefix(40)). 'clusterctl backup ls' lists them")
    }
}

extension Drill {
    /// The ID of one of its objects. It is the same in each round, so a round that was committed in part can be repeated.
    func objectID(_ key: String) -> String {
        String((id + Digest.hex(Digest.sha256(key))).prefix(Identifier.length))
    }

    /// The name of the stack's service that a service of the copy stands for.
    func originalName(of service: Service) -> String {
        service.spec.labels?[Label.copyOf.name] ?? service.name ?? service.id
    }

    /// Decides the result. A second stack stays once its services were started, so that the user can look at it.
    mutating func decide(_ result: Result, _ reason: String? = nil, at now: Timestamp) {
        let outcome = Outcome(result, reason: reason, at: now)
        phase = keptName != nil && restoreSeconds != nil ? .ended(outcome) : .removing(outcome)
    }
}
