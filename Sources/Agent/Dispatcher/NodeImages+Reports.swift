import Model
import Platform

extension NodeImages {
    /// Tells the manager which images the node has, and then what changes, until the task is cancelled.
    func reportChanges(over connection: any DispatcherConnection) async throws {
        let changes = Signal()
        report(to: changes)
        changes.wake()
        var reports = ImageReports()
        for await _ in changes.wakes {
            let held = await held()
            for report in reports.next(held.images, coming: held.coming) { try await connection.send(.images(report)) }
        }
        throw CancellationError()
    }
}
