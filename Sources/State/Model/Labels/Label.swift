import Platform

/// The declaration of a label, or of a family of labels. Validation, permissions, copies and the manual's reference read it.
package struct Label: Sendable, CustomStringConvertible {
    /// The kind of object that has a label. A file is a secret or a config.
    package enum Object: Sendable { case service, cluster, node, volume, file }

    /// The values that a service may give a label.
    package enum Syntax: Sendable {
        /// The code that acts on the label parses it, often together with others.
        case parsed
        /// Names of services, separated by commas, each with an optional `:OPTION`. A preview rewrites them.
        case services
        /// Those that pass the test. The text completes "the label must be".
        case matching(String, @Sendable (String) -> Bool)

        static let flag: Syntax = oneOf(["true", "false"])

        static func oneOf(_ words: [String]) -> Syntax {
            .matching(words.dropLast().joined(separator: ", ") + " or \(words.last ?? "")") { words.contains($0) }
        }

        static func number(_ expected: String, _ range: ClosedRange<Int>) -> Syntax {
            .matching(expected) { Int($0).map(range.contains) == true }
        }

        static func duration(_ expected: String, _ accepts: @escaping @Sendable (Duration) -> Bool) -> Syntax {
            .matching(expected) { Quantity.nanoseconds($0).map { accepts(.nanoseconds($0)) } == true }
        }

        static func limit(_ kind: DiscoveryLimits.Kind) -> Syntax {
            .matching(kind == .size ? "a size such as 64m" : "a positive number") { kind.parse($0) != nil }
        }
    }

    /// What becomes of a label in the copies of its service.
    package enum InCopies: Sendable, Equatable {
        case kept, dropped
        case only(Set<CopyKind>)
        /// A service with it can have no preview. The other copies drop it.
        case refused
    }

    package static let namespace: String = "martlet."
    package static let scalePrefix: String = "martlet.scale."
    /// The limit of `updateKeep`.
    package static let longestKeep: Duration = .seconds(7 * 86_400)

    /// A final `*` stands for any text, and makes it a family.
    package let name: String
    package let syntax: Syntax
    /// They decide which permissions its author needs.
    package let powers: Set<SettingRights.Power>
    package let inCopies: InCopies
    /// Its row in the manual's reference, in Markdown.
    package let summary: String
    package private(set) var object: Object = .service

    /// A label of services. No parameter has a default, so that each label needs these decisions.
    init(_ name: String, _ syntax: Syntax, _ powers: Set<SettingRights.Power>, _ inCopies: InCopies, _ summary: String)
    {
        self.name = name
        self.syntax = syntax
        self.powers = powers
        self.inCopies = inCopies
        self.summary = summary
    }

    /// A label of other objects. It has no effect on a service.
    init(_ name: String, on object: Object, _ summary: String) {
        self.init(name, .parsed, [], .dropped, summary)
        self.object = object
    }

    package var description: String { name }
    package var isFamily: Bool { name.hasSuffix("*") }
    /// What the names of a family begin with.
    package var prefix: String { isFamily ? String(name.dropLast()) : name }

    /// Whether a copy of this kind has the label.
    package func isKept(in copy: CopyKind) -> Bool {
        if case .only(let kinds) = inCopies { kinds.contains(copy) } else { inCopies == .kept }
    }

    /// Its value in these labels. An invalid one, which an earlier version may have stored, counts as absent.
    package func value(in labels: [String: String]?) -> String? {
        guard let text = labels?[name], case .matching(_, let accepts) = syntax else { return labels?[name] }
        return accepts(text) ? text : nil
    }

    /// The message for the first of a service's labels with an invalid value; nil if there is none.
    package static func mistake(in labels: [String: String]?) -> String? {
        for (key, text) in (labels ?? [:]).sorted(by: { $0.key < $1.key }) {
            guard case .matching(let expected, let accepts)? = declaration(of: key)?.syntax, !accepts(text) else {
                continue
            }
            return "the label \(key) must be \(expected), not '\(text.prefix(60))'"
        }
        return nil
    }

    static func isPath(_ text: String, bytes: Int, without banned: String = "") -> Bool {
        text.hasPrefix(bytes: "/") && text.utf8.count <= bytes
            && text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !banned.utf8.contains($0) }
    }
}
