import Platform

/// A constraint that cannot be read: which, why, and what would be right.
public struct ConstraintError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The kind of mistake.
    public enum Reason: Sendable, Equatable {
        case tooLong
        case tooMany
        case noOperator
        case badKey(String)
        case badValue(String)
        case noVersion(String)
        case unknownKey(String)
    }

    public let constraint: String
    public let reason: Reason

    public init(constraint: String, reason: Reason) {
        self.constraint = constraint
        self.reason = reason
    }

    public var description: String {
        switch reason {
        case .tooLong: "constraint '\(constraint)' is longer than \(Constraint.maximumLength) bytes"
        case .tooMany: "more than \(ConstraintSet.maximumCount) constraints"
        case .noOperator: "constraint '\(constraint)': expected one operator of ==, !=, <, <=, >, >=, =~"
        case .badKey(let key): "constraint '\(constraint)': key '\(key)' is invalid"
        case .badValue(let value): "constraint '\(constraint)': value '\(value)' is invalid"
        case .noVersion(let value):
            "constraint '\(constraint)': '\(value)' is not a number or version, which <, <=, > and >= compare"
        case .unknownKey(let key):
            "constraint '\(constraint)': unknown key '\(key)'. Did you mean '\(Self.suggestion(for: key))'? There are node.id, "
                + "node.hostname, node.role, node.platform.os, node.platform.arch, node.labels.NAME and engine.labels.NAME"
        }
    }

    /// The key that was probably meant: most are labels of nodes.
    public static func suggestion(for key: String) -> String {
        if let corrected = withoutTypo(key) { return corrected }
        var name = key
        for prefix in ["node.labels.", "node.label.", "labels.", "label.", "node."]
        where folded(name).hasPrefix(prefix) && name.utf8.count > prefix.utf8.count {
            name = String(name.dropFirst(prefix.utf8.count))
            break
        }
        for prefix in ["engine.labels.", "engine.label.", "engine."]
        where folded(key).hasPrefix(prefix) && key.utf8.count > prefix.utf8.count {
            return "engine.labels.\(key.dropFirst(prefix.utf8.count))"
        }
        return switch folded(name) {
        case "id": "node.id"
        case "hostname", "host", "name": "node.hostname"
        case "role": "node.role"
        case "os", "platform": "node.platform.os"
        case "arch", "architecture": "node.platform.arch"
        default: "node.labels.\(name)"
        }
    }

    /// The key with its fixed words spelled right; nil if it is not near any.
    private static func withoutTypo(_ key: String) -> String? {
        let words = key.split(byte: ".").map(String.init)
        if let index = words.dropLast().prefix(2).firstIndex(where: { Suggestion.distance(folded($0), "labels") <= 2 })
        {
            let owner = Suggestion.distance(folded(words[0]), "engine") <= 2 ? "engine" : "node"
            return ([owner, "labels"] + words[(index + 1)...]).joined(separator: ".")
        }
        return ["node.hostname", "node.role", "node.platform.os", "node.platform.arch"].first {
            Suggestion.distance(folded(key), $0) <= 1
        }
    }
}
