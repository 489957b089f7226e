import APIClient
import Model
import Platform

/// `backup restore --stack STACK --as NAME`: an isolated second stack with the data of a backup.
enum SecondStack {
    static func restore(_ stack: String, as name: String, _ arguments: Arguments, in session: Session) async throws {
        guard !arguments.flag("cancel") else { return try await BackupDrill.cancel(name, in: session) }
        let request = DrillRequest(stack: stack, backupID: arguments.value("backup"), name: name)
        guard let begun = try await BackupDrill.begin("stack-copies", request, session).first else { return }
        guard !arguments.flag("detach") else { return session.console.line(begun.id) }
        let ended = try await BackupDrill.wait(for: begun, in: session)
        let stays = ended.restoreSeconds != nil
        if stays { session.console.line("stack \(name) created from \(stack), \(ended.restoreText)") }
        for note in ended.notes where stays { session.console.line("  \(Terminal.harmless(note))") }
        if let failure = ended.failure {
            throw Failure(
                "the restore of \(stack) as \(name) \(failure)",
                hint: stays
                    ? "The stack stays. 'clusterctl stack logs \(name)' shows the output of its services."
                    : "The new stack was removed.")
        }
        session.console.line("It has no routes, ports, jobs or outbound access, and it is not backed up.")
    }
}
