import Model
import Platform

/// A token's policy in the language of Consul's rules. What Consul has no word for is a comment.
enum PolicyRules {
    static func text(_ policy: AccessPolicy) -> String {
        policy.rules.map(text).joined(separator: "\n")
    }

    private static func text(_ rule: AccessPolicy.Rule) -> String {
        let access = rule.access == .read ? "read" : "write"
        func all(_ resources: String...) -> String {
            resources.map { "\($0)_prefix \(JSON.quoted("")) { policy = \"\(access)\" }" }.joined(separator: "\n")
        }
        if let part = rule.part {
            let name =
                rule.key.map { "\(part.rawValue) \(JSON.quoted($0))" }
                ?? "\(part.rawValue)_prefix \(JSON.quoted(rule.prefix ?? ""))"
            return "\(name) { policy = \"\(access)\" }"
        }
        // Consul has no labels: a rule without them would allow more.
        let labels = rule.labels.map { " with \($0.joined(separator: ", "))" } ?? ""
        switch rule.kind {
        case .key:
            let name =
                rule.key.map { "key \(JSON.quoted($0))" } ?? "key_prefix \(JSON.quoted(rule.prefix ?? ""))"
            return "\(name) { policy = \"\(access)\" }"
        case .session: return all("session")
        case .service where labels.isEmpty, .catalog: return all("service", "node", "agent", "event", "query")
        case .cluster: return "operator = \"\(access)\"" + (rule.access == .admin ? "\nacl = \"write\"" : "")
        case .any where labels.isEmpty:
            return all("key", "session", "service", "node", "agent", "event", "query") + "\noperator = \"\(access)\""
                + (rule.access == .admin ? "\nacl = \"write\"" : "")
        default: return "# \(rule.access.rawValue) of \(rule.kind.rawValue)\(labels.filter { $0 != "\n" })"
        }
    }
}
