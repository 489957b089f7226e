import ControlAPI
import LogStore
import Model
import Planning
import Platform
import Store

extension AlertLimits {
    private static let quotedCharacters = 80

    /// - Throws: `Refusal` for a name that is no setting, or a value that it does not take.
    static func check(setting name: String, _ value: String?) throws(Refusal) {
        try check(name, value, prefix: "", in: [.settings, .settingsAndNodes, .settingsAndServices])
    }

    /// - Throws: `Refusal` that names a wrong label.
    static func check(_ spec: ServiceSpec) throws(Refusal) {
        try check(labels: spec.labels, in: [.settingsAndServices, .services])
        let (text, regex) = (
            Label.alerts.prefix + AlertLimit.logText.name, Label.alerts.prefix + AlertLimit.logRegex.name
        )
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
            guard let name = label.after(bytes: Label.alerts.prefix) else { continue }
            try check(String(name), labels?[label], prefix: Label.alerts.prefix, in: scopes)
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
                case .settingsAndNodes: "Give a node the label \(Label.alerts.prefix)\(name)"
                case .settingsAndServices, .services: "Give a service the label \(Label.alerts.prefix)\(name)"
                }
            throw Refusal(.invalid, "\(subject) has no effect here. \(place)")
        }
        if let value, !limit.accepts(value) {
            throw Refusal(.invalid, "\(subject) must be \(limit.expectation), not '\(value.prefix(quotedCharacters))'")
        }
    }
}
