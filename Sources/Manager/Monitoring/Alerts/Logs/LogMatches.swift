import ControlAPI
import Model
import Platform
import Store

/// The newest lines of one service that contain the text of its label `martlet.alert.log-match.text`. Pure.
///
/// The first search reads the whole window, and each later one only what is new.
struct LogMatches: Sendable {
    /// What the labels of a service ask for.
    struct Rule: Sendable, Equatable {
        let text: String
        let isRegex: Bool
        let count: Int
        let window: Duration

        /// Nil if the service has no such label, or the kind is turned off.
        init?(of service: Service, _ cluster: AlertLimits) {
            let limits = cluster.with(service.spec.labels)
            guard let text = limits.given(.logText) ?? limits.given(.logRegex), limits.delay(of: .logMatch) != nil,
                service.spec.drillID == nil
            else { return nil }
            self.text = text
            isRegex = limits.given(.logText) == nil
            count = limits.count(.logCount)
            window = limits.duration(.logWindow)
        }
    }

    private enum Limits {
        /// A search begins this long before the former one, because lines are kept a moment after their time, and clocks differ.
        static let overlap: Duration = .seconds(30)
        /// How far back later searches try to read what an incomplete one has missed.
        static let catchUp: Duration = .seconds(600)
        static let quotedScalars = 200
    }

    let rule: Rule
    /// The times of at most `rule.count` lines, the newest first.
    private var times: [Timestamp] = []
    /// The newest line with the name of its task.
    private var quotation = ""
    /// The time before which all lines are known.
    private var readUntil = Timestamp.zero
    /// Whether a search has reached all nodes.
    private var isComplete = false

    init(_ rule: Rule) { self.rule = rule }

    /// The search that is due.
    func search(of serviceID: String, at now: Timestamp) -> LogSearch {
        var search = LogSearch()
        search.text = rule.text
        search.isRegex = rule.isRegex
        search.services = [serviceID]
        search.since = max(now + (.zero - rule.window), readUntil)
        search.isReversed = true
        search.limit = rule.count
        return search
    }

    /// Takes the answer to `search(of:at:)` for the same time.
    ///
    /// - Parameter isWhole: false if a node did not answer.
    mutating func note(_ lines: [FoundLine], isWhole: Bool, at now: Timestamp) {
        let since = max(now + (.zero - rule.window), readUntil)
        if let line = lines.first, line.time >= times.first ?? .zero {
            let text = (line.text ?? "").unicodeScalars
            let cut =
                String(text.prefix(Limits.quotedScalars)) + (text.dropFirst(Limits.quotedScalars).isEmpty ? "" : "...")
            quotation = "\(line.task ?? line.service): \(cut)"
        }
        // Both searches have read the lines from `since` on. The node that has some of them may be missing now.
        let known = times.filter { $0 >= since }
        let found = lines.map(\.time)
        let recent = found.count >= known.count ? found : found.filter { $0 > known[0] } + known
        times = Array((recent + times.filter { $0 < since }).prefix(rule.count))
        isComplete = isComplete || isWhole
        // A new leader cannot end an alert of the former one before it has read the whole window.
        if isComplete { readUntil = max(readUntil, now + (.zero - (isWhole ? Limits.overlap : Limits.catchUp))) }
    }

    /// The findings of all services.
    ///
    /// - Parameter matches: by service ID. An open alert stays until its service has been searched, as after a change of the leader.
    static func findings(_ matches: [String: LogMatches], in snapshot: Snapshot, at now: Timestamp) -> [Finding] {
        let (open, cluster) = (snapshot.alertJournal.openAlerts(of: [.logMatch]), AlertLimits(snapshot))
        return Set(matches.filter { !$0.value.times.isEmpty }.keys).union(open.map(\.object.id)).sorted().compactMap {
            id in
            guard let service = snapshot.get(Service.self, id), let rule = Rule(of: service, cluster) else {
                return nil
            }
            let own = matches[id].flatMap { $0.rule == rule ? $0 : nil }
            if let own, own.times.count(where: { now - $0 < rule.window }) >= rule.count {
                let limits = cluster.with(service.spec.labels)
                return Finding(
                    own.alert(of: service, limits), of: service, snapshot, after: limits.delay(of: .logMatch))
            }
            guard own?.isComplete != true, let alert = open.first(where: { $0.object.id == id }) else { return nil }
            return Finding(alert, of: service, snapshot, after: nil)
        }
    }

    private func alert(of service: Service, _ limits: AlertLimits) -> Alert {
        let (name, window) = (service.name ?? service.id, limits.text(.logWindow))
        let amount = rule.count == 1 ? "a line" : "at least \(rule.count) lines"
        let word =
            rule.text.utf8.allSatisfy(\.isAlphanumeric)
            ? rule.text : "'" + rule.text.replacing("'", with: #"'\''"#) + "'"
        return Alert(
            .logMatch, about: service.alertObject,
            reason:
                "\(name) has logged \(amount) with '\(rule.text.prefix(Limits.quotedScalars))' in the last \(window). The newest is from \(quotation)",
            advice: (
                "Read the lines",
                "clusterctl log search --service \(name) --since \(window)\(rule.isRegex ? " --regex" : "") -- \(word)"
            ))
    }
}
