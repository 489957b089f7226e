import APIClient
import HTTP
import Model

/// Removes the pin of a backup.
enum BackupUnpin: Command {
    static let syntax = Syntax(
        path: ["backup", "unpin"], summary: "Let retention remove a pinned backup again",
        positionals: [.init("BACKUP", "Backup name or ID")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let backup = try await session.engine.fetch(
            BackupListing.Entry.self, ["cluster", "backups", arguments.positionals[0], "pin"], method: .delete)
        session.console.line("the backup \(backup.id) is no longer pinned")
    }
}
