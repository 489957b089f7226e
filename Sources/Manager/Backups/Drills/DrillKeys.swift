import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Store

/// Gives the copy of a drill the keys that its stack has in the backup.
struct DrillKeys {
    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    /// Nil if this manager cannot run restic.
    let verifier: BackupVerifier?

    /// A backup that cannot be read fails the drill. A write that fails is thrown, so that the call is repeated.
    func restore(drillID: String) async throws {
        guard let drill = store.snapshot.get(Drill.self, drillID), drill.awaitsKeys == true else { return }
        var saved: Snapshot?
        var failure: String?
        do { saved = try await savedState(for: drill) } catch {
            try Task.checkCancellation()
            failure = "\(error)"
        }
        if let saved {
            try await StackKeys.transfer(from: drill.stack, in: saved, to: drill.copyName, in: store.snapshot)
                .apply(to: store, through: proposer)
        }
        try await store.update(through: proposer, at: clock.wall) { [failure] in
            try DrillPlanner.noteKeys(failure, drillID: drillID, in: &$0)
        }
    }

    private func savedState(for drill: Drill) async throws -> Snapshot {
        let current = store.snapshot
        let backup = try current.completeBackup(drill.backupID)
        guard let verifier else { throw Refusal(.notFound, "the leader cannot open the backup \(backup.id)") }
        let archive = BackupArchive(verifier: verifier, repository: try current.backupRepository(.cluster))
        let saved = try await archive.state(of: backup)
        // An earlier stack of this name may have belonged to another team.
        let team = { (snapshot: Snapshot) in snapshot.get(StackSettings.self, drill.stack)?.owner?.team }
        guard team(current) == nil || team(current) == team(saved) || saved.keyCount(of: .stack(drill.stack)) == 0
        else {
            throw Refusal(.forbidden, "\(drill.stack) had another owner when the backup was made. Use a newer backup")
        }
        return saved
    }
}
