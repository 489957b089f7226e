public import DockerAPI
import Platform

/// The rights of a token: any one of its rules is enough, and nothing else is allowed.
public struct AccessPolicy: Codable, Sendable, Hashable {
    /// The kind of object that a call is about.
    public enum Kind: String, Codable, Sendable, CaseIterable {
        case any = "*"
        case service, task, node, network, secret, config, container, image, volume
        /// Keys and sessions of the key-value store.
        case key, session
        /// What Consul's clients register and look up: nodes, services, checks and events. Whoever may do something with services of
        /// the cluster may do the same with these.
        case catalog
        /// The cluster itself: tokens, certificates, backups, membership; and what a node says of itself.
        case cluster

        public init(from decoder: any Decoder) throws {
            self = try decoder.word(among: Self.allCases)
        }

        /// Whether its objects carry labels that users give: a task and its container have those of the service.
        public var isLabelled: Bool {
            switch self {
            case .service, .task, .node, .network, .secret, .config, .container, .volume: true
            case .any, .image, .key, .session, .catalog, .cluster: false
            }
        }
    }

    /// Each holds the ones before it.
    public enum Access: String, Codable, Sendable, CaseIterable, Comparable {
        case read, write, admin

        public init(from decoder: any Decoder) throws {
            self = try decoder.word(among: Self.allCases)
        }

        private var order: Int { self == .read ? 0 : self == .write ? 1 : 2 }
        public static func < (left: Access, right: Access) -> Bool { left.order < right.order }
    }

    /// What the name in a rule for Consul's clients is that of. A session is named by its node.
    public enum Part: String, Codable, Sendable, CaseIterable {
        case service, node, agent, query, session

        public init(from decoder: any Decoder) throws {
            self = try decoder.word(among: Self.allCases)
        }

        /// The kind that covers all of them.
        public var kind: Kind { self == .session ? .session : .catalog }
    }

    /// One thing that is allowed.
    public struct Rule: Codable, Sendable, Hashable {
        public var kind: Kind
        public var access: Access
        /// Of keys, or of what `part` says: only those whose names begin so, byte by byte.
        public var prefix: String?
        /// Of keys, or of what `part` says: only this one.
        public var key: String?
        /// Of objects: only those that carry all of these, `key=value` or `key` alone.
        public var labels: [String]?
        /// Of the catalog and of sessions: only what `prefix` or `key` names, one of which is set then.
        public var part: Part?
        /// The domains that routes may use, including their subdomains. Only rules for services with labels have them.
        public var domains: [String]?

        public init(
            kind: Kind, access: Access, prefix: String? = nil, key: String? = nil, labels: [String]? = nil,
            part: Part? = nil
        ) {
            self.kind = kind
            self.access = access
            self.prefix = prefix
            self.key = key
            self.labels = labels
            self.part = part
        }

        /// Whether it is about the kind and grants so much, whatever keys or labels it names.
        public func allows(_ access: Access, _ kind: Kind) -> Bool {
            let isAbout = self.kind == kind || self.kind == .any || (self.kind == .service && kind == .catalog)
            return isAbout && self.access >= access
        }

        fileprivate func covers(_ access: Access, _ part: Part, named name: String) -> Bool {
            guard self.part == part, self.access >= access else { return false }
            if let key { return name.hasSameBytes(as: key) }
            return prefix.map { name.hasPrefix(bytes: $0) } ?? false
        }
    }

    public static let ruleLimit = 64

    public var rules: [Rule]
    /// The isolation that the token's containers, services and builds get. Only `admin` may choose another.
    public var require: Isolation?

    public init(rules: [Rule]) { self.rules = rules }

    /// - Parameters:
    ///   - key: the key, or the prefix of all keys, that the call is about; nil if it may be about any.
    ///   - isSingle: whether the call is about this key alone.
    ///   - labels: those of the object that the call is about; nil if it may be about any.
    public func allows(
        _ access: Access, _ kind: Kind, key: String? = nil, isSingle: Bool = false, labels: [String: String]? = nil
    ) -> Bool {
        rules.contains { rule in
            guard rule.allows(access, kind) else { return false }
            if let only = rule.key { return kind == .key && isSingle && key?.hasSameBytes(as: only) == true }
            if let prefix = rule.prefix { return kind == .key && key?.utf8.starts(with: prefix.utf8) == true }
            guard let wanted = rule.labels else { return true }
            guard kind.isLabelled, let labels else { return false }
            return wanted.allSatisfy { LabelSelector.matches($0, labels) }
        }
    }

    /// Whether it is allowed with the service, node or query of this name, or with sessions of the node of this name.
    public func allows(_ access: Access, _ part: Part, named name: String) -> Bool {
        allows(access, part.kind) || rules.contains { $0.covers(access, part, named: name) }
    }

    /// Whether it allows all that a rule with a `key` or a `prefix` allows.
    public func includes(_ wanted: Rule) -> Bool {
        let name = wanted.key ?? wanted.prefix ?? ""
        guard let part = wanted.part else {
            return allows(wanted.access, wanted.kind, key: name, isSingle: wanted.key != nil)
        }
        // A rule for one name covers no prefix.
        return AccessPolicy(rules: rules.filter { $0.key == nil || wanted.key != nil })
            .allows(wanted.access, part, named: name)
    }

    /// Whether a service with these labels may have a route on this host.
    public func allows(routeOn host: RouteHost, labels: [String: String]) -> Bool {
        if host.isPattern { return allows(.admin, .service) }
        return allows(.write, .service) || domains(for: labels).contains(where: host.isWithin)
    }

    /// The domains that the rules for a service with these labels list, in lower case.
    public func domains(for labels: [String: String]) -> [String] {
        rules.filter { AccessPolicy(rules: [$0]).allows(.write, .service, labels: labels) }
            .flatMap { $0.domains ?? [] }.compactMap { RouteHost($0)?.text }
    }

    /// Whether there are labels with which an object of this kind would be allowed.
    public func mayAllow(_ access: Access, _ kind: Kind) -> Bool {
        kind.isLabelled && rules.contains { $0.allows(access, kind) && $0.prefix == nil && $0.key == nil }
    }

    /// Whether a rule is about single services, nodes, queries or sessions: managers of former versions would allow none of them.
    public var namesParts: Bool { rules.contains { $0.part != nil } }
}

extension Decoder {
    /// Decodes one of several words. The error lists them, as users write policies by hand.
    fileprivate func word<Word: RawRepresentable<String>>(among words: [Word]) throws -> Word {
        let text = try singleValueContainer().decode(String.self)
        if let word = Word(rawValue: text) { return word }
        let list = words.map(\.rawValue).joined(separator: ", ")
        throw DecodingError.dataCorrupted(
            .init(codingPath: codingPath, debugDescription: "must be one of \(list), not '\(text.prefix(64))'"))
    }
}
