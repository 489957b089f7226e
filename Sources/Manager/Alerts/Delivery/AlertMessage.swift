internal import Model
internal import Platform

/// The beginnings and ends of alerts that one receiver gets in one request or mail. A ping has none.
struct AlertMessage: Sendable, Equatable {
    struct Event: Sendable, Equatable {
        let alert: Alert
        /// Nil for the beginning.
        let endedAt: Timestamp?

        /// `Critical`, `Warning` or `Resolved`.
        var label: String { endedAt != nil ? "Resolved" : alert.severity == .critical ? "Critical" : "Warning" }
    }

    let receiver: AlertReceiver
    let events: [Event]

    /// The highest severity of the alerts that begin; nil if all end.
    var severity: Alert.Severity? { events.filter { $0.endedAt == nil }.map(\.alert.severity).max() }

    /// One line about the most urgent event: `Critical: node-down host3 (and 2 more)`.
    var title: String {
        guard let event = events.first(where: { $0.endedAt == nil && $0.alert.severity == severity }) ?? events.first
        else { return "" }
        let more = events.count > 1 ? " (and \(events.count - 1) more)" : ""
        let name = event.alert.object == .cluster ? "" : " \(event.alert.object.name)"
        return Terminal.harmless("\(event.label): \(event.alert.kind)\(name)\(more)")
    }

    /// One line for each event.
    var text: String {
        events.map { event in
            let alert = event.alert
            return "\(event.label): "
                + (event.endedAt == nil ? alert.text : "\(alert.kind) \(alert.object.name) (was: \(alert.reason))")
        }.joined(separator: "\n")
    }
}
