import Model
import Platform

/// Turns the findings of successive surveys into the list of alerts: a finding is listed once it has lasted for its delay. Pure.
struct AlertTracker {
    private struct Sighting {
        let since: Timestamp
        /// The monotonic time of the first survey that found it.
        let firstSeen: Duration
        var isListed: Bool
    }

    private var sightings: [String: Sighting] = [:]

    /// Whether the last survey had no finding that is listed or may come to be.
    var isEmpty: Bool { sightings.isEmpty }

    /// - Parameter journal: its open alerts are listed without a delay and keep their beginning, also under a new leader.
    /// - Returns: the listed findings, the critical ones first. Among equals, those about nodes come first, because they
    ///   often cause the others, and then the oldest.
    mutating func list(_ findings: [Finding], _ journal: AlertJournal, wall: Timestamp, now: Duration) -> [Finding] {
        let open = Dictionary(journal.entries.filter { $0.endedAt == nil }.map { ($0.alert.id, $0.alert.since) }) { $1 }
        let former = sightings
        sightings = [:]
        var listed: [Finding] = []
        for var finding in findings where sightings[finding.alert.id] == nil {
            let id = finding.alert.id
            var sighting =
                former[id]
                ?? Sighting(since: open[id] ?? Timestamp(seconds: wall.seconds), firstSeen: now, isListed: false)
            if open[id] != nil || finding.delay.map({ now - sighting.firstSeen >= $0 }) == true {
                sighting.isListed = true
            }
            guard sighting.isListed || finding.delay != nil else { continue }
            sightings[id] = sighting
            finding.alert.since = sighting.since
            if sighting.isListed { listed.append(finding) }
        }
        return listed.sorted { left, right in
            let (one, other) = (left.alert, right.alert)
            let rank = { (alert: Alert) in ["node", "cluster"].contains(alert.object.type) ? 0 : 1 }
            return (other.severity, rank(one), one.since, one.reason, one.id)
                < (one.severity, rank(other), other.since, other.reason, other.id)
        }
    }
}
