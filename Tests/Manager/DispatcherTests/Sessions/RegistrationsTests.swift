import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

/// Nodes that come to a leader at the same time.
@Suite(.timeLimit(.minutes(15))) struct RegistrationsTests {
    /// Takes nothing before it is opened, and no large commands, as Raft.
    private final class Narrow: Proposer {
        struct TooLarge: Error {}

        let proposer: LocalProposer
        let gate = Gate(width: 1)
        let isAsked = Atomic(false)

        init(_ proposer: LocalProposer) { self.proposer = proposer }

        func propose(_ command: [UInt8]) async throws -> [UInt8] {
            isAsked.store(true, ordering: .relaxed)
            await gate.enter()
            defer { gate.leave() }
            guard command.count < 50_000 else { throw TooLarge() }
            return try await proposer.propose(command)
        }
    }

    @Test func aNodeThatBecomesSmallerKeepsItsPreviousSizeAsFarAsItsHostHasIt() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        let registrations = Registrations(store: cluster.store, proposer: cluster.proposer, clock: cluster.time)
        var previous: [Int64?] = []
        for (host, containers) in [(8, 7), (8, 7), (4, 3), (16, 15)] as [(Int64, Int64)] {
            var description = TestCluster.description("n1")
            description.resources.memoryBytes = host << 30
            description.containerMemory = containers << 30
            try await registrations.write(
                Registration(description: description, dataPathAddress: "192.0.2.1", statuses: []), of: "n1")
            previous.append(cluster.snapshot.get(Node.self, "n1")?.previousMemory.map { $0 >> 30 })
        }
        #expect(previous == [8, 8, 4, nil])
    }

    /// Otherwise one node could keep all others away.
    @Test func nodeThatSaysTooMuchFailsAlone() async throws {
        let cluster = try await TestCluster()
        for id in ["n1", "n2", "n3"] { try await cluster.addNode(id, state: .unknown) }
        let proposer = Narrow(cluster.proposer)
        let registrations = Registrations(store: cluster.store, proposer: proposer, clock: cluster.time)
        func register(_ id: String, _ hostname: String) -> Task<Void, any Error> {
            let registration = Registration(
                description: TestCluster.description(hostname), dataPathAddress: "192.0.2.1", statuses: [])
            return Task { try await registrations.write(registration, of: id) }
        }
        await proposer.gate.enter()
        let first = register("n1", "n1")
        try await eventually { proposer.isAsked.load(ordering: .relaxed) }
        let others = [register("n2", String(repeating: "x", count: 100_000)), register("n3", "n3")]
        try await eventually { await registrations.waitingCount == 2 }
        proposer.gate.leave()
        try await first.value
        await #expect(throws: Narrow.TooLarge.self) { try await others[0].value }
        try await others[1].value
        let states = cluster.snapshot.all(Node.self).map(\.status.state)
        #expect(states == [.ready, .unknown, .ready])
    }
}
