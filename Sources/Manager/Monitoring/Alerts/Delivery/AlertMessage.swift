import ControlAPI
import Model
import Platform

/// The beginnings and ends of alerts, and the news, that one receiver gets in one request or mail. A ping has none.
struct AlertMessage: Sendable, Equatable {
    struct Event: Sendable, Equatable {
        let alert: Alert
        /// Nil for the beginning.
        let endedAt: Timestamp?

        /// `Critical`, `Warning`, `Resolved` or `News`.
        var label: String {
            alert.news != nil
                ? "News" : endedAt != nil ? "Resolved" : alert.severity == .critical ? "Critical" : "Warning"
        }

        /// `firing`, `resolved` or `news`.
        var status: String { alert.news != nil ? "news" : endedAt == nil ? "firing" : "resolved" }

        /// One line for people.
        var text: String {
            let isEnd = endedAt != nil && alert.news == nil
            return Terminal.harmless(
                "\(label): " + (isEnd ? "\(alert.kind) \(alert.object.name) (was: \(alert.reason))" : alert.text))
        }
    }

    let receiver: AlertReceiver
    let events: [Event]
    /// One line for each event, escaped for the receiver.
    let lines: [String]

    /// Takes as many of the events as fit into one message to this receiver, and at least the first.
    init(receiver: AlertReceiver, events: [Event]) {
        let all = events.map(\.text)
        self.receiver = receiver
        lines = ChatStyle(receiver.format)?.fit(all) ?? all
        self.events = Array(events.prefix(lines.count))
    }

    /// The highest severity of the alerts that begin; nil if none does.
    var severity: Alert.Severity? { events.filter { $0.endedAt == nil }.map(\.alert.severity).max() }

    /// One line about the most urgent event: `Critical: node-down host3 (and 2 more)`.
    var title: String {
        guard let event = events.first(where: { $0.endedAt == nil && $0.alert.severity == severity }) ?? events.first
        else { return "" }
        let more = events.count > 1 ? " (and \(events.count - 1) more)" : ""
        let name = event.alert.object == .cluster ? "" : " \(event.alert.object.name)"
        return Terminal.harmless("\(event.label): \(event.alert.kind)\(name)\(more)")
    }

    var text: String { lines.joined(separator: "\n") }
}
