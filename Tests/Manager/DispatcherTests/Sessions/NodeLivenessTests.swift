import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// Which nodes the leader takes for lost.
@Suite(.timeLimit(.minutes(15))) struct NodeLivenessTests: RunningDispatcherTests {
    @Test func aNodeIsDownAfterAWholeGraceOfSilence() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.assignments())
            cluster.time.advance(by: .milliseconds(1_400))
            try await Task.sleep(for: Dispatcher.Limits.sweepInterval * 3)
            #expect(cluster.snapshot.get(Node.self, "n1")?.status.state == .ready)
            cluster.time.advance(by: .milliseconds(200))
            await link.untilClosed()
            try await eventually { cluster.snapshot.get(Node.self, "n1")?.status.state == .down }
            #expect(cluster.snapshot.get(Node.self, "n2")?.status.state != .down)
            // One that this leader never heard of is down as well, after a longer grace from the beginning of its term.
            cluster.time.advance(by: DispatchLimits.newLeaderGrace(heartbeat: .milliseconds(500)))
            try await eventually { cluster.snapshot.get(Node.self, "n2")?.status.state == .down }
            #expect(cluster.state(of: "t2") == .running)
            let again = connect(dispatcher, "n1")
            again.register("n1")
            _ = try #require(await again.assignments())
            #expect(cluster.snapshot.get(Node.self, "n1")?.status.state == .ready)
        }
    }

    @Test func anAnnouncedStopIsStoredBeforeItIsConfirmedAndEndsWithTheNextRegistration() async throws {
        try await withDispatcher { cluster, dispatcher in
            let status = { (id: String) in cluster.snapshot.get(Node.self, id)?.status }
            let link = connect(dispatcher, "n1")
            link.register("n1")
            #expect(await link.session()?.features?.contains(.plannedStop) == true)
            var last = Registration(
                description: TestCluster.description("n1"), dataPathAddress: "192.0.2.1", statuses: [])
            last.isStopping = true
            link.say(.register(last))
            _ = try #require(await link.session())
            #expect(status("n1")?.isStopped == true)
            link.close()
            await dispatcher.markUnheardNodesUnknown()
            cluster.time.advance(by: .seconds(59))
            try await eventually { status("n2")?.state == .down }
            #expect(status("n1")?.isStopped == true)

            let next = connect(dispatcher, "n1")
            next.register("n1")
            _ = try #require(await next.session())
            #expect(status("n1")?.state == .ready && status("n1")?.message == nil)
            cluster.time.advance(by: .seconds(2))
            try await eventually { status("n1")?.state == .down }
        }
    }

    @Test func aNewLeaderKnowsNothingOfThoseItHasNotHeard() async throws {
        try await withDispatcher { cluster, dispatcher in
            try await cluster.addNode("n3", state: .down)
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.assignments())
            await cluster.proposer.fail(times: 1)
            await dispatcher.markUnheardNodesUnknown()
            let status = { (id: String) in cluster.snapshot.get(Node.self, id)?.status }
            #expect(status("n1")?.state == .ready)
            #expect(status("n2")?.state == .unknown)
            #expect(status("n2")?.message == NodeStatus.leaderChanged)
            #expect(status("n3")?.state == .down)
            #expect(cluster.state(of: "t2") == .running)
            // As it is where a node registers while it is being said.
            try await cluster.change(Node.self, "n1") { $0.status.state = .unknown }
            try await eventually { status("n1")?.state == .ready }
            let other = connect(dispatcher, "n2")
            other.register("n2")
            _ = try #require(await other.session())
            #expect(status("n2") == NodeStatus(state: .ready, address: "192.0.2.2"))
        }
    }

    /// Found by review: a transaction takes no more than 200 writes.
    @Test func aNewLeaderDoubtsHundreds() async throws {
        try await withDispatcher { cluster, dispatcher in
            for number in 0..<(Command.writesLimit + 50) { try await cluster.addNode("more\(number)") }
            await dispatcher.markUnheardNodesUnknown()
            #expect(cluster.snapshot.all(Node.self).allSatisfy { $0.status.state == .unknown })
        }
    }

    @Test func heardNodeIsNotDown() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.assignments())
            // As a leader writes it that looked just before the node registered.
            try await cluster.change(Node.self, "n1") { $0.status.state = .down }
            try await eventually { cluster.snapshot.get(Node.self, "n1")?.status.state == .ready }
        }
    }
}
