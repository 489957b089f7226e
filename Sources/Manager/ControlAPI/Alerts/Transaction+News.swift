package import Model
import Platform
import Store

/// News enters the journal in the transaction that stores its cause, so that no change of the leader loses or repeats it.
extension Transaction {
    /// Tells the receivers that take this kind of news.
    package mutating func announce(_ kind: Alert.Kind, of stack: String, key: String, _ text: String) throws {
        var news = Alert(kind, about: .init("stack", name: stack, stack: stack), key: "news \(key)", reason: text)
        news.since = Timestamp(seconds: now.seconds)
        let settings = snapshot.alertSettings
        let names = settings.receivers.filter { $0.wants(news) }.map(\.name)
        guard !names.isEmpty, settings.endOfSilence(of: news, at: now) == nil else { return }
        var journal = snapshot.alertJournal
        journal.add(news: news, for: names, limit: AlertJournal.newsLimit)
        try put(journal)
    }
}

extension Alert {
    /// The kind of news that it is; nil for a problem.
    package var news: AlertReceiver.News? {
        switch Kind(rawValue: kind) {
        case .release: .releases
        case .drill: .drills
        default: nil
        }
    }
}

extension AlertJournal {
    /// The most news in the journal. A receiver that fails for long loses the oldest.
    static let newsLimit = 100

    /// Adds news for the receivers with these names. Like the end of an alert, it stays until all of them have it.
    mutating func add(news: Alert, for names: [String], limit: Int) {
        let earlier = entries.indices.filter { entries[$0].alert.news != nil }
        if earlier.count >= limit, let oldest = earlier.first { entries.remove(at: oldest) }
        var entry = Entry(news)
        entry.endedAt = news.since
        for name in names { entry.isDelivered[name] = false }
        entries.append(entry)
    }
}

extension AlertReceiver {
    /// Whether it gets this alert or news. No receiver is told of its own failure.
    package func wants(_ alert: Alert) -> Bool {
        guard format != .ping, stacks?.contains(where: { $0 == alert.object.stack }) ?? true else { return false }
        if let kind = alert.news { return news?.contains(kind) == true }
        return alert.severity >= severity ?? .warning
            && alert.id != Alert(.receiverFailing, about: .cluster, key: Self.failureKey(of: name), reason: "").id
    }

    /// The key of the alert that says that the receiver of this name fails.
    package static func failureKey(of name: String) -> String { "receiver \(name)" }
}
