import APIClient
import HTTP
import Model
import Platform

/// Makes a backup now.
enum BackupRun: Command {
    private static let interval: Duration = .milliseconds(250)

    static let syntax = Syntax(
        path: ["backup", "run"], summary: "Make a backup now",
        positionals: [.init("VOLUME", "Save only this volume and the other volumes of its tasks", .optional)],
        options: [
            OperationWait.nodeOption, .value("stack", "STACK", "Save only the data of this stack"),
            .value("pin", "NAME", "Keep the backup under this name until 'backup unpin'"),
            .flag("detach", short: "d", "Do not wait"),
        ],
        notes: [
            "Each backup includes the state of the managers and the images that no registry has.",
            "The backup continues if this command is interrupted.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        await session.warnIfHalfDeployed(arguments.value("stack"))
        let pin: [(String, String?)] = arguments.values("pin").map { ("pin", $0) }
        var backup = try await session.engine.fetch(
            BackupListing.Entry.self, ["cluster", "backups"],
            query: arguments.nodeQuery + arguments.positionals.map { ("volume", $0) }
                + arguments.values("stack").map { ("stack", $0) } + pin, method: .post)
        guard !arguments.flag("detach") else { return session.console.line(backup.id) }
        let progress = session.console.progress()
        defer { progress?.clear() }
        if backup.phase == .running {
            try await session.wait(every: interval, pausesFirst: true) {
                let listing = try await session.backups()
                guard let now = listing.backups.first(where: { $0.id == backup.id }) else {
                    throw Failure("the backup \(backup.id) is gone")
                }
                backup = now
                let steps = listing.steps.map {
                    "\($0.subject)" + ($0.bytes.map { ", \(ByteSize.decimal($0)) read" } ?? "")
                }
                if !steps.isEmpty { progress?.show(steps) }
                return backup.phase != .running
            } onTransientError: {
                progress?.show(["no manager responds. The next leader continues the backup"])
            }
        }
        progress?.clear()
        session.console.warn(of: (backup.leftOut ?? []) + (backup.warnings ?? []))
        let failures = backup.failures.map { "\n  " + Terminal.harmless($0) }.joined()
        guard backup.phase == .done else { throw Failure("the backup \(backup.id) has failed:\(failures)") }
        guard failures.isEmpty else { throw Failure("the backup \(backup.id) has saved all but these:\(failures)") }
        session.console.line(
            "backup \(backup.id) made: \(backup.volumes.of("volume")), \(ByteSize.decimal(backup.size))"
        )
    }
}
