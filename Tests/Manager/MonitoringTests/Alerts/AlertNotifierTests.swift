import Model
import Platform
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring

/// The rounds of `AlertLoop` without I/O: a leader, the stored journal, and what the receivers have accepted.
private struct Rounds {
    /// Where a round is cut short.
    enum Fault: CaseIterable { case firstWriteFails, lostBeforeSending, lostAfterSending, secondWriteFails }

    var settings = AlertSettings()
    var alerts: [Alert] = []
    var failing: Set<String> = []
    private(set) var journal = AlertJournal()
    private(set) var now = Duration.zero
    private(set) var accepted: [AlertMessage] = []
    private(set) var attempts = 0
    private(set) var writes = 0
    private var notifier = AlertNotifier(at: .zero)

    init(_ formats: AlertReceiver.Format...) {
        settings.receivers = formats.map { AlertReceiver(name: $0.rawValue, format: $0, url: "http://127.0.0.1/") }
    }

    var wall: Timestamp { start + now }

    mutating func changeLeader() { notifier = AlertNotifier(at: now) }

    mutating func round(_ fault: Fault? = nil) {
        now += .seconds(2)
        notifier.observe(alerts, journal, at: now)
        if fault == .firstWriteFails { return }
        store()
        if fault == .lostBeforeSending { return changeLeader() }
        for message in notifier.messages(journal, settings, at: now) {
            attempts += 1
            let fails = failing.contains(message.receiver.name)
            if !fails { accepted.append(message) }
            notifier.note(message, failure: fails ? "refused at \(now)" : nil, at: now)
        }
        if fault == .lostAfterSending { return changeLeader() }
        if fault != .secondWriteFails { store() }
    }

    mutating func run(seconds: Int) { for _ in 0..<seconds / 2 { round() } }

    private mutating func store() {
        let next = notifier.update(journal, settings, wall: wall, now: now)
        if next != journal { writes += 1 }
        journal = next
        notifier.didStore(notifier)
    }

    /// `Warning node1` for each event that the receiver has accepted.
    func heard(by name: String = "webhook") -> [String] {
        accepted.filter { $0.receiver.name == name }.flatMap(\.events).map { "\($0.label) \($0.alert.object.name)" }
    }
}

private func alert(_ name: String, _ severity: Alert.Severity = .warning, _ kind: Alert.Kind = .nodeProblem) -> Alert {
    Alert(kind, severity, about: Alert.Object("node", name: name), reason: "\(name) has a problem")
}

struct AlertNotifierTests {
    @Test func aShortProblemIsNotSentAndAShortGapIsNoEnd() {
        var rounds = Rounds(.webhook)
        for (alerts, seconds) in [
            ([alert("a")], 6), ([], 4), ([alert("b")], 20), ([], 10), ([alert("b")], 20), ([], 20),
        ] {
            rounds.alerts = alerts
            rounds.run(seconds: seconds)
        }
        #expect(rounds.heard() == ["Warning b", "Resolved b"] && rounds.journal.entries.isEmpty)
    }

    @Test func aLastingAlertCausesNoFurtherWrites() {
        var rounds = Rounds(.webhook, .alertmanager, .ping, .slack)
        rounds.failing = ["slack"]
        rounds.alerts = [alert("a")]
        rounds.run(seconds: 20)
        let writes = rounds.writes
        rounds.run(seconds: 600)
        #expect(rounds.writes == writes && rounds.heard() == ["Warning a"])
        #expect(rounds.heard(by: "alertmanager").count == 11, "Alertmanager needs repetitions")
        #expect(rounds.accepted.count { $0.receiver.format == .ping && $0.events.isEmpty } == 11)
    }

    @Test func anAlertThatBecomesCriticalIsSentAgain() {
        var rounds = Rounds(.webhook, .ntfy)
        rounds.settings.receivers[1].severity = .critical
        for alerts in [[alert("a")], [alert("a", .critical)], [alert("a")], [alert("a", .critical)], []] {
            rounds.alerts = alerts
            rounds.run(seconds: 20)
        }
        #expect(rounds.heard() == ["Warning a", "Critical a", "Resolved a"])
        #expect(rounds.heard(by: "ntfy") == ["Critical a", "Resolved a"])
    }

    @Test func aSilenceHoldsBackBeginningsButNotTheEndOfWhatWasSent() {
        var rounds = Rounds(.webhook)
        rounds.alerts = [alert("sent")]
        rounds.run(seconds: 20)
        rounds.settings.silences = [AlertSilence(match: "*", until: rounds.wall + .seconds(100))]
        rounds.alerts = [alert("short"), alert("long")]
        rounds.run(seconds: 30)
        rounds.alerts = [alert("long")]
        rounds.run(seconds: 60)
        #expect(rounds.heard() == ["Warning sent", "Resolved sent"])
        rounds.run(seconds: 12)
        #expect(rounds.heard().dropFirst(2) == ["Warning long"])
    }

    @Test func aFailingReceiverIsRetriedLessAndLessOftenAndGivenUpOn() {
        var rounds = Rounds(.webhook)
        rounds.failing = ["webhook"]
        rounds.alerts = [alert("a")]
        rounds.run(seconds: 3_600)
        #expect(rounds.attempts < 20 && rounds.journal.failures.keys.first == "webhook")
        rounds.alerts = []
        rounds.run(seconds: 86_500)
        #expect(rounds.journal.entries.isEmpty)
        (rounds.failing, rounds.alerts) = ([], [alert("b")])
        rounds.run(seconds: 320)
        #expect(rounds.heard() == ["Warning b"] && rounds.journal.failures.isEmpty)
    }

    @Test func aNewLeaderWaitsForReportsBeforeItEndsAlertsThatNeedThem() {
        var rounds = Rounds(.webhook)
        rounds.alerts = [alert("copy", .warning, .copyTooOld), alert("node")]
        rounds.run(seconds: 20)
        rounds.changeLeader()
        rounds.alerts = []
        rounds.run(seconds: 60)
        #expect(rounds.heard().dropFirst(2) == ["Resolved node"])
        rounds.run(seconds: 40)
        #expect(rounds.heard().last == "Resolved copy")
    }

    @Test func aFloodIsSentInBatchesAndTheJournalStaysBounded() {
        var rounds = Rounds(.webhook)
        rounds.alerts = (0..<AlertNotifier.Limits.entries + 5).map { alert("node\($0)") }
        rounds.run(seconds: 50)
        #expect(rounds.journal.entries.count == AlertNotifier.Limits.entries)
        #expect(rounds.accepted.allSatisfy { $0.events.count == AlertNotifier.Limits.batch })
        rounds.alerts.removeFirst(5)
        rounds.run(seconds: 30)
        #expect(rounds.heard().count { $0.hasPrefix("Warning") } == AlertNotifier.Limits.entries + 5)
        #expect(rounds.heard().count { $0.hasPrefix("Resolved") } == 5)
    }

    @Test(arguments: [AlertReceiver.Format.discord, .telegram, .teams, .ntfy])
    func alertsThatDoNotFitIntoAMessageFollowInTheNext(format: AlertReceiver.Format) {
        var rounds = Rounds(format)
        let names = (0..<20).map { "node\($0)" }
        let filler = String(repeating: "é", count: 900)
        rounds.alerts = names.map { Alert(.nodeProblem, about: .init("node", name: $0), reason: "\(filler) \($0)") }
        rounds.run(seconds: 40)
        #expect(rounds.accepted.count > 1)
        #expect(rounds.accepted.flatMap(\.lines) == names.map { "Warning: \(filler) \($0)" })
    }

    @Test func aReceiverWithStacksGetsOnlyTheirAlerts() {
        var rounds = Rounds(.webhook)
        rounds.settings.receivers[0].stacks = ["shop"]
        rounds.alerts = ["shop", "shop2", nil].map {
            Alert(.jobFailed, about: .init("service", name: "\($0 ?? "")_web", stack: $0), reason: "it fails")
        }
        rounds.run(seconds: 20)
        #expect(rounds.heard() == ["Warning shop_web"])
    }

    /// Problems come and go while writes fail and leaders are lost at every point of a round. The receiver `slack` also has outages.
    @Test(arguments: 1...100 as ClosedRange<UInt64>) func eachChangeIsSentOnceAcrossLeaders(seed: UInt64) {
        var (random, rounds) = (Seeded(seed), Rounds(.webhook, .slack))
        let all = ["a", "b", "c", "d"].map { alert($0) }
        var (expected, isOpen) = ([String: [String]](), Set<String>())
        // Messages whose leader was lost before it could store their delivery.
        var repeatable = 0
        for _ in 0..<12 {
            rounds.alerts = all.filter { _ in Bool.random(using: &random) }
            rounds.failing = Int.random(in: 0..<3, using: &random) == 0 ? ["slack"] : []
            let present = Set(rounds.alerts.map(\.object.name))
            for name in present.symmetricDifference(isOpen) {
                expected[name, default: []].append("\(present.contains(name) ? "Warning" : "Resolved") \(name)")
            }
            isOpen = present
            for number in 0..<35 {
                let isFaulty = number < 22 && Int.random(in: 0..<5, using: &random) == 0
                let fault = isFaulty ? Rounds.Fault.allCases.randomElement(using: &random) : nil
                let before = rounds.heard().count
                rounds.round(fault)
                if fault == .lostAfterSending { repeatable += rounds.heard().count - before }
            }
        }
        let heard = rounds.heard()
        for name in all.map(\.object.name) {
            let own = heard.filter { $0.hasSuffix(" \(name)") }
            let changes = own.indices.filter { $0 == 0 || own[$0] != own[$0 - 1] }.map { own[$0] }
            #expect(changes == expected[name] ?? [], "seed \(seed)")
        }
        #expect(heard.count == expected.values.joined().count + repeatable, "seed \(seed)")

        rounds.failing = []
        rounds.run(seconds: 320)
        for name in all.map(\.object.name) {
            let last = rounds.heard(by: "slack").last { $0.hasSuffix(" \(name)") }
            #expect((last == "Warning \(name)") == isOpen.contains(name), "seed \(seed)")
        }
    }
}
