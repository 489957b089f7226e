import Model
import Platform
import Store

/// The limits and times of the alerts about one object: from its labels, else from the cluster's settings, else the defaults.
struct AlertLimits {
    private let settings: [String: String]
    private var labels: [String: String] = [:]

    /// The limits of an object without labels.
    init(_ snapshot: Snapshot) {
        settings = (snapshot.read(AlertSettings.self, AlertSettings.onlyID, \.limits) ?? nil) ?? [:]
    }

    /// The limits of a service or node with these labels.
    func with(_ labels: [String: String]?) -> AlertLimits {
        var limits = self
        limits.labels = labels ?? [:]
        return limits
    }

    /// The value that a user has set; nil for the default. A label that an earlier version has stored may be invalid, and is ignored.
    func given(_ limit: AlertLimit) -> String? {
        if !labels.isEmpty, limit.scope != .settings, let text = labels[Label.alerts.prefix + limit.name],
            limit.accepts(text)
        {
            return text
        }
        return settings[limit.name].flatMap { limit.accepts($0) ? $0 : nil }
    }

    func text(_ limit: AlertLimit) -> String { given(limit) ?? limit.defaultValue }

    func duration(_ limit: AlertLimit) -> Duration { .nanoseconds(Quantity.nanoseconds(text(limit)) ?? 0) }

    func count(_ limit: AlertLimit) -> Int { Int(text(limit)) ?? 1 }

    /// A percentage as a fraction; nil for `off`.
    func share(_ limit: AlertLimit) -> Double? { AlertLimit.percentage(text(limit)).map { $0 / 100 } }

    /// How long a problem must last before it is listed; nil if the kind is turned off.
    func delay(of kind: Alert.Kind) -> Duration? {
        guard let limit = AlertLimit.delays[kind.rawValue] else { return .zero }
        return Quantity.nanoseconds(text(limit)).map { .nanoseconds($0) }
    }
}
