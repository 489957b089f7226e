import Model
import Platform

/// Decides, for one term of a leader, when alerts begin and end and what each receiver is sent. Pure.
///
/// A round is `observe`, `update` of the stored journal, `messages` for the stored result, and `note` for each of them. A beginning or an
/// end is stored before it is sent, and its delivery afterwards. So no message is lost with a leader, and only the messages of its
/// last round can be sent twice.
struct AlertNotifier {
    enum Limits {
        /// How long an alert is listed before it is sent.
        static let begin: Duration = .seconds(10)
        /// How long it is absent before its end is sent. One that returns sooner is the same alert.
        static let end: Duration = .seconds(15)
        /// How long a new leader waits for the reports of nodes before it ends alerts that depend on them.
        static let reports: Duration = .seconds(90)
        /// The entries of the journal. Further alerts are listed, and are sent when there is room.
        static let entries = 300
        /// The most alerts in one message, except for Alertmanager. What does not fit into a message stays due.
        static let batch = 20
        /// The pauses after failed deliveries.
        static let retry = Backoff(from: .seconds(5), to: .seconds(300))
        /// How long the end of an alert is kept for a receiver that fails.
        static let undelivered: Duration = .seconds(86_400)
        /// Between two pings, and between two repetitions of the open alerts for Alertmanager.
        static let repetition: Duration = .seconds(60)
    }

    /// The deliveries to one receiver with its present settings.
    private struct Progress {
        let receiver: AlertReceiver
        var lastSuccess: Duration?
        var retry = Limits.retry
        var retryAt: Duration?
    }

    private static let reportedKinds = Set(
        [Alert.Kind.quorumAtRisk, .copyTooOld, .volumeProblem, .routeProblem, .certificateNotRenewed].map(\.rawValue))

    private let termBegin: Duration
    /// The present list, each alert with the time when it entered it.
    private var listed: [(alert: Alert, since: Duration)] = []
    /// When each alert of the list or of the journal was last listed.
    private var lastSeen: [String: Duration] = [:]
    private var progress: [String: Progress] = [:]
    /// Results of deliveries that the stored journal may not have yet, the oldest first.
    private var unstored: [(message: AlertMessage, failure: String?)] = []
    private var resultCount = 0

    init(at now: Duration) { termBegin = now }

    /// Takes the present list of alerts, the most urgent first.
    mutating func observe(_ alerts: [Alert], _ journal: AlertJournal, at now: Duration) {
        let former = Dictionary(listed.map { ($0.alert.id, $0.since) }) { $1 }
        listed = alerts.map { ($0, former[$0.id] ?? now) }
        let inherited = journal.entries.map { ($0.alert.id, lastSeen[$0.alert.id] ?? now) }
        lastSeen = Dictionary(inherited + alerts.map { ($0.id, now) }) { $1 }
    }

    /// The journal with the results of deliveries, and with the alerts that have begun and ended.
    func update(_ stored: AlertJournal, _ settings: AlertSettings, wall: Timestamp, now: Duration) -> AlertJournal {
        var journal = stored
        for (message, failure) in unstored where settings.receivers.contains(message.receiver) {
            journal.record(message, failure: failure)
        }
        let present = Dictionary(listed.map { ($0.alert.id, $0.alert) }) { $1 }
        for index in journal.entries.indices where journal.entries[index].endedAt == nil {
            let alert = journal.entries[index].alert
            if let latest = present[alert.id] {
                if latest.severity > alert.severity { journal.entries[index].restate(latest) }
            } else if hasEnded(alert, at: now) {
                journal.entries[index].restate(alert, endedAt: Timestamp(seconds: wall.seconds))
            }
        }
        let names = Set(settings.receivers.map(\.name))
        journal.forgetReceivers { !names.contains($0) }
        journal.entries.removeAll { entry in
            entry.endedAt.map { !entry.isDelivered.values.contains(false) || wall - $0 > Limits.undelivered } ?? false
        }
        for (alert, since) in listed where now - since >= Limits.begin { journal.open(alert, limit: Limits.entries) }
        journal.addReceivers(of: settings, at: wall)
        return journal
    }

    private func hasEnded(_ alert: Alert, at now: Duration) -> Bool {
        guard now - (lastSeen[alert.id] ?? now) >= Limits.end else { return false }
        return now - termBegin >= Limits.reports || !Self.reportedKinds.contains(alert.kind)
    }

    /// Notes that the result of `update` is stored.
    ///
    /// - Parameter copy: the notifier that has computed it. Deliveries may have ended since.
    mutating func didStore(_ copy: AlertNotifier) { unstored = unstored.suffix(resultCount - copy.resultCount) }

    /// The messages that are due, at most one for each receiver. None while results of earlier ones are not stored.
    mutating func messages(_ journal: AlertJournal, _ settings: AlertSettings, at now: Duration) -> [AlertMessage] {
        progress = progress.filter { settings.receivers.contains($0.value.receiver) }
        guard unstored.isEmpty else { return [] }
        return settings.receivers.compactMap { receiver in
            let progress = progress[receiver.name]
            if let retryAt = progress?.retryAt, now < retryAt { return nil }
            let isRepeated = progress?.lastSuccess.map { now - $0 >= Limits.repetition } ?? true
            let entries = journal.entries.filter { entry in
                guard let isDelivered = entry.isDelivered[receiver.name] else { return false }
                // Alertmanager resolves alerts that are not repeated.
                return !isDelivered || receiver.format == .alertmanager && isRepeated && entry.endedAt == nil
            }
            guard receiver.format == .ping ? isRepeated : !entries.isEmpty else { return nil }
            let events = entries.map { AlertMessage.Event(alert: $0.alert, endedAt: $0.endedAt) }
            return AlertMessage(
                receiver: receiver,
                events: receiver.format == .alertmanager ? events : Array(events.prefix(Limits.batch)))
        }
    }

    /// Takes the result of a delivery.
    ///
    /// - Parameter failure: nil if the receiver has accepted the message.
    mutating func note(_ message: AlertMessage, failure: String?, at now: Duration) {
        unstored.append((message, failure))
        resultCount += 1
        var next = progress[message.receiver.name] ?? Progress(receiver: message.receiver)
        if failure == nil {
            // A message between two repetitions does not have all open alerts.
            if next.lastSuccess.map({ now - $0 >= Limits.repetition }) ?? true { next.lastSuccess = now }
            next.retry.reset()
            next.retryAt = nil
        } else {
            next.retryAt = now + next.retry.next()
        }
        progress[message.receiver.name] = next
    }
}
