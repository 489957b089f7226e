import ControlAPI
import Model
import Planning
import Platform
import Store

/// A problem that one survey of the cluster has found. `AlertTracker` decides when it is listed as an alert.
struct Finding: Sendable, Equatable {
    var alert: Alert
    /// How long the problem must last before it is listed. Nil if it begins no alert and only keeps a listed one from ending: another
    /// finding has the same cause, or the object is recovering.
    var delay: Duration?
    /// A caller sees the alert if it may read objects of this kind with these labels.
    private let kind: AccessPolicy.Kind
    private let labels: [String: String]?

    /// For callers who may read objects of a kind with these labels, or without labels all of them.
    init(
        _ alert: Alert, for kind: AccessPolicy.Kind, with labels: [String: String]? = nil,
        after delay: Duration? = .zero
    ) {
        (self.alert, self.delay, self.kind, self.labels) = (alert, delay, kind, labels)
    }

    /// For callers who may read the object.
    init<Object: LabelledObject>(
        _ alert: Alert, of object: Object, _ snapshot: Snapshot, after delay: Duration? = .zero
    ) {
        self.init(alert, for: Object.accessKind, with: object.accessLabels(in: snapshot), after: delay)
    }

    /// Whether `RouteOverview` has made it.
    var isAboutRoutes: Bool {
        [Alert.Kind.routeProblem, .certificateNotRenewed].contains { $0.rawValue == alert.kind }
    }

    func isShown(in view: AccessView) -> Bool { view.policy?.allows(.read, kind, labels: labels) ?? true }

    /// Makes this finding stand for another one with the same cause, which then begins no alert of its own.
    mutating func cover(_ effect: inout Finding) {
        alert.severity = max(alert.severity, effect.alert.severity)
        effect.delay = nil
    }
}

extension AlertLimits {
    /// The finding with the delay that a user has set for its kind; nil if the kind is turned off.
    func applied(to found: Finding) -> Finding? {
        guard let text = AlertLimit.delays[found.alert.kind].flatMap(given) else { return found }
        guard let delay = Quantity.nanoseconds(text) else { return nil }
        var finding = found
        if finding.delay != nil { finding.delay = .nanoseconds(delay) }
        return finding
    }
}
