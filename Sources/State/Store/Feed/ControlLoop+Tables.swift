public import Model
public import Platform
internal import Synchronization

extension ControlLoop {
    /// Runs the loop, and also starts a round after each change to one of these tables or parts of the state.
    public nonisolated(nonsending) func run(
        watching tables: [any ClusterObject.Type], parts: [any StatePart.Type] = [], in store: Store,
        _ round: () async throws -> Duration?
    ) async {
        let names = Set(tables.map { $0.table } + parts.map { $0.name })
        let number = store.guarded.withLock { $0.loops.add(signal, for: names) }
        defer { store.guarded.withLock { $0.loops.remove(number) } }
        await run(round)
    }
}
