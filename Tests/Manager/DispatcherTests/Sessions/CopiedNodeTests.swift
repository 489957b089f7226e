import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

/// A second registration of a node that has a session.
@Suite(.timeLimit(.minutes(15))) struct CopiedNodeTests: RunningDispatcherTests {
    private func register(_ dispatcher: Dispatcher, at address: String, after session: Session? = nil) -> TestLink {
        var registration = Registration(
            description: TestCluster.description("n1"), dataPathAddress: address, statuses: [])
        registration.formerSession = session?.id
        let link = connect(dispatcher, "n1")
        link.say(.register(registration))
        return link
    }

    private func challenge(on link: TestLink) async throws -> UInt64 {
        try #require(await link.hear { if case .challenge(let number) = $0 { number } else { nil } })
    }

    @Test func machineThatAnswersKeepsItsSession() async throws {
        try await withDispatcher { cluster, dispatcher in
            let original = register(dispatcher, at: "192.0.2.1")
            let session = try #require(await original.session())
            _ = try #require(await original.assignments())
            let copy = register(dispatcher, at: "192.0.2.77")
            original.say(.present(try await challenge(on: original)))
            #expect(await copy.hear { if case .copy(let address) = $0 { address } else { nil } } == "192.0.2.1")
            #expect(await original.beat(session) != nil)
            #expect(cluster.snapshot.get(Node.self, "n1")?.status.address == "192.0.2.1")
        }
    }

    @Test func rebootedMachineGetsTheSession() async throws {
        try await withDispatcher { _, dispatcher in
            let former = register(dispatcher, at: "192.0.2.1")
            _ = try #require(await former.assignments())
            let rebooted = register(dispatcher, at: "192.0.2.1")
            _ = try await challenge(on: former)
            former.close()
            #expect(await rebooted.session() != nil)
        }
    }

    @Test func processWithANewAddressIsNotChallenged() async throws {
        try await withDispatcher { _, dispatcher in
            let former = register(dispatcher, at: "192.0.2.1")
            let session = try #require(await former.session())
            _ = try #require(await former.assignments())
            #expect(await register(dispatcher, at: "192.0.2.77", after: session).session() != nil)
            #expect(await former.hear { if case .challenge = $0 { true } else { nil } } == nil)
        }
    }
}
