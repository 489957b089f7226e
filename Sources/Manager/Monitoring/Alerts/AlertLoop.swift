import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Store

/// Keeps the list of alerts and delivers them, for one term of the leader.
public actor AlertLoop {
    enum Limits {
        /// The pause between two rounds. Within these bounds, it is `idleFactor` times as long as the last survey took.
        static let pause: ClosedRange<Duration> = .seconds(2)...(.seconds(30))
        static let idleFactor = 200
        /// Between two rounds while there is no finding, no receiver and no change of the state.
        static let quiet: Duration = .seconds(15)
        /// Callers of the API share a survey for this many times as long as it took.
        static let reuseFactor = 10
    }

    /// A receiver with its present settings, as the key of its delivery.
    private struct Recipient: Hashable {
        let receiver: AlertReceiver

        func hash(into hasher: inout Hasher) { hasher.combine(receiver.name) }
    }

    /// A mail server may take minutes, so rounds do not wait for deliveries.
    private let deliveries = KeyedJobs<Recipient>()
    private let store: Store
    private let proposer: any Proposer
    private let members: any MemberGroup
    private let clock: any TimeSource
    private let sender: AlertSender
    private let reports: @Sendable () async -> ClusterSurvey.Reports
    private let log = Logger("alerts")
    private var survey = ClusterSurvey()
    private var tracker = AlertTracker()
    private var notifier: AlertNotifier
    private var last: (findings: [Finding], proxies: ProxyStatus?, end: Duration, cost: Duration)?

    init(
        store: Store, proposer: any Proposer, members: any MemberGroup, clock: any TimeSource, sender: AlertSender,
        reports: @escaping @Sendable () async -> ClusterSurvey.Reports
    ) {
        (self.store, self.proposer, self.members, self.clock) = (store, proposer, members, clock)
        (self.sender, self.reports) = (sender, reports)
        notifier = AlertNotifier(at: clock.monotonic)
    }

    /// Runs until the term ends.
    func run() async {
        defer { deliveries.cancelAll() }
        var due = clock.monotonic + Limits.pause.lowerBound
        let loop = ControlLoop(to: "send alerts", on: clock, rest: .fixed(Limits.pause.lowerBound))
        await loop.run(watching: ClusterSurvey.tables, in: store) {
            guard clock.monotonic >= due else { return .zero }
            try await round()
            due = clock.monotonic + min((last?.cost ?? .zero) * Limits.idleFactor, Limits.pause.upperBound)
            let snapshot = store.snapshot
            let isQuiet =
                tracker.isEmpty && snapshot.alertJournal.entries.isEmpty && snapshot.alertSettings.receivers.isEmpty
            return isQuiet ? Limits.quiet : .zero
        }
    }

    /// The alerts that a caller may see, the most urgent first.
    func alerts(for view: AccessView) async -> [Alert] {
        let (findings, now) = (await findings(), clock.wall)
        let settings = view.snapshot.alertSettings
        // The texts about routes name other services and nodes, so they are made again for a caller with limited rights.
        var routes: [String: Alert] = [:]
        if !view.isWhole, findings.contains(where: \.isAboutRoutes), let proxies = last?.proxies {
            for finding in RouteOverview(status: proxies, view: view, now: now).findings {
                routes[finding.alert.id] = finding.alert
            }
        }
        return findings.compactMap { finding in
            var alert = finding.alert
            if !view.isWhole, finding.isAboutRoutes {
                guard let own = routes[alert.id] else { return nil }
                (alert.object, alert.reason) = (own.object, own.reason)
            } else {
                guard finding.isShown(in: view) else { return nil }
                if alert.object.type == "service" { alert.reason = view.redacting(in: alert.reason) }
            }
            alert.silencedUntil = settings.endOfSilence(of: alert, at: now)
            return alert
        }
    }

    /// Sends a message that only says that it is a test.
    ///
    /// - Returns: why the delivery failed; nil if it did not.
    func test(_ receiver: AlertReceiver) async -> String? {
        var alert = Alert(.test, about: .cluster, reason: "this is a test of the receiver \(receiver.name)")
        alert.since = Timestamp(seconds: clock.wall.seconds)
        return await sender.send(
            formats(of: AlertMessage(receiver: receiver, events: [.init(alert: alert, endedAt: nil)])))
    }

    /// Sends news, which is no lasting alert, to the receivers that take warnings.
    ///
    /// - Returns: whether there are such receivers, and all have accepted it.
    func announce(_ news: Alert) async -> Bool {
        var alert = news
        alert.since = Timestamp(seconds: clock.wall.seconds)
        let receivers = store.snapshot.alertSettings.receivers.filter { $0.wants(alert) }
        var isDelivered = !receivers.isEmpty
        for receiver in receivers {
            let message = AlertMessage(receiver: receiver, events: [.init(alert: alert, endedAt: nil)])
            guard let failure = await sender.send(formats(of: message)) else { continue }
            log.warning("cannot send news", ["receiver": receiver.name, "error": failure])
            isDelivered = false
        }
        return isDelivered
    }

    func round() async throws {
        let alerts = await findings().map(\.alert)
        notifier.observe(alerts, store.snapshot.alertJournal, at: clock.monotonic)
        try await storeJournal()
        let receivers = store.snapshot.alertSettings.receivers
        deliveries.cancel { !receivers.contains($0.receiver) }
        guard !dueMessages().isEmpty else { return }
        // A leader that is cut off must not send what its successor sends, nor ping for a cluster without a quorum.
        try await members.confirmLeadership()
        for message in dueMessages() {
            deliveries.start(Recipient(receiver: message.receiver)) { await self.deliver(message) }
        }
    }

    /// The number of messages that are on their way.
    var pendingDeliveries: Int { deliveries.count }

    private func deliver(_ message: AlertMessage) async {
        let failure = await sender.send(formats(of: message))
        guard !Task.isCancelled else { return }
        notifier.note(message, failure: failure, at: clock.monotonic)
        if let failure { log.warning("cannot send alerts", ["receiver": message.receiver.name, "error": failure]) }
        // After an error, the next round stores the result.
        try? await storeJournal()
    }

    private func findings() async -> [Finding] {
        let reports = await reports()
        let begin = clock.monotonic
        if let last, begin - last.end < last.cost * Limits.reuseFactor { return last.findings }
        let (snapshot, wall) = (store.snapshot, clock.wall)
        let found = survey.findings(in: snapshot, reports, at: wall)
        let listed = tracker.list(found, snapshot.alertJournal, wall: wall, now: begin)
        last = (listed, reports.proxies, clock.monotonic, clock.monotonic - begin)
        return listed
    }

    private func storeJournal() async throws {
        let (notifier, wall, now) = (notifier, clock.wall, clock.monotonic)
        try await store.update(through: proposer, at: wall) { @Sendable transaction in
            let stored = transaction.snapshot.alertJournal
            let journal = notifier.update(stored, transaction.snapshot.alertSettings, wall: wall, now: now)
            if journal != stored { try transaction.put(journal) }
        }
        self.notifier.didStore(notifier)
    }

    private func dueMessages() -> [AlertMessage] {
        let snapshot = store.snapshot
        return notifier.messages(snapshot.alertJournal, snapshot.alertSettings, at: clock.monotonic)
            .filter { !deliveries.contains(Recipient(receiver: $0.receiver)) }
    }

    private func formats(of message: AlertMessage) -> AlertFormats {
        AlertFormats(message: message, clusterID: store.snapshot.all(Cluster.self).first?.id ?? "", now: clock.wall)
    }
}
