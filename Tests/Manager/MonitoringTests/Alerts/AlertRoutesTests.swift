import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning
@testable import Releases

@Suite(.timeLimit(.minutes(15))) struct AlertRoutesTests {
    /// The API and the loop of a leader whose rounds the test runs, with a receiver in memory.
    private final class Leader: Sendable {
        let cluster: TestCluster
        let loop = Mutex<AlertLoop?>(nil)
        let sent = Mutex<[String]>([])
        let failure = Mutex<String?>(nil)
        /// The deliveries to the receiver `slow` that have begun. They end only when they are cancelled.
        let stalled = Mutex(0)

        init() async throws {
            cluster = try await TestCluster()
            beginTerm()
        }

        func beginTerm() {
            let sender = AlertSender { [unowned self] formats in
                if formats.message.receiver.name == "slow" {
                    stalled.withLock { $0 += 1 }
                    try? await cluster.time.pause(for: .seconds(86_400))
                    return "cancelled"
                }
                let failure = failure.withLock { $0 }
                if failure == nil { sent.withLock { $0.append(formats.message.title) } }
                return failure
            }
            let next = AlertLoop(
                store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time,
                sender: sender
            ) { .init() }
            loop.withLock { $0 = next }
        }

        func run(seconds: Int) async throws {
            for _ in 0..<seconds / 2 {
                cluster.time.advance(by: .seconds(2))
                guard let loop = loop.withLock({ $0 }) else { return }
                try await loop.round()
                while await loop.pendingDeliveries > stalled.withLock({ $0 }) { await Task.yield() }
            }
        }

        @discardableResult
        func call(_ method: HTTPMethod, _ path: String = "", _ body: String = "", as token: String? = nil) async throws
            -> TestAPI.Answer
        {
            var api = ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) {
                [cluster] in cluster.time.wall
            }
            var monitoring = MonitoringFeature(nil, sender: AlertSender(), timeline: nil)
            monitoring.alerts = loop.withLock { $0 }
            api.use(monitoring)
            var request = HTTPRequest(method, "/cluster/alerts" + path, body: HTTPBody(body))
            request.headers[AccessToken.callerField] = token
            let response = try await api.router().respond(to: request)
            return TestAPI.Answer(status: response.status.code, bytes: try await response.body.collect(upTo: 1 << 20))
        }

        func alerts(as token: String? = nil) async throws -> [Alert] {
            try await call(.get, as: token).decode([Alert].self)
        }
    }

    private static let hook =
        #"{"Name": "hook", "Type": "webhook", "URL": "https://hooks.test/s3cret", "Password": "s3cret"}"#

    @Test func aTokenWithLabelsSeesOnlyTheAlertsOfItsObjects() async throws {
        let leader = try await Leader()
        try await leader.cluster.addNode("n1", state: .down)
        for team in ["a", "b"] {
            try await leader.cluster.addService(team)
            try await leader.cluster.change(Service.self, team) {
                ($0.spec.labels, $0.updateStatus) = (["team": team], UpdateStatus(state: "paused"))
            }
        }
        let policy = AccessPolicy(rules: [.init(kind: .service, access: .read, labels: ["team=a"])])
        try await leader.cluster.write {
            try $0.put(AccessToken(id: "t", createdAt: start, name: "t", hash: "", policy: policy))
        }
        #expect(try await leader.alerts().map(\.object.name) == ["n1", "a", "b"])
        #expect(try await leader.alerts(as: "t").map(\.object.name) == ["a"])
    }

    @Test func limitsAreStoredOnlyIfAllAreValidAndAnEmptyValueRestoresTheDefault() async throws {
        let leader = try await Leader()
        let changed = {
            try await leader.call(.get, "/limits").decode([AlertLimitSummary].self).filter {
                $0.value != $0.defaultValue
            }
            .map { "\($0.name)=\($0.value)" }
        }
        try await leader.call(.post, "/limits", #"{"cpu-full.after": "never", "memory-full.used": "95%"}"#)
        for wrong in [#""cpu-full.used": "many""#, #""cpu.used": "5%""#, #""log-match.text": "panic""#] {
            await #expect(throws: Refusal.self) {
                try await leader.call(.post, "/limits", #"{"cpu-full.after": "1m", \#(wrong)}"#)
            }
        }
        #expect(try await changed() == ["cpu-full.after=never", "memory-full.used=95%"])
        try await leader.call(.post, "/limits", #"{"cpu-full.after": ""}"#)
        #expect(try await changed() == ["memory-full.used=95%"])
    }

    @Test func theNextLeaderKeepsTheBeginningAndSendsOnlyTheEnd() async throws {
        let leader = try await Leader()
        try await leader.call(.post, "/receivers", Self.hook)
        try await leader.cluster.addNode("n1", state: .down)
        try await leader.run(seconds: 20)
        let before = try await leader.alerts()
        leader.beginTerm()
        try await leader.run(seconds: 20)
        #expect(try await leader.alerts() == before)
        try await leader.cluster.change(Node.self, "n1") { $0.status.state = .ready }
        try await leader.run(seconds: 20)
        #expect(leader.sent.withLock { $0 } == ["Critical: node-down n1", "Resolved: node-down n1"])
    }

    @Test func aFailingReceiverIsAnAlertUntilATestReachesIt() async throws {
        let leader = try await Leader()
        try await leader.call(.post, "/receivers", Self.hook)
        leader.failure.withLock { $0 = "it answers with the status 500" }
        try await leader.cluster.addNode("n1", state: .down)
        try await leader.run(seconds: 60)
        #expect(try await leader.alerts().map(\.kind) == ["node-down", "receiver-failing"])
        let listed = try await leader.call(.get, "/receivers").text
        #expect(listed.contains("status 500") && listed.contains("hooks.test") && !listed.contains("s3cret"))
        await #expect(throws: HTTPError.self) { try await leader.call(.post, "/receivers/hook/test") }
        leader.failure.withLock { $0 = nil }
        try await leader.call(.post, "/receivers/hook/test")
        #expect(try await leader.alerts().map(\.kind) == ["node-down"])
    }

    @Test func newsIsSentOnceThoughTheReceiverFailsAndTheLeaderChanges() async throws {
        let leader = try await Leader()
        try await leader.call(.post, "/receivers", Self.hook)
        try await leader.call(
            .post, "/receivers",
            #"{"Name": "team", "Type": "teams", "URL": "https://x.test/", "Stacks": ["shop"], "News": ["releases", "drills"]}"#
        )
        leader.failure.withLock { $0 = "it answers with the status 500" }
        try await leader.cluster.write { transaction in
            for stack in ["shop", "wiki"] {
                try transaction.end(StackRelease(stack: stack, number: 1, reason: "deploy", at: start), as: .done)
            }
            for result in [Drill.Result.ok, .cancelled] {
                var drill = Drill(id: result.rawValue, of: "shop", at: start)
                drill.decide(result, at: start)
                try transaction.announce(drill)
            }
        }
        #expect(
            leader.cluster.snapshot.alertJournal.entries.map(\.alert.reason)
                == ["release 1 of shop (deploy) is deployed", "the drill of shop has passed"])
        try await leader.run(seconds: 4)
        leader.failure.withLock { $0 = nil }
        for _ in 0..<2 {
            leader.beginTerm()
            try await leader.run(seconds: 20)
        }
        #expect(leader.sent.withLock { $0 } == ["News: release shop (and 1 more)"])
        #expect(try await leader.alerts().isEmpty && leader.cluster.snapshot.alertJournal.entries.isEmpty)
    }

    @Test func undeliveredNewsIsBoundedAndSilencesApply() async throws {
        let leader = try await Leader()
        try await leader.call(
            .post, "/receivers", #"{"Name": "a", "Type": "discord", "URL": "https://x.test/", "News": ["releases"]}"#)
        try await leader.call(.post, "/silences", #"{"Match": "wiki", "Seconds": 60}"#)
        try await leader.cluster.write { transaction in
            for number in 0...AlertJournal.newsLimit {
                for stack in ["shop", "wiki"] {
                    try transaction.announce(StackRelease(stack: stack, number: number, reason: "push", at: start))
                }
            }
        }
        let reasons = leader.cluster.snapshot.alertJournal.entries.map(\.alert.reason)
        #expect(reasons == (1...AlertJournal.newsLimit).map { "release \($0) of shop (push) is deployed" })
    }

    @Test func aSilencedAlertStaysInTheList() async throws {
        let leader = try await Leader()
        try await leader.cluster.addNode("n1", state: .down)
        try await leader.call(.post, "/silences", #"{"Match": "node-down", "Seconds": 60}"#)
        #expect(try await leader.alerts().map(\.silencedUntil) == [start + .seconds(60)])
        try await leader.run(seconds: 60)
        #expect(try await leader.alerts().map(\.silencedUntil) == [nil])
        #expect(try await leader.call(.get, "/silences").decode([AlertSilence].self).isEmpty)
    }

    @Test(arguments: [
        ("/silences", #"{"Match": "*", "Seconds": 9223372036854775807}"#),
        ("/silences", #"{"Match": "", "Seconds": 1}"#),
        ("/receivers", #"{"Name": "a/b", "Type": "ntfy", "URL": "https://x.test/s3cret"}"#),
        ("/receivers", #"{"Name": "a", "Type": "slack", "URL": "file:///s3cret"}"#),
        ("/receivers", #"{"Name": "a", "Type": "ping", "URL": "https://me:s3cret@x.test/"}"#),
        ("/receivers", #"{"Name": "a", "Type": "ntfy", "URL": "https://x.test/", "Password": "s3cret\r\nX: y"}"#),
        (
            "/receivers",
            #"{"Name": "a", "Type": "mail", "URL": "smtp://me:s3cret@x.test", "From": "a@x", "To": ["b@x"]}"#
        ),
        (
            "/receivers",
            #"{"Name": "a", "Type": "mail", "URL": "smtp://x.test", "From": "a@x", "To": ["b@x>\r\nDATA"]}"#
        ),
        ("/receivers", #"{"Name": "a", "Type": "mail", "URL": "smtp://x.test", "From": "a@x"}"#),
        (
            "/receivers",
            #"{"Name": "a", "Type": "mail", "URL": "smtp://x.test", "From": "a@x", "To": ["b@x"], "Greeting": "a%0D%0A"}"#
        ),
        ("/receivers", #"{"Name": "a", "Type": "telegram", "URL": "https://x.test/bots3cret/sendMessage"}"#),
        ("/receivers", #"{"Name": "a", "Type": "telegram", "URL": "https://x.test/bots3cret/getMe", "To": ["1"]}"#),
        ("/receivers", #"{"Name": "a", "Type": "slack", "URL": "https://x.test/", "Template": "{}"}"#),
        ("/receivers", #"{"Name": "a", "Type": "slack", "URL": "https://x.test/", "Stacks": ["shop*"]}"#),
        ("/receivers", #"{"Name": "a", "Type": "alertmanager", "URL": "https://x.test/", "News": ["drills"]}"#),
    ])
    func invalidSettingsAreRefusedWithoutQuotingSecrets(path: String, body: String) async throws {
        let leader = try await Leader()
        let refusal = await #expect(throws: Refusal.self) { try await leader.call(.post, path, body) }
        #expect(refusal?.code == .invalid && refusal?.description.contains("s3cret") == false)
    }

    @Test func aSlowReceiverDelaysNoOtherAndGetsOneMessageAtATime() async throws {
        let leader = try await Leader()
        try await leader.call(.post, "/receivers", Self.hook)
        try await leader.call(.post, "/receivers", #"{"Name": "slow", "Type": "webhook", "URL": "https://x.test/"}"#)
        try await leader.cluster.addNode("n1", state: .down)
        try await leader.run(seconds: 60)
        try await leader.cluster.change(Node.self, "n1") { $0.status.state = .ready }
        try await leader.run(seconds: 20)
        #expect(leader.sent.withLock { $0 } == ["Critical: node-down n1", "Resolved: node-down n1"])
        #expect(leader.stalled.withLock { $0 } == 1)
        try await leader.call(.delete, "/receivers/slow")
        try await leader.run(seconds: 2)
        #expect(await leader.loop.withLock { $0 }?.pendingDeliveries == 0)
    }
}
