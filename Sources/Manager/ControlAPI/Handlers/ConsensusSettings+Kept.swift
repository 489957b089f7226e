package import Model
package import Planning

/// Managers set their consensus themselves. What users ask for is kept for the clients that look for it, and changes nothing.
extension ConsensusSettings {
    /// The requested settings that differ from how managers run; nil if there are none. Clients send back the settings
    /// that they were shown, and zero for those that they do not know.
    ///
    /// - Throws: `Refusal` for a negative number.
    package func kept(beside present: ConsensusSettings) throws(Refusal) -> ConsensusSettings? {
        for (name, ticks) in [("ElectionTick", electionTick), ("HeartbeatTick", heartbeatTick)] where (ticks ?? 0) < 0 {
            throw ServiceValidation.invalid("Raft.\(name) cannot be set to \(ticks ?? 0): it must not be negative")
        }
        var kept = self
        kept.snapshotInterval = Self.news(snapshotInterval, present.snapshotInterval)
        kept.keepOldSnapshots = Self.news(keepOldSnapshots, present.keepOldSnapshots)
        kept.logEntriesForSlowFollowers = Self.news(logEntriesForSlowFollowers, present.logEntriesForSlowFollowers)
        kept.electionTick = Self.news(electionTick, present.electionTick)
        kept.heartbeatTick = Self.news(heartbeatTick, present.heartbeatTick)
        return kept.isEmpty ? nil : kept
    }

    /// These settings, with what users asked for in the place of theirs.
    func overlaid(by kept: ConsensusSettings?) -> ConsensusSettings {
        var shown = self
        shown.snapshotInterval = kept?.snapshotInterval ?? snapshotInterval
        shown.keepOldSnapshots = kept?.keepOldSnapshots ?? keepOldSnapshots
        shown.logEntriesForSlowFollowers = kept?.logEntriesForSlowFollowers ?? logEntriesForSlowFollowers
        shown.electionTick = kept?.electionTick ?? electionTick
        shown.heartbeatTick = kept?.heartbeatTick ?? heartbeatTick
        return shown
    }

    private static func news<Number: BinaryInteger>(_ asked: Number?, _ present: Number?) -> Number? {
        asked == 0 || asked == present ? nil : asked
    }

    private var isEmpty: Bool {
        snapshotInterval == nil && keepOldSnapshots == nil && logEntriesForSlowFollowers == nil && electionTick == nil
            && heartbeatTick == nil
    }
}
