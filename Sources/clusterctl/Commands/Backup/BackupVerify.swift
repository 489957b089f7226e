import APIClient
import HTTP
import Model
import Platform

/// Reads a backup from its target.
enum BackupVerify: Command {
    static let syntax = Syntax(
        path: ["backup", "verify"], summary: "Check that a backup is complete and not corrupt",
        positionals: [.init("VOLUME", "Check only this volume", .optional)],
        options: [BackupArguments.backup, BackupRestore.nodeOption],
        notes: ["The leader downloads all data of the backup, and compares it with its checksums."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var parts: [(title: String, path: [String])] = []
        let part = { (backup: VolumeBackup) in (backup.title, ["volume-backups", backup.id]) }
        if let name = arguments.positionals.first {
            parts = [part(try await session.volumeBackup(named: name, arguments))]
        } else {
            let newest = try await session.backups().backups.last { $0.phase == .done }?.id
            guard let id = arguments.value("backup") ?? newest else { throw Failure("there is no backup yet") }
            parts = [("state and images of the backup \(id)", ["backups", id])]
            parts += try await session.volumeBackups(named: nil, in: id).map(\.value).map(part)
        }
        var (failures, refusals) = (0, 0)
        for (title, path) in parts {
            do {
                _ = try await session.showing("reading \(title)") {
                    try await session.engine.call(.post, ["cluster"] + path + ["verify"])
                }
                session.console.line("\(title): ok")
            } catch let error as EngineError where error.status == 403 && refusals + 1 < parts.count {
                // A token with labels may check only its own volumes. The command fails if it may check nothing.
                refusals += 1
                session.console.line("\(title): not checked, because you lack permission")
            } catch let error as EngineError where error.status != 403 && !error.isWithoutLeader {
                failures += 1
                session.console.line("\(title): \(Terminal.harmless("\(error)"))")
            }
        }
        guard failures == 0 else { throw Failure("\(failures) of \(parts.count) parts cannot be read") }
    }
}
