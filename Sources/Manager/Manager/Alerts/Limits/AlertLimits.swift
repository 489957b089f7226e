internal import LogStore
internal import Model
internal import Platform
internal import Store

/// The limits and times of the alerts about one object: from its labels, else from the cluster's settings, else the defaults.
struct AlertLimits {
    /// A label is this prefix and the name of a limit.
    static let labelPrefix = "martlet.alert."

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
        if !labels.isEmpty, limit.scope != .settings, let text = labels[Self.labelPrefix + limit.name],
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

    /// The finding with the delay that a user has set for its kind; nil if the kind is turned off.
    func applied(to found: Finding) -> Finding? {
        guard let text = AlertLimit.delays[found.alert.kind].flatMap(given) else { return found }
        guard let delay = Quantity.nanoseconds(text) else { return nil }
        var finding = found
        if finding.delay != nil { finding.delay = .nanoseconds(delay) }
        return finding
    }
}

extension AlertLimits {
    private static let quotedCharacters = 80

    /// - Throws: `Refusal` for a name that is no setting, or a value that it does not take.
    static func check(setting name: String, _ value: String?) throws(Refusal) {
        try check(name, value, prefix: "", in: [.settings, .settingsAndNodes, .settingsAndServices])
    }

    /// - Throws: `Refusal` that names a wrong label.
    static func check(_ spec: ServiceSpec) throws(Refusal) {
        try check(labels: spec.labels, in: [.settingsAndServices, .services])
        let (text, regex) = (labelPrefix + AlertLimit.logText.name, labelPrefix + AlertLimit.logRegex.name)
        guard let pattern = spec.labels?[regex] else { return }
        guard spec.labels?[text] == nil else {
            throw Refusal(.invalid, "the label \(regex) cannot be used with \(text)")
        }
        var search = LogSearch()
        search.text = pattern
        search.isRegex = true
        do { _ = try TextPattern(of: search) } catch { throw Refusal(.invalid, "the label \(regex): \(error)") }
    }

    /// - Throws: `Refusal` that names a wrong label.
    static func check(_ spec: NodeSpec) throws(Refusal) { try check(labels: spec.labels, in: [.settingsAndNodes]) }

    private static func check(labels: [String: String]?, in scopes: [AlertLimit.Scope]) throws(Refusal) {
        for label in (labels ?? [:]).keys.sorted() {
            guard let name = label.after(bytes: labelPrefix) else { continue }
            try check(String(name), labels?[label], prefix: labelPrefix, in: scopes)
        }
    }

    private static func check(_ name: String, _ value: String?, prefix: String, in scopes: [AlertLimit.Scope])
        throws(Refusal)
    {
        let subject = "the \(prefix.isEmpty ? "setting" : "label") \(prefix)\(name.prefix(quotedCharacters))"
        guard let limit = AlertLimit.all.first(where: { $0.name == name }) else {
            let known = AlertLimit.all.filter { scopes.contains($0.scope) }.map(\.name)
            let meant = Suggestion.nearest(to: String(name.prefix(quotedCharacters)), among: known)
            throw Refusal(
                .invalid,
                "\(subject) is unknown. "
                    + (meant.map { "Did you mean \(prefix)\($0)?" } ?? "'clusterctl alert configure' lists the names"))
        }
        guard scopes.contains(limit.scope) else {
            let place =
                switch limit.scope {
                case .settings: "Set \(name) with 'clusterctl alert configure'"
                case .settingsAndNodes: "Give a node the label \(labelPrefix)\(name)"
                case .settingsAndServices, .services: "Give a service the label \(labelPrefix)\(name)"
                }
            throw Refusal(.invalid, "\(subject) has no effect here. \(place)")
        }
        if let value, !limit.accepts(value) {
            throw Refusal(.invalid, "\(subject) must be \(limit.expectation), not '\(value.prefix(quotedCharacters))'")
        }
    }
}
