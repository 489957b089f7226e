import APIClient
import Model
import Platform

/// Waits until databases have loaded their dumps after a restore.
enum LoadWait {
    private static let interval: Duration = .milliseconds(500)

    /// - Throws: `Failure` if one of the slots cannot load its dump.
    static func run(for slots: [String], in session: Session) async throws {
        guard !slots.isEmpty else { return }
        let progress = session.console.progress()
        defer { progress?.clear() }
        var open: [DumpLoad.Status] = []
        try await session.wait(every: interval) {
            open = try await session.backups().loads?.filter { slots.contains($0.slot) } ?? []
            guard open.contains(where: \.isUnderWay) else { return true }
            progress?.show(open.filter(\.isUnderWay).map(\.progress))
            return false
        } onTransientError: {
            progress?.show(["no manager responds. The nodes continue the restore"])
        }
        progress?.clear()
        for slot in Set(slots).subtracting(open.map(\.slot)).sorted() {
            session.console.line(Terminal.harmless("\(slot) has loaded its dump"))
        }
        try report(open, in: session)
    }

    /// Warns of the loads that wait for their task, and fails for those that wait for a user.
    static func report(_ loads: [DumpLoad.Status], in session: Session) throws {
        session.console.warn(
            of: loads.filter { $0.obstacle == nil }.map { "\($0.slot) loads its dump when its task starts" })
        let failures = loads.compactMap { load in
            load.obstacle.map { Terminal.harmless("\(load.slot) does not start: \($0)") }
        }
        guard failures.isEmpty else { throw Failure(failures.joined(separator: "\n")) }
    }
}

extension DumpLoad.Status {
    var progress: String { Terminal.harmless("\(slot): loading its dump") }
}
