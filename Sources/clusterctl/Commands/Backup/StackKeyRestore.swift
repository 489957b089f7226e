import APIClient
import HTTP
import Model

/// The part of `backup restore --stack` that restores the stack's keys.
struct StackKeyRestore {
    let stack: String
    /// Nil for the backup from which the volumes are restored.
    var backupID: String?

    /// Prints what would change, and returns the restore from that backup; nil if no key differs.
    func plan(from chosen: String?, in session: Session) async throws -> StackKeyRestore? {
        let plan = try await session.showing("reading the keys in the backup") {
            try await send(backupID: backupID ?? chosen, isPlan: true, session)
        }
        guard plan.written + plan.deleted > 0 else { return nil }
        session.console.line(
            "restore the keys of \(stack) from the backup \(plan.backupID): \(plan.written) to write, \(plan.deleted) to delete"
        )
        session.console.warn(of: [
            "'backup undo' does not restore keys. 'clusterctl kv export \(KeyOwner.stack(stack).prefix)' saves them"
        ])
        return StackKeyRestore(stack: stack, backupID: plan.backupID)
    }

    func run(in session: Session) async throws {
        _ = try await send(backupID: backupID, isPlan: false, session)
        session.console.line("keys of \(stack) restored")
    }

    private func send(backupID: String?, isPlan: Bool, _ session: Session) async throws -> KeyRestore {
        var query: [(String, String?)] = isPlan ? [("plan", "1")] : []
        if let backupID { query.append(("backup", backupID)) }
        return try await session.engine.fetch(
            KeyRestore.self, ["cluster", "stacks", stack, "keys", "restore"], query: query, method: .post)
    }
}
