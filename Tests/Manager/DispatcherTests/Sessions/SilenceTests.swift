import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// When the silence of a node counts as its loss.
@Suite struct SilenceTests {
    private static let seeds: [UInt64] = [1, 2, 3, 4]
    /// Three heartbeats, and one step of the simulation.
    private static let detection: Duration = .milliseconds(6_250)

    @Test(arguments: [2, 3, 5], seeds) func lostHostIsDownAfterThreeHeartbeats(nodes: Int, seed: UInt64) async throws {
        var simulation = try await SilenceSimulation(nodes: nodes, seed: seed)
        simulation.lostHosts = ["n2"]
        try await simulation.run(for: Self.detection)
        #expect(Array(simulation.downAt.keys) == ["n2"])
        #expect(simulation.status("n2")?.message == "heartbeat failure")
    }

    @Test(arguments: [2, 3], seeds) func silentDaemonOnALiveHostIsAwaitedForAMinute(nodes: Int, seed: UInt64)
        async throws
    {
        var simulation = try await SilenceSimulation(nodes: nodes, seed: seed)
        try await simulation.cluster.addTask("db", node: "n2")
        simulation.deadDaemons = ["n2"]
        try await simulation.run(for: Self.detection)
        #expect(simulation.status("n2")?.awaitsDaemon == true)
        try await simulation.run(for: .seconds(51))
        #expect(simulation.downAt.isEmpty)
        try await simulation.run(for: .seconds(4))
        #expect(simulation.status("n2")?.isDownWithLiveHost == true)
        simulation.deadDaemons = []
        try await simulation.run(for: .seconds(1))
        #expect(simulation.status("n2")?.state == .ready && simulation.status("n2")?.message == nil)
    }

    @Test(arguments: [1, 4, 20], seeds) func hostLostAfterItsDaemonIsDownAsQuickly(delay: Int, seed: UInt64)
        async throws
    {
        var simulation = try await SilenceSimulation(nodes: 3, seed: seed)
        simulation.deadDaemons = ["n2"]
        try await simulation.run(for: .seconds(delay))
        simulation.lostHosts = ["n2"]
        try await simulation.run(for: Self.detection)
        #expect(simulation.status("n2")?.state == .down && simulation.status("n2")?.isDownWithLiveHost == false)
    }

    @Test(arguments: seeds) func silentDaemonDoesNotDelayTheLossOfAnotherHost(seed: UInt64) async throws {
        var simulation = try await SilenceSimulation(nodes: 3, seed: seed)
        simulation.deadDaemons = ["n2"]
        simulation.lostHosts = ["n3"]
        try await simulation.run(for: Self.detection)
        #expect(Array(simulation.downAt.keys) == ["n3"])
    }

    @Test func hostOfADownNodeIsProbedWhileItHasTasksAlsoByTheNextLeader() async throws {
        var simulation = try await SilenceSimulation(nodes: 3)
        try await simulation.cluster.addTask("db", node: "n2")
        simulation.deadDaemons = ["n2"]
        try await simulation.run(for: .seconds(70))
        let version = simulation.cluster.snapshot.get(Node.self, "n2")?.version
        simulation.replaceLeader()
        try await simulation.run(for: .seconds(30))
        #expect(simulation.cluster.snapshot.get(Node.self, "n2")?.version == version)
        #expect(simulation.status("n2")?.isDownWithLiveHost == true)
        simulation.lostHosts = ["n2"]
        try await simulation.run(for: .seconds(8))
        #expect(simulation.status("n2")?.isDownWithLiveHost == false)
        simulation.lostHosts = []
        try await simulation.run(for: .seconds(3))
        #expect(simulation.status("n2")?.isDownWithLiveHost == true)
        try await simulation.cluster.write { $0.delete(ClusterTask.self, "db") }
        let requests = simulation.probeRequests
        try await simulation.run(for: .seconds(10))
        #expect(simulation.probeRequests == requests)
    }

    @Test func hostWhoseTaskCannotBeStoppedIsProbedForAsLongAsItAnswers() async throws {
        var simulation = try await SilenceSimulation(nodes: 3)
        try await simulation.cluster.addTask("web", node: "n2", desired: .shutdown)
        simulation.deadDaemons = ["n2"]
        try await simulation.run(for: .seconds(100))
        #expect(simulation.status("n2")?.isDownWithLiveHost == true)
        simulation.lostHosts = ["n2"]
        try await simulation.run(for: .seconds(10))
        let requests = simulation.probeRequests
        try await simulation.run(for: .seconds(10))
        #expect(simulation.probeRequests == requests && simulation.status("n2")?.isDownWithLiveHost == false)
    }

    @Test func healthyNodesAreNotProbed() async throws {
        var simulation = try await SilenceSimulation(nodes: 5)
        try await simulation.run(for: .seconds(60))
        #expect(simulation.probeRequests == 0)
    }

    @Test func hostThatHasJoinedAgainDoesNotAnswerForItsPreviousNode() async throws {
        var simulation = try await SilenceSimulation(nodes: 3)
        try await simulation.cluster.change(Node.self, "n3") { $0.dataPathAddress = "192.0.2.2" }
        simulation.deadDaemons = ["n2"]
        try await simulation.run(for: Self.detection)
        #expect(simulation.status("n2")?.message == "heartbeat failure")
    }

    @Test func witnessesThatShareANetworkWithTheSilentNodeComeFirst() async throws {
        let cluster = try await SilenceSimulation(nodes: 6).cluster
        try await cluster.addTask("t1", node: "n2", addresses: ["app": "10.1.0.2/24"])
        try await cluster.addTask("t2", node: "n6", addresses: ["app": "10.1.0.3/24"])
        let requests = ProbePlan.requests(for: ["n2"], witnesses: ["n1", "n3", "n4", "n5", "n6"], in: cluster.snapshot)
        #expect(requests.keys.sorted() == ["n1", "n3", "n6"])
    }

    @Test func nodeWithALeaseIsDownWhenThatHasExpired() async throws {
        var simulation = try await SilenceSimulation(nodes: 3)
        var volume = NodeVolume(name: "data")
        volume.options = ["copies": "2", "failover": "auto"]
        var copies = VolumeCopies(id: "01", volume, at: .zero)
        copies.primaryID = "n2"
        try await simulation.cluster.write { try $0.put(copies) }
        simulation.deadDaemons = ["n2"]
        try await simulation.run(for: VolumeSettings.lease - .seconds(3))
        #expect(simulation.downAt.isEmpty)
        try await simulation.run(for: .seconds(4))
        #expect(simulation.status("n2")?.state == .down)
    }

    @Test(arguments: [1, 2, 3], [5, 7, 12, 300]) func pauseOfTheLeaderIsNoSilence(nodes: Int, seconds: Int) async throws
    {
        for seed in Self.seeds {
            var simulation = try await SilenceSimulation(nodes: nodes, seed: seed)
            simulation.pauseLeader(for: .seconds(seconds))
            try await simulation.run(for: .milliseconds(500))
            #expect(simulation.cluster.snapshot.all(Node.self).allSatisfy { $0.status.state == .ready })
            try await simulation.run(for: .seconds(10))
            #expect(simulation.downAt.isEmpty)
        }
    }

    @Test func leaderThatIsLateAgainAndAgainStillFindsALostHost() async throws {
        var simulation = try await SilenceSimulation(nodes: 3)
        simulation.lostHosts = ["n2"]
        for _ in 1...5 {
            simulation.pauseLeader(for: .seconds(5))
            try await simulation.run(for: .milliseconds(1_500))
        }
        #expect(Array(simulation.downAt.keys) == ["n2"])
    }

    @Test(arguments: [3, 5], seeds) func leaderWithoutALinkWaitsAlsoForTheLastNodeToReturn(nodes: Int, seed: UInt64)
        async throws
    {
        var simulation = try await SilenceSimulation(nodes: nodes, seed: seed)
        simulation.isLeaderCutOff = true
        try await simulation.run(for: .seconds(30))
        #expect(simulation.status("n2")?.state == .unknown)
        simulation.isLeaderCutOff = false
        simulation.lostHosts = ["n2"]
        try await simulation.run(for: .seconds(15))
        #expect(simulation.downAt.isEmpty)
        try await simulation.run(for: .seconds(3))
        #expect(Array(simulation.downAt.keys) == ["n2"])
    }

    @Test(arguments: [(3, 2, true), (4, 2, false), (5, 2, false), (5, 3, true)])
    func onlyAMajorityOfLostHostsIsAwaitedForAMinute(nodes: Int, lost: Int, isAwaited: Bool) async throws {
        var simulation = try await SilenceSimulation(nodes: nodes)
        simulation.lostHosts = Set((2...lost + 1).map { "n\($0)" })
        try await simulation.run(for: Self.detection)
        #expect(simulation.downAt.count == (isAwaited ? 0 : lost))
        try await simulation.run(for: .seconds(51))
        #expect(simulation.downAt.count == (isAwaited ? 0 : lost))
        try await simulation.run(for: .seconds(4))
        #expect(simulation.downAt.count == lost)
    }

    @Test func answerCountsFromItsRequestAndOnlyForAProbedNode() async throws {
        let cluster = try await SilenceSimulation(nodes: 2).cluster
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        func marks(at seconds: Int) -> [NodeMark] {
            liveness.heard("n1", at: .seconds(seconds))
            return liveness.look(cluster.snapshot, at: .seconds(seconds)) { $0 == "n1" }.marks.map(\.mark)
        }
        liveness.heard("n2", at: .zero)
        liveness.hostsAnswered(["n2"], requestedAt: .seconds(2), at: .seconds(2))
        #expect(marks(at: 7) == [.down(hostAnswers: false)])
        liveness.hostsAnswered(["n2"], requestedAt: .seconds(7), at: .seconds(12))
        #expect(marks(at: 13) == [.daemonSilent])
        #expect(marks(at: 14) == [.down(hostAnswers: false)])
        liveness.hostsAnswered(["n2"], requestedAt: .nanoseconds(Int64.max), at: .seconds(14))
        #expect(marks(at: 21) == [.down(hostAnswers: false)])
    }
}
