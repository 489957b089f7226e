package import Model
import Platform
import Store

/// News enters the journal in the transaction that stores its cause, so that no change of the leader loses or repeats it.
extension Transaction {
    /// Notifies the receivers that subscribe to this topic.
    package mutating func announce(_ topic: AlertReceiver.News, of stack: String, key: String, _ text: String) throws {
        var news = Alert(
            kind: topic.kind, about: .init("stack", name: stack, stack: stack), key: "news \(key)", reason: text)
        news.since = Timestamp(seconds: now.seconds)
        let settings = snapshot.alertSettings
        let names = settings.receivers.filter { $0.covers(news) && $0.news?.contains(topic) == true }.map(\.name)
        guard !names.isEmpty, settings.endOfSilence(of: news, at: now) == nil else { return }
        var journal = snapshot.alertJournal
        journal.add(news: news, for: names, limit: AlertJournal.newsLimit)
        try put(journal)
    }
}

extension Alert {
    /// The kind of news that it is; nil for a problem.
    package var news: AlertReceiver.News? { AlertReceiver.News.allCases.first { $0.kind == kind } }
}

extension AlertReceiver.News {
    /// The `Alert.kind` under which this news is stored and sent.
    package var kind: String {
        switch self {
        case .releases: "release"
        case .drills: "drill"
        }
    }
}

extension AlertReceiver {
    /// Whether it accepts messages about the stack of this alert or news.
    package func covers(_ alert: Alert) -> Bool {
        format != .ping && stacks?.contains { $0 == alert.object.stack } ?? true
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
