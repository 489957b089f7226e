import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(10))) struct TableWatchersTests {
    private func isWoken(by changed: [String]?) async -> Bool {
        var watchers = TableWatchers()
        let signal = Signal()
        _ = watchers.add(signal, for: [Node.table, "session"])
        watchers.wake(for: changed)
        // A cancelled reader still gets the wake that is waiting.
        return await Task {
            withUnsafeCurrentTask { $0?.cancel() }
            return await signal.wakes.contains { _ in true }
        }.value
    }

    @Test func onlyTheNamedTablesAndANewStateWakeALoop() async {
        #expect(await isWoken(by: [Service.table, Node.table]))
        #expect(await isWoken(by: ["session"]))
        #expect(await isWoken(by: nil))
        #expect(await !isWoken(by: [Service.table, "key"]))
    }

    @Test func loopSeesAWriteToItsTable() async throws {
        let store = Store()
        let seen = Atomic(-1)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { @Sendable in
                await ControlLoop(to: "test", on: HandClock()).run(watching: [GitSettings.self], in: store) {
                    seen.store(store.snapshot.count(GitSettings.self), ordering: .relaxed)
                    return nil
                }
            }
            try await eventually { seen.load(ordering: .relaxed) == 0 }
            try await store.update(through: LocalProposer(store), at: .zero) { try $0.put(GitSettings(at: .zero)) }
            try await eventually { seen.load(ordering: .relaxed) == 1 }
            group.cancelAll()
        }
    }
}
