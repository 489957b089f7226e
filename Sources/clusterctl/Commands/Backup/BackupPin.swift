import APIClient
import HTTP
import Model
import Platform

/// Keeps a backup under a name.
enum BackupPin: Command {
    static let syntax = Syntax(
        path: ["backup", "pin"], summary: "Give a backup a name, and keep it until it is unpinned",
        positionals: [.init("NAME", "Name for the backup, which --backup accepts instead of the ID")],
        options: [BackupArguments.backup],
        notes: ["Retention does not remove a pinned backup. 'clusterctl backup run --pin NAME' pins a new one."],
        examples: [.init("clusterctl backup pin before-upgrade", "Keep the newest backup")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let newest = try await session.backups().backups.last { $0.phase == .done }?.id
        guard let id = arguments.value("backup") ?? newest else { throw Failure("there is no backup yet") }
        let name = arguments.positionals[0]
        let backup = try await session.engine.fetch(
            BackupListing.Entry.self, ["cluster", "backups", id, "pin"], query: [("name", name)], method: .post)
        let scope = backup.only.map { ". It has only \(Terminal.harmless($0))" } ?? ""
        session.console.line(
            "the backup \(backup.id) of \(Timestamp(seconds: backup.createdAt.seconds)) is pinned as \(name)\(scope)")
    }
}
