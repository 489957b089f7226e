import HTTP
import Model
import Platform

/// Consul's rules as a policy of the cluster. What the cluster has no word for is refused.
struct ConsulRules {
    private var rules: [AccessPolicy.Rule] = []
    /// Rights to all services, nodes and so on, which the cluster has as a single one, `catalog`.
    private var catalog: [(name: String, access: AccessPolicy.Access)] = []

    /// - Throws: `HTTPError` that names the rule: 501 for what is valid in Consul.
    static func policy(of text: String) throws(HTTPError) -> AccessPolicy {
        var rules = ConsulRules()
        for entry in try RuleReader.entries(of: text) {
            switch entry.value {
            case .text(let access): try rules.add(entry.name, access)
            case .block(let blocks): for block in blocks { try rules.add(entry.name, block) }
            }
        }
        try rules.addCatalog()
        let policy = AccessPolicy(rules: rules.rules)
        try check(policy)
        return policy
    }

    /// - Throws: `HTTPError` 400 or 501 where the rules are too many, or would mean something else in Consul.
    static func check(_ policy: AccessPolicy) throws(HTTPError) {
        guard policy.rules.count <= AccessPolicy.ruleLimit else {
            throw HTTPError(.badRequest, "a token or policy can have at most \(AccessPolicy.ruleLimit) rules")
        }
        for rule in policy.rules where rule.kind == .key || rule.part != nil {
            guard let name = rule.key ?? rule.prefix else { continue }
            // In Consul, the longest match decides. Here, each rule adds to the others.
            let isWider = policy.rules.contains { other in
                // The right to all services has that to all nodes and queries in it anyway.
                let isOfAll = other.part == nil && (rule.part == .service || rule.part == .session)
                guard other.kind == rule.kind, other.part == rule.part || isOfAll else { return false }
                return other.key == nil && other.labels == nil && other.access > rule.access
                    && name.hasPrefix(bytes: other.prefix ?? "")
            }
            guard !isWider else {
                throw HTTPError(
                    .notImplemented,
                    "the rule for '\(name.prefix(200))' is an exception from a rule with more permissions, "
                        + "which is not supported. Give these permissions to single prefixes instead")
            }
        }
    }

    /// `operator = "read"`
    private mutating func add(_ resource: String, _ access: String) throws(HTTPError) {
        let access = try Self.access(access, of: resource)
        switch resource {
        case "operator": rules.append(.init(kind: .cluster, access: access))
        case "acl" where access == .write: rules.append(.init(kind: .cluster, access: .admin))
        case "acl":
            throw HTTPError(.notImplemented, "acl = \"read\" is not supported. Use \"write\", or leave it out")
        default: throw Self.unsupported(resource)
        }
    }

    /// `key_prefix "app/" { policy = "write" }`
    private mutating func add(_ resource: String, _ block: RuleReader.Entry) throws(HTTPError) {
        let title = "\(resource) \"\(block.name.prefix(200))\""
        guard case .block(let settings) = block.value else {
            throw HTTPError.refusal("Invalid Rules: \(title) needs { policy = \"read\" } or \"write\"")
        }
        var access: AccessPolicy.Access?
        for setting in settings {
            guard setting.name == "policy", case .text(let text) = setting.value else {
                throw HTTPError(
                    .notImplemented, "'\(setting.name.prefix(200))' of \(title) is not supported. Leave it out")
            }
            access = try Self.access(text, of: title)
        }
        guard let access else { throw HTTPError.refusal("Invalid Rules: \(title) has no policy") }
        switch (resource, block.name) {
        case ("key_prefix", let prefix):
            rules.append(.init(kind: .key, access: access, prefix: prefix.isEmpty ? nil : prefix))
        case ("key", ""):
            throw HTTPError.refusal("Invalid Rules: \(title) matches no key. Use key_prefix \"\" for all keys")
        case ("key", let key): rules.append(.init(kind: .key, access: access, key: key))
        case ("session_prefix", ""): rules.append(.init(kind: .session, access: access))
        case ("service_prefix", ""), ("node_prefix", ""), ("agent_prefix", ""), ("event_prefix", ""),
            ("query_prefix", ""):
            catalog.append((resource, access))
        case ("event", _), ("event_prefix", _):
            throw HTTPError(
                .notImplemented,
                "\(title) is not supported: there are no permissions for a single event. Use event_prefix \"\"")
        default: rules.append(try Self.rule(resource, block.name, access))
        }
    }

    /// `service "web"`, `service_prefix "web-"`
    private static func rule(
        _ resource: String, _ name: String, _ access: AccessPolicy.Access
    ) throws(HTTPError) -> AccessPolicy.Rule {
        let (word, ending) = resource.cut(byte: "_")
        guard let part = AccessPolicy.Part(rawValue: String(word)), ending == nil || ending == "prefix" else {
            throw unsupported(resource)
        }
        if ending != nil { return .init(kind: part.kind, access: access, prefix: name, part: part) }
        guard !name.isEmpty else {
            throw HTTPError.refusal(
                "Invalid Rules: \(resource) \"\" matches nothing. Use \(resource)_prefix \"\" for all of them")
        }
        return .init(kind: part.kind, access: access, key: name, part: part)
    }

    /// The right to all services has that to all nodes, agents, events and queries in it. What goes beyond it has rules of its own.
    private mutating func addCatalog() throws(HTTPError) {
        let services = catalog.filter { $0.name == "service_prefix" }.map(\.access).max()
        if let services { rules.append(.init(kind: .catalog, access: services)) }
        for (name, access) in catalog where services.map({ access > $0 }) ?? true {
            guard name != "event_prefix" else {
                throw HTTPError(
                    .notImplemented,
                    "\(name) \"\" with policy \"\(access.rawValue)\" needs the same for service_prefix \"\": "
                        + "the cluster has one permission for services and events")
            }
            rules.append(try Self.rule(name, "", access))
        }
    }

    private static func access(_ text: String, of resource: String) throws(HTTPError) -> AccessPolicy.Access {
        switch text {
        case "read", "list": return .read
        case "write": return .write
        case "deny":
            throw HTTPError(
                .notImplemented,
                "\"deny\" for \(resource) is not supported. Leave it out: what no rule allows is denied")
        default:
            throw HTTPError.refusal(
                "Invalid Rules: the policy of \(resource) must be \"read\" or \"write\", not \"\(text.prefix(64))\"")
        }
    }

    private static func unsupported(_ resource: String) -> HTTPError {
        HTTPError(
            .notImplemented,
            "'\(resource.prefix(64))' is not supported in Rules. These are: key, service, node, agent, query and session, each "
                + "also with _prefix, event_prefix, operator and acl")
    }
}
