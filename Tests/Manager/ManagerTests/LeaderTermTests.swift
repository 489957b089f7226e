import Model
import Store
import Synchronization
import TestSupport
import Testing

@testable import Dispatcher
@testable import Manager
@testable import ManagerTestSupport

/// Agents of a manager that begins to lead, or ceases to.
@Suite(.timeLimit(.minutes(15))) struct LeaderTermTests {
    @Test func aManagerThatDoesNotLeadSaysWhoDoes() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        let link = TestLink()
        link.register("n1")
        await manager.serve(link, nodeID: "n1")
        #expect(await link.hear() == .redirect([ManagerEndpoint(nodeID: "m1", address: "192.0.2.9:2377")]))
        #expect(await link.hear() == nil)
    }

    @Test func aFollowerThatManyAskTurnsAgentsAwayForASecond() async throws {
        let cluster = try await TestCluster()
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        for _ in 1...RedirectRate.limit {
            #expect(!manager.turnsAgentsAway)
            let link = TestLink()
            link.register("n1")
            await manager.serve(link, nodeID: "n1")
        }
        #expect(manager.turnsAgentsAway)
        // It may be the next leader.
        cluster.members.set(knowsLeader: false)
        #expect(!manager.turnsAgentsAway)
        cluster.members.set(knowsLeader: true)
        cluster.members.set(isLeading: true)
        #expect(!manager.turnsAgentsAway)
        cluster.members.set(isLeading: false)
        #expect(manager.turnsAgentsAway)
        cluster.time.advance(by: .seconds(1))
        #expect(!manager.turnsAgentsAway)
    }

    /// Sent away at once, agents came back when the new leader had placed what waited.
    @Test func aManagerThatKnowsNoLeaderKeepsTheAgentUntilItDoes() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        cluster.members.set(knowsLeader: false)
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        let link = TestLink()
        link.register("n1")
        let wasKnown = Mutex(false)
        let asked = ContinuousClock.now
        async let served: Void = manager.serve(link, nodeID: "n1")
        async let answer = (message: link.hear(), came: ContinuousClock.now, wasKnown: wasKnown.withLock { $0 })
        try await Task.sleep(for: .milliseconds(200))
        wasKnown.withLock { $0 = true }
        cluster.members.set(knowsLeader: true)
        let (message, came, afterwards) = await answer
        #expect(message == .redirect([ManagerEndpoint(nodeID: "m1", address: "192.0.2.9:2377")]))
        // It is not kept for longer than a second, whatever this machine does meanwhile.
        #expect(afterwards || came - asked > .milliseconds(900))
        await served
    }

    /// Sent away, thousands of agents came back again and again, with a handshake each, while the new leader prepared itself.
    @Test func aManagerThatIsAboutToDispatchServesTheAgentThatWaits() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        cluster.members.set(isLeading: true)
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        let link = TestLink()
        link.register("n1")
        async let served: Void = manager.serve(link, nodeID: "n1")
        // Whether the agent waits by now or comes later makes no difference.
        try await Task.sleep(for: .milliseconds(100))
        manager.startLeading()
        #expect(await link.session() != nil)
        manager.stopLeading()
        await link.untilClosed()
        await served
    }

    @Test(arguments: [false, true])
    func aNewLeaderInvitesAnAgentThatStandsByAndRefusesARemovedOne(isRemoved: Bool) async throws {
        let cluster = try await TestCluster()
        if !isRemoved { try await cluster.addNode("n1") }
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        let link = TestLink()
        async let served: Void = manager.serve(link, nodeID: "n1")
        try await eventually { manager.standbys.count == 1 }
        manager.startLeading()
        #expect(await link.hear() == .managers([ManagerEndpoint(nodeID: "m1", address: "192.0.2.9:2377")]))
        link.register("n1")
        if isRemoved { #expect(await link.refusal() != nil) } else { #expect(await link.session() != nil) }
        #expect(manager.standbys.count == 0)
        manager.stopLeading()
        link.close()
        await served
    }

    /// What was placed on a node that died together with the former leader was started elsewhere 16 s later.
    @Test func aNewLeaderPlacesNothingOnANodeThatItHasNotHeard() async throws {
        let cluster = try await TestCluster()
        for id in ["n1", "n2", "n3"] { try await cluster.addNode(id) }
        // An hour, so that n3 does not count as lost however far the clock is put forward until the manager comes to its work.
        try await cluster.change(Cluster.self, "cluster") {
            $0.spec.dispatcher = .init(heartbeatPeriod: 3_600_000_000_000)
        }
        try await cluster.addTask("t3", node: "n3")
        try await cluster.addService("web", replicas: 7)
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        manager.startLeading()
        defer { manager.stopLeading() }
        let links = ["n1", "n2"].map { id in
            let link = TestLink()
            link.register(id)
            // Ends with the term, which closes the link.
            Task { await manager.serve(link, nodeID: id) }
            return link
        }
        for link in links {
            _ = try #require(await link.session())
            _ = try #require(await link.assignments())
        }
        // A node that registers while the leader marks it unknown is ready again after the next sweep. The clock must not pass that.
        try await eventually {
            ["n1", "n2", "n3"].map { cluster.snapshot.get(Node.self, $0)?.status.state } == [.ready, .ready, .unknown]
        }
        try await eventually {
            cluster.time.advance(by: .milliseconds(100))
            return cluster.snapshot.tasks(ofService: "web").filter { $0.nodeID != nil }.count == 7
        }
        let placed = Dictionary(grouping: cluster.snapshot.tasks(ofService: "web")) { $0.nodeID ?? "" }
        #expect(placed.mapValues(\.count) == ["n1": 3, "n2": 3, "n3": 1])
        #expect(cluster.state(of: "t3") == .running)
    }

    @Test func theEndOfATermSendsAgentsAway() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        manager.startLeading()
        let link = TestLink()
        link.register("n1")
        async let served: Void = manager.serve(link, nodeID: "n1")
        #expect(await link.assignments() != nil)
        manager.stopLeading()
        await link.untilClosed()
        await served
    }
}
