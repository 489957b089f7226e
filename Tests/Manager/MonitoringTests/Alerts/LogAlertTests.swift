import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct LogAlertTests {
    /// A cluster with the service `web`, whose matching lines the test writes.
    private final class Watched {
        final class Nodes: Sendable {
            let lines = Mutex<[FoundLine]>([])
            let searches = Mutex<[LogSearch]>([])
            let answers = Mutex(true)
        }

        var world: World
        let nodes = Nodes()
        let clock = HandClock()
        private var watch: LogWatch?

        init(_ labels: [String: String]) throws {
            world = try World(seed: 1, nodes: 1)
            try world.route("web", nil, labels: labels)
            try world.route("other", nil)
            changeLeader()
        }

        func changeLeader() {
            watch = LogWatch(store: world.store, clock: clock) { [nodes] search, _ in
                nodes.searches.withLock { $0.append(search) }
                guard nodes.answers.withLock({ $0 }) else { return ([], ["node1 did not answer"]) }
                let lines = nodes.lines.withLock { $0 }.filter { $0.time >= search.since ?? .zero }
                return (Array(lines.reversed().prefix(search.limit ?? .max)), [])
            }
        }

        func log(_ text: String) throws {
            let json =
                #"{"Time": "\#(clock.wall)", "Node": "node1", "Service": "web", "ServiceID": "web", "Task": "web.1"}"#
            var line = try JSON.decode(FoundLine.self, from: Array(json.utf8))
            line.text = text
            nodes.lines.withLock { $0.append(line) }
        }

        /// The findings after this time, with a round at its end.
        func findings(after seconds: Int) async -> [Finding] {
            clock.advance(by: .seconds(seconds))
            _ = await watch?.round()
            return LogMatches.findings(await watch?.matches ?? [:], in: world.snapshot, at: clock.wall)
        }
    }

    private static let text = "martlet.alert.log-match.text"

    @Test func aLineRaisesAnAlertUntilItLeavesTheWindow() async throws {
        let cluster = try Watched([Self.text: "it's bad", "team": "red"])
        #expect(await cluster.findings(after: 0).isEmpty)
        try cluster.log("it's bad \u{1b}[2J" + String(repeating: "x", count: 5_000))
        let finding = try #require(await cluster.findings(after: 30).first)
        #expect(finding.alert.reason.contains("web.1: it's bad") && finding.alert.reason.hasSuffix("xx..."))
        #expect(finding.alert.reason.count < 320 && !finding.alert.reason.contains("\u{1b}"))
        #expect(finding.alert.command == #"clusterctl log search --service web --since 15m -- 'it'\''s bad'"#)
        #expect(await cluster.findings(after: 869).count == 1)
        #expect(await cluster.findings(after: 1).isEmpty)
    }

    @Test func onlyThoseWhoMayReadTheServiceSeeTheLine() async throws {
        let cluster = try Watched([Self.text: "bad"])
        cluster.world = try World.withTeamsAndDomains()
        try cluster.world.route("web", nil, as: "red", labels: [Self.text: "bad"])
        cluster.changeLeader()
        try cluster.log("bad")
        let finding = try #require(await cluster.findings(after: 1).first)
        let isShown = try ["red", "blue"].map {
            finding.isShown(in: try AccessView(cluster.world.snapshot, tokenID: $0))
        }
        #expect(isShown == [true, false])
    }

    @Test func searchesReadOnlyNewLinesAndCountEachOnce() async throws {
        let cluster = try Watched([Self.text: "bad", "martlet.alert.log-match.count": "3"])
        let begin = cluster.clock.wall
        for _ in 0..<2 { try cluster.log("bad") }
        for seconds in [0, 10, 20, 30, 30] { #expect(await cluster.findings(after: seconds).isEmpty) }
        let searches = cluster.nodes.searches.withLock { $0 }
        #expect(searches.map { ($0.since ?? .zero) - begin } == [-900, -30, 0, 30].map { Duration.seconds($0) })
        #expect(searches.allSatisfy { $0.services == ["web"] })
        try cluster.log("bad")
        #expect(await cluster.findings(after: 30).count == 1)
    }

    @Test func aNewLeaderKeepsTheAlertUntilAllNodesHaveAnswered() async throws {
        let cluster = try Watched([Self.text: "bad"])
        try cluster.log("bad")
        var journal = AlertJournal()
        journal.entries = await cluster.findings(after: 1).map { .init($0.alert) }
        try cluster.world.commit { try $0.put(journal) }
        cluster.nodes.answers.withLock { $0 = false }
        #expect(await cluster.findings(after: 30).map(\.delay) == [.zero])
        cluster.changeLeader()
        #expect(await cluster.findings(after: 700).map(\.delay) == [nil])
        cluster.nodes.answers.withLock { $0 = true }
        #expect(await cluster.findings(after: 30).map(\.delay) == [.zero])
        #expect(await cluster.findings(after: 200).isEmpty)
    }

    @Test func aServiceWithoutTheLabelIsNotSearched() async throws {
        let cluster = try Watched([:])
        #expect(await cluster.findings(after: 60).isEmpty && cluster.nodes.searches.withLock { $0.isEmpty })
    }

    @Test(arguments: [["martlet.alert.log-match.regex": "(a"], ["martlet.alert.log-match.regex": "a", text: "a"]])
    func aWrongPatternIsRefused(labels: [String: String]) {
        #expect(throws: Refusal.self) { try Watched(labels) }
    }
}
