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
    /// Moves the clock in steps, with a check after each. One leap would be a pause of the leader.
    private func pass(_ duration: Duration, _ cluster: TestCluster, _ dispatcher: Dispatcher) async throws {
        let step = Duration.milliseconds(200)
        for _ in 0..<Int((duration / step).rounded(.up)) {
            cluster.time.advance(by: step)
            _ = try await dispatcher.checkNodes()
        }
    }

    @Test func aNodeIsDownAfterAWholeGraceOfSilence() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.assignments())
            try await pass(.milliseconds(1_400), cluster, dispatcher)
            #expect(cluster.snapshot.get(Node.self, "n1")?.status.state == .ready)
            try await pass(.milliseconds(200), cluster, dispatcher)
            await link.untilClosed()
            try await eventually { cluster.snapshot.get(Node.self, "n1")?.status.state == .down }
            #expect(cluster.snapshot.get(Node.self, "n2")?.status.state != .down)
            // One that this leader never heard of is down as well, after a longer grace from the beginning of its term.
            try await pass(DispatchLimits.newLeaderGrace(heartbeat: .milliseconds(500)), cluster, dispatcher)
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
            _ = try #require(await link.session())
            var last = Registration(
                description: TestCluster.description("n1"), dataPathAddress: "192.0.2.1", statuses: [])
            last.isStopping = true
            link.say(.register(last))
            _ = try #require(await link.session())
            #expect(status("n1")?.isStopped == true)
            link.close()
            await dispatcher.markUnheardNodesUnknown()
            try await pass(.seconds(59), cluster, dispatcher)
            try await eventually { status("n2")?.state == .down }
            #expect(status("n1")?.isStopped == true)

            let next = connect(dispatcher, "n1")
            next.register("n1")
            _ = try #require(await next.session())
            #expect(status("n1")?.state == .ready && status("n1")?.message == nil)
            try await pass(.seconds(2), cluster, dispatcher)
            try await eventually { status("n1")?.state == .down }
        }
    }

    @Test func silentNodeIsUnknownIfAWitnessReportsThatItsHostAnswers() async throws {
        try await withDispatcher { cluster, dispatcher in
            let (witness, silent) = (connect(dispatcher, "n1"), connect(dispatcher, "n2"))
            witness.register("n1")
            silent.register("n2", address: "192.0.2.2")
            let session = try #require(await witness.session())
            _ = try #require(await witness.assignments())
            _ = try #require(await silent.assignments())
            try await pass(.milliseconds(600), cluster, dispatcher)
            await witness.beat(session)
            try await pass(.milliseconds(600), cluster, dispatcher)
            let request = await witness.hear { if case .probe(let nodes, let time) = $0 { (nodes, time) } else { nil } }
            let (nodes, time) = try #require(request)
            #expect(nodes == ["n2": IPv4Address(192, 0, 2, 2)])
            witness.say(.probed(answering: ["n2"], nanoseconds: time))
            await witness.beat(session)
            try await pass(.milliseconds(400), cluster, dispatcher)
            try await eventually { cluster.snapshot.get(Node.self, "n2")?.status.awaitsDaemon == true }
        }
    }

    @Test func leaderWhoseDiskHangsRedirectsItsAgents() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            let session = try #require(await link.session())
            cluster.members.set(isStalled: true)
            link.say(.heartbeat(sessionID: session.id))
            let newcomer = connect(dispatcher, "n2")
            newcomer.register("n2")
            for agent in [link, newcomer] {
                let isRedirect = await agent.hear { message -> Bool? in
                    switch message {
                    case .redirect: true
                    case .heartbeat, .registered: false
                    default: nil
                    }
                }
                #expect(isRedirect == true)
            }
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
