import Platform
import Synchronization
import TestSupport
import Testing

@testable import Agent
@testable import DNS

@Suite(.timeLimit(.minutes(15))) struct ToldNamesTests {
    private func state(_ revision: UInt64, _ name: String) -> NameState {
        NameState(revision: revision, networks: [NetworkNames(id: "n", name: name)])
    }

    @Test func aRepeatedOlderStateLeavesTheNewestNames() async throws {
        let names = ToldNames()
        let told = Mutex<[UInt64]>([])
        let mayEnd = Atomic(false)
        let send = { @Sendable (names: NameState) async throws in told.withLock { $0.append(names.revision) } }
        // The older one is under way as the newer one comes.
        async let older: Void = names.tell(state(1, "old")) { names in
            try await send(names)
            try await eventually { mayEnd.load(ordering: .acquiring) }
        }
        try await eventually { told.withLock { $0 } == [1] }
        async let newer: Void = names.tell(state(2, "new"), by: send)
        mayEnd.store(true, ordering: .releasing)
        _ = try await (older, newer)
        #expect(told.withLock { $0 } == [1, 2])

        try await names.tell(state(1, "old"), by: send)
        try await names.tell(state(3, "new"), by: send)
        #expect(told.withLock { $0 } == [1, 2], "nothing of that is news")
        try await names.tell(state(4, "old"), by: send)
        await names.beginAnew()
        try await names.tell(state(1, "old"), by: send)
        #expect(told.withLock { $0 } == [1, 2, 4, 1])
    }
}
