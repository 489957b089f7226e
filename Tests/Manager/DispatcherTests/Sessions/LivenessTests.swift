import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

extension Liveness.Findings {
    private func nodes(_ wanted: NodeMark) -> [Node] { marks.filter { $0.mark == wanted }.map(\.node) }

    fileprivate var silent: [Node] { nodes(.down(hostAnswers: false)) }
    fileprivate var cutOff: [Node] { nodes(.siteSilent) }
    fileprivate var back: [Node] { nodes(.ready) }
}

@Suite struct LivenessTests {
    /// With nodes that are to speak every millisecond.
    private func cluster(nodes: Int) async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.change(Cluster.self, "cluster") { $0.spec.dispatcher = .init(heartbeatPeriod: 1_000_000) }
        for number in 1...nodes { try await cluster.addNode("n\(number)") }
        return cluster
    }

    @Test func aSilentNodeIsFoundAfterTheGraceAndSoIsOneThatReturns() async throws {
        let cluster = try await cluster(nodes: 2)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        let grace: Duration = .milliseconds(6)
        for id in ["n1", "n2"] { liveness.heard(id, at: .seconds(1)) }
        #expect(liveness.look(cluster.snapshot, at: .seconds(1) + grace) { _ in true }.silent.isEmpty)
        liveness.heard("n1", at: .seconds(1) + grace)
        let later: Duration = .seconds(1) + grace + .microseconds(1)
        #expect(liveness.look(cluster.snapshot, at: later) { _ in true }.silent.map(\.id) == ["n2"])
        try await cluster.change(Node.self, "n2") { $0.status.state = .down }
        #expect(liveness.look(cluster.snapshot, at: later) { _ in true }.silent.isEmpty)
        liveness.heard("n2", at: later)
        #expect(liveness.look(cluster.snapshot, at: later) { _ in true }.back.map(\.id) == ["n2"])
        #expect(liveness.look(cluster.snapshot, at: later) { _ in false }.back.isEmpty)
    }

    @Test func nodeThatWasToldALongerPeriodKeepsItsGraceWhenThePeriodIsShortened() async throws {
        let cluster = try await cluster(nodes: 1)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        func setPeriod(seconds: Int64) async throws {
            try await cluster.change(Cluster.self, "cluster") {
                $0.spec.dispatcher = .init(heartbeatPeriod: seconds * 1_000_000_000)
            }
            _ = liveness.look(cluster.snapshot, at: .zero) { _ in true }
        }
        liveness.heard("n1", at: .zero)
        try await setPeriod(seconds: 10)
        liveness.told("n1")
        try await setPeriod(seconds: 1)
        #expect(liveness.look(cluster.snapshot, at: .seconds(30)) { _ in true }.silent.isEmpty)
        #expect(liveness.look(cluster.snapshot, at: .seconds(31)) { _ in true }.silent.map(\.id) == ["n1"])
        // A new session has the new period at once.
        liveness.heard("n1", at: .seconds(40))
        liveness.beginSession(of: "n1")
        #expect(liveness.look(cluster.snapshot, at: .seconds(44)) { _ in true }.silent.map(\.id) == ["n1"])
    }

    @Test func newLeaderAwaitsTheNodesThatWereUpUntilItHearsThemOrItsGraceEnds() async throws {
        let cluster = try await cluster(nodes: 2)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        let grace = DispatchLimits.newLeaderGrace(heartbeat: liveness.period)
        liveness.heard("n1", at: .zero)
        #expect(liveness.isAwaitingNodes(at: grace) == true)
        #expect(liveness.isAwaitingNodes(at: grace + .microseconds(1)) == false)
        liveness.heard("n2", at: .zero)
        #expect(liveness.isAwaitingNodes(at: .zero) == false)
    }

    @Test(arguments: [false, true])
    func aNodeThatAnnouncedItsStopIsAwaitedForAMinute(isNewLeader: Bool) async throws {
        let cluster = try await cluster(nodes: 1)
        try await cluster.change(Node.self, "n1") {
            $0.status.state = .unknown
            $0.status.note(.daemonStopped)
        }
        var liveness = Liveness(cluster.snapshot, begin: isNewLeader ? .seconds(100) : .zero)
        if !isNewLeader { liveness.heard("n1", at: .seconds(100)) }
        #expect(liveness.look(cluster.snapshot, at: .seconds(100)) { _ in !isNewLeader }.back.isEmpty)
        #expect(liveness.look(cluster.snapshot, at: .seconds(160)) { _ in false }.silent.isEmpty)
        #expect(liveness.look(cluster.snapshot, at: .seconds(161)) { _ in false }.silent.map(\.id) == ["n1"])
    }

    /// The nodes 3 and 4 are one site, and 5 is one of its own.
    @Test(arguments: [(["n3", "n4"], true), (["n3"], false), (["n5"], false)])
    func aSiteThatFallsSilentAsAWholeIsAwaitedForAMinute(lost: [String], isAwaited: Bool) async throws {
        let cluster = try await cluster(nodes: 5)
        for (id, network) in [("n3", "n3"), ("n4", "n3"), ("n5", "n5")] {
            try await cluster.change(Node.self, id) {
                $0.description.siteEnd = SiteEnd(tunnel: TunnelEnd(publicKey: "", port: 1), network: network)
            }
        }
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        let all = (1...5).map { "n\($0)" }
        for id in all { liveness.heard(id, at: .zero) }
        func look(at now: Duration) -> [[String]] {
            for id in all where !lost.contains(id) { liveness.heard(id, at: now) }
            let found = liveness.look(cluster.snapshot, at: now) { _ in false }
            return [found.silent.map(\.id), found.cutOff.map(\.id)]
        }
        #expect(look(at: .seconds(59)) == (isAwaited ? [[], lost] : [lost, []]))
        #expect(look(at: .seconds(61)) == [lost, []])
    }

    /// Ten thousand nodes would take all of a processor by that.
    @Test func manyNodesSpeakLessOftenAndAreWaitedForLonger() async throws {
        let cluster = try await cluster(nodes: 10)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        #expect(liveness.period == .milliseconds(10))
        liveness.heard("n1", at: .seconds(1))
        liveness.told("n1")
        try await cluster.write { for number in 2...10 { $0.delete(Node.self, "n\(number)") } }
        let soon = liveness.look(cluster.snapshot, at: .seconds(1) + .milliseconds(30)) { _ in true }
        #expect(soon.silent.isEmpty, "it was told of the longer period")
        #expect(liveness.period == .milliseconds(1))
        liveness.heard("n1", at: .seconds(2))
        liveness.told("n1")
        // It hears of the shorter period when it waits already, for as long as it was told before.
        let next = liveness.look(cluster.snapshot, at: .seconds(2) + .milliseconds(30)) { _ in true }
        #expect(next.silent.isEmpty)
        liveness.heard("n1", at: .seconds(3))
        liveness.told("n1")
        #expect(
            liveness.look(cluster.snapshot, at: .seconds(3) + .milliseconds(4)) { _ in true }.silent.map(\.id) == ["n1"]
        )
    }

    /// Nodes are let in before they register, and may take a while.
    @Test func aNodeThatWasLetInHasTheWholeGrace() async throws {
        let cluster = try await cluster(nodes: 1)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        liveness.heard("n1", at: .seconds(100))
        try await cluster.addNode("new")
        #expect(liveness.look(cluster.snapshot, at: .seconds(100)) { _ in false }.silent.isEmpty)
        let grace: Duration = .milliseconds(6)
        liveness.heard("n1", at: .seconds(100) + grace)
        #expect(liveness.look(cluster.snapshot, at: .seconds(100) + grace) { _ in false }.silent.isEmpty)
        let late = liveness.look(cluster.snapshot, at: .seconds(100) + grace * 1.1) { _ in false }.silent
        #expect(late.map(\.id) == ["new"])
    }

    /// Ten thousand nodes take minutes to come to a new leader on a slow machine.
    @Test func nodesAreAwaitedWhileOthersComeBack() async throws {
        let cluster = try await cluster(nodes: 4)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        let grace = DispatchLimits.newLeaderGrace(heartbeat: liveness.period)
        let silent = { (now: Duration) in liveness.look(cluster.snapshot, at: now) { _ in true }.silent.map(\.id) }
        liveness.heard("n1", at: grace)
        #expect(!silent(grace * 1.2).contains("n2"))
        liveness.heard("n1", at: grace * 1.2)
        #expect(silent(grace * 1.3).contains("n2"), "n1 was back already")
        liveness.heard("n2", at: grace * 1.3)
        liveness.heard("n1", at: grace * 1.5)
        #expect(!silent(grace * 1.5).contains("n3"))
        #expect(silent(grace * 1.6).contains("n3"))
        let late = Liveness.longestReturn + .milliseconds(1)
        liveness.heard("n3", at: late)
        #expect(silent(late).contains("n4"))
    }

    @Test func admittedNodeIsNotDownWhileItsHandshakeMayBeQueued() async throws {
        let cluster = try await TestCluster()
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        try await cluster.addNode("new", state: .unknown)
        try await cluster.change(Node.self, "new") { $0.status.note(.joined) }
        let silent = { (now: Duration) in liveness.look(cluster.snapshot, at: now) { _ in false }.silent.map(\.id) }
        #expect(silent(.seconds(100)).isEmpty)
        #expect(silent(.seconds(131)).isEmpty)
        #expect(silent(.seconds(132)) == ["new"])
    }

    @Test func graceBeginsWhenTheLastRegistrationIsStored() async throws {
        let cluster = try await cluster(nodes: 1)
        var liveness = Liveness(cluster.snapshot, begin: .zero)
        let silent = { (now: Duration) in liveness.look(cluster.snapshot, at: now) { _ in false }.silent.map(\.id) }
        for _ in 1...2 { liveness.beginRegistration(of: "n1", at: .zero) }
        liveness.endRegistration(of: "n1", at: .seconds(1))
        #expect(silent(.seconds(10)).isEmpty)
        liveness.endRegistration(of: "n1", at: .seconds(10))
        #expect(silent(.milliseconds(10_003)).isEmpty)
        #expect(silent(.milliseconds(10_004)) == ["n1"])
    }
}
