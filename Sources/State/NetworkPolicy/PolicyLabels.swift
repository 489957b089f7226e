package import Model
import Platform

/// The labels `martlet.allow.*` and `martlet.deny.stack` of a service.
package struct PolicyLabels: Sendable, Equatable {
    package static let names = [Label.allowFrom, .allowTo, .allowMode, .denyStack].map(\.name)
    /// The rules in one label.
    package static let ruleLimit = 256

    /// A direction without a label has no entry.
    package private(set) var rules: [PolicyDirection: [PolicyRule]] = [:]
    package private(set) var isRecording = false
    package private(set) var stackDenial = PolicySettings.Denial.nothing
    /// The reason to refuse the labels. Wrong entries allow nothing, because an earlier version may have stored them.
    package private(set) var problem: String?

    package init(_ labels: [String: String]?) {
        let own = (labels ?? [:]).filter { $0.key.lowercased().hasPrefix(bytes: "martlet") }
        for (key, value) in own.sorted(by: { $0.key < $1.key }) {
            if let reason = read(key, value.trimmed) { problem = problem ?? "the label \(key.prefix(80)) \(reason)" }
        }
    }

    /// Returns the fault of the label, if it has one.
    private mutating func read(_ key: String, _ value: String) -> String? {
        if let direction = PolicyDirection.allCases.first(where: { $0.label == key }) { return read(direction, value) }
        switch key {
        case Label.allowMode.name:
            isRecording = value == "record"
            return isRecording || value == "enforce" ? nil : "must be enforce or record, not '\(value.prefix(60))'"
        case Label.denyStack.name:
            let denial = PolicySettings.Denial(rawValue: value)
            stackDenial = denial ?? .all
            return denial != nil ? nil : "must be incoming, outgoing, all, record or none, not '\(value.prefix(60))'"
        default:
            let word = key.prefix(80).lowercased()
            let isMeant = ServiceSpec.isPolicyLabel(word) || Self.names.contains { Suggestion.distance(word, $0) <= 2 }
            return isMeant ? "is unknown. Network policies have \(Self.names.joined(separator: ", "))" : nil
        }
    }

    private mutating func read(_ direction: PolicyDirection, _ value: String) -> String? {
        rules[direction] = []
        if value == "none" { return nil }
        let words = value.utf8.split { ", \t\r\n".utf8.contains($0) }.map { String(decoding: $0, as: UTF8.self) }
        if words.isEmpty { return "is empty. Write 'none' to allow no connections" }
        if words.count > Self.ruleLimit { return "has more than \(Self.ruleLimit) entries" }
        rules[direction] = words.compactMap { PolicyRule($0) }
        return words.first { PolicyRule($0) == nil }.map {
            "has the invalid entry '\($0.prefix(80))'. Write PEER or PEER:PORT, such as web:5432, stack, proxy:80, "
                + "label.role=backup or 10.0.0.0/8:53/udp"
        }
    }
}
