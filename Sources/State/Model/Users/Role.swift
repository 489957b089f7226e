import Platform

/// A ready policy for a user or a token.
public struct Role: Codable, Sendable, Hashable, CustomStringConvertible {
    /// The roles, from the weakest to the strongest.
    public enum Name: String, Codable, Sendable, CaseIterable {
        /// Has no rights in the cluster, and can visit the routes that list the user.
        case guest
        case viewer, deployer, admin
    }

    /// All kinds but secrets.
    private static let visibleKinds: [AccessPolicy.Kind] = [
        .service, .task, .node, .network, .config, .container, .image, .volume, .key, .session, .catalog, .cluster,
    ]
    private static let deployedKinds: [AccessPolicy.Kind] = [
        .service, .task, .network, .secret, .config, .container, .image, .volume,
    ]

    public var name: Name
    /// The stacks to which a viewer or a deployer is limited; nil for all.
    public var stacks: [String]?
    /// The domains that the routes of these stacks may use.
    public var domains: [String]?

    public init(_ name: Name, stacks: [String] = [], domains: [String] = []) {
        self.name = name
        self.stacks = stacks.isEmpty ? nil : stacks
        self.domains = domains.isEmpty ? nil : domains
    }

    /// `deployer of shop, blog`
    public var description: String { name.rawValue + (stacks.map { " of " + $0.joined(separator: ", ") } ?? "") }

    /// Whether it has this access to the images of all stacks.
    public func reachesAllImages(_ access: AccessPolicy.Access) -> Bool {
        stacks == nil && AccessPolicy([self]).allows(access, .image)
    }

    /// The rules of its policy.
    ///
    /// - Parameter git: gives the host that a push gives each stack.
    func rules(git: GitSettings?) -> [AccessPolicy.Rule] {
        switch (name, stacks) {
        case (.guest, _): return []
        case (.admin, _): return [.init(kind: .any, access: .admin)]
        case (.viewer, nil): return Self.visibleKinds.map { .init(kind: $0, access: .read) }
        case (.deployer, nil):
            return Self.deployedKinds.map { .init(kind: $0, access: .write) }
                + Self.visibleKinds.filter { !Self.deployedKinds.contains($0) }.map { .init(kind: $0, access: .read) }
        case (.viewer, let stacks?):
            return stacks.map { Self.rule(.read, for: $0) } + [.init(kind: .node, access: .read)]
        case (.deployer, let stacks?):
            let own = stacks.map { stack in
                var rule = Self.rule(.write, for: stack)
                let all = (domains ?? []) + [git?.host(of: stack)].compactMap(\.self)
                rule.domains = all.isEmpty ? nil : all
                return rule
            }
            return own + [.init(kind: .node, access: .read), .init(kind: .image, access: .write)]
        }
    }

    private static func rule(_ access: AccessPolicy.Access, for stack: String) -> AccessPolicy.Rule {
        .init(kind: .any, access: access, labels: ["\(StackLabel.name)=\(stack)"])
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case stacks = "Stacks"
        case domains = "Domains"
    }
}

extension AccessPolicy {
    /// The policy that allows what any of the roles allows.
    ///
    /// - Parameter git: with it, a deployer of a stack may also use the host that a push gives this stack.
    public init(_ roles: [Role], git: GitSettings? = nil) {
        var seen: Set<Rule> = []
        self.init(rules: roles.flatMap { $0.rules(git: git) }.filter { seen.insert($0).inserted })
    }
}

extension AccessPolicy {
    /// The policy with each rule for a stack repeated for the previews and copies of that stack.
    ///
    /// - Parameters:
    ///   - git: a rule that allows the host which a push gives its stack also allows those of the previews.
    ///   - children: returns the names of the previews and copies of a stack.
    public func including(git: GitSettings?, _ children: (_ stack: String) -> [String]) -> AccessPolicy {
        var policy = self
        for rule in rules {
            guard let stack = rule.stack else { continue }
            policy.rules += children(stack).map { child in
                var copy = rule
                copy.labels = rule.labels?.map {
                    $0 == "\(StackLabel.name)=\(stack)" ? "\(StackLabel.name)=\(child)" : $0
                }
                if let host = git?.host(of: stack), rule.domains?.contains(host) == true {
                    copy.domains? += [git?.host(of: child)].compactMap(\.self)
                }
                return copy
            }
        }
        return policy
    }
}

extension AccessPolicy.Rule {
    /// The stack that its labels limit it to.
    public var stack: String? {
        labels?.lazy.compactMap { $0.after(bytes: StackLabel.name + "=") }.first.map(String.init)
    }
}
