import Model
import Platform
import Store

/// The records of alerts that begin, become critical or end in the `AlertJournal`.
extension TimelineDerivation {
    /// The kinds whose texts are about the volumes of the whole cluster.
    private static let volumeKinds = [
        Alert.Kind.backupFailed, .backupMissing, .drillFailed, .copyTooOld, .volumeProblem,
    ].map(
        \.rawValue)
    /// The kinds whose texts may name other services than their object.
    private static let sharedKinds = [Alert.Kind.routeProblem, .certificateNotRenewed, .repositoryProblem].map(
        \.rawValue)

    mutating func records(ofAlerts change: Change, key: String) -> [TimelineRecord] {
        guard let journal = change.after(AlertJournal.self) else { return [] }
        let open = { (journal: AlertJournal?) in journal?.entries.filter { $0.endedAt == nil }.map(\.alert) ?? [] }
        let (before, after) = (open(change.before(AlertJournal.self)), open(journal))
        let severities = Dictionary(before.map { ($0.id, $0.severity) }) { $1 }
        var records: [TimelineRecord] = []
        for alert in after where severities[alert.id] != alert.severity {
            if severities[alert.id] == nil { alertAudiences[alert.id] = audience(of: alert) }
            let event = severities[alert.id] == nil ? "was raised" : "became critical"
            var record = record(of: alert, key: key, at: journal.updatedAt, "\(event): \(alert.reason)")
            record.entry.severity = alert.severity
            records.append(record)
        }
        let remaining = Set(after.map(\.id))
        for alert in before where !remaining.contains(alert.id) {
            records.append(record(of: alert, key: key, at: journal.updatedAt, "about \(alert.object.name) is resolved"))
            alertAudiences[alert.id] = nil
        }
        return records
    }

    /// The journal does not store who may see an alert. This audience is that of its `Finding`, or a smaller one.
    func audience(of alert: Alert) -> TimelineRecord.Audience {
        if Self.volumeKinds.contains(alert.kind) { return .init(.volume) }
        if Self.sharedKinds.contains(alert.kind) { return .init(.service) }
        if alert.kind == Alert.Kind.quorumAtRisk.rawValue { return .init(.node) }
        switch alert.object.type {
        case "node" where alert.kind == Alert.Kind.routeDown.rawValue: return .init(.service)
        case "node": return .init(.node, labels: nodes[alert.object.id]?.labels)
        case "service": return .init(.service, labels: services[alert.object.id]?.labels)
        case "stack": return .init(.service, labels: alert.object.stack.flatMap { releases[$0]?.labels })
        default: return .init(.cluster)
        }
    }

    private func record(of alert: Alert, key: String, at time: Timestamp, _ event: String) -> TimelineRecord {
        let object = alert.object
        var record = TimelineRecord(
            .alert, key: "\(key)/\(alert.id)", at: time, about: object.name,
            for: alertAudiences[alert.id] ?? .init(.cluster), "The alert \(alert.kind) \(event)")
        record.entry.stack = object.stack
        record.isRepetitive = true
        if object.type == "service" {
            record.entry.service = object.name
            record.entry.serviceID = object.id
        } else if object.type == "node" {
            record.entry.node = object.name
            record.nodeID = object.id
        }
        return record
    }
}
