internal import Model
internal import Platform
internal import Store

/// News enters the journal in the transaction that stores its cause, so that no change of the leader loses or repeats it.
extension Transaction {
    /// Tells the receivers that take news of releases that this one has succeeded or failed.
    mutating func announce(_ release: StackRelease) throws {
        let commit = release.source.map { "commit \($0.commit.prefix(12))" }
        let facts = [release.reason + (release.author.map { " by \($0)" } ?? ""), commit].compactMap(\.self)
        let result = release.state == .failed ? "has failed: \(release.failure?.lines.first ?? "")" : "is deployed"
        try announce(
            .release, of: release.stack, key: release.id,
            "release \(release.number) of \(release.stack) (\(facts.joined(separator: ", "))) \(result)")
    }

    /// Tells the receivers that take news of drills the result of this one. Cancelled drills and second stacks are no news.
    mutating func announce(_ drill: Drill) throws {
        guard let outcome = drill.outcome, drill.keptName == nil else { return }
        let result: String
        switch outcome.result {
        case .ok: result = "has passed"
        case .partial: result = "has passed in part: \(drill.notes.joined(separator: "; "))"
        case .failed: result = "has failed: \(outcome.reason ?? "")"
        case .cancelled: return
        }
        try announce(.drill, of: drill.stack, key: drill.id, "the drill of \(drill.stack) \(result)")
    }

    private mutating func announce(_ kind: Alert.Kind, of stack: String, key: String, _ text: String) throws {
        var news = Alert(kind, about: .init("stack", name: stack, stack: stack), key: "news \(key)", reason: text)
        news.since = Timestamp(seconds: now.seconds)
        let settings = snapshot.alertSettings
        let names = settings.receivers.filter { $0.wants(news) }.map(\.name)
        guard !names.isEmpty, settings.endOfSilence(of: news, at: now) == nil else { return }
        var journal = snapshot.alertJournal
        journal.add(news: news, for: names, limit: AlertNotifier.Limits.news)
        try put(journal)
    }
}

extension Alert {
    /// The kind of news that it is; nil for a problem.
    var news: AlertReceiver.News? {
        switch Kind(rawValue: kind) {
        case .release: .releases
        case .drill: .drills
        default: nil
        }
    }
}
