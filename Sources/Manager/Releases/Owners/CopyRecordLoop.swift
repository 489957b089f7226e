import ControlAPI
import Model
import Planning
import Platform
import Store

/// The leader's loop that removes the settings of a restored stack whose restore has failed, or whose copy was removed.
struct CopyRecordLoop: Sendable {
    let api: ClusterAPI

    /// Runs until the term ends.
    func run() async {
        await ControlLoop(to: "remove the settings of restored stacks", on: api.clock).run(
            watching: [Drill.self], in: api.store
        ) {
            try await round()
            return nil
        }
    }

    private func round() async throws {
        let snapshot = api.snapshot
        let stacks = Set(snapshot.all(Service.self) { $0.spec.drillID == nil }.compactMap(\.spec.stack))
        for record in snapshot.all(StackSettings.self, where: { $0.owner?.original != nil && !stacks.contains($0.id) })
        {
            try await api.update { transaction in
                let isUsed =
                    transaction.snapshot.contains(Drill.self) { $0.keptName == record.id && !$0.hasEnded }
                    || !transaction.snapshot.services(of: record.id).isEmpty
                if !isUsed { try transaction.retire(stack: record.id) }
            }
        }
    }
}
