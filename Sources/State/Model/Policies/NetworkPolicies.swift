public import Platform

/// The network policies of the cluster. Every node gets all of them, because the nodes at both ends of a connection judge it.
public struct NetworkPolicies: Codable, Sendable, Equatable {
    /// Every service, sorted by ID. Those without restrictions are peers of the others.
    public var services: [ServicePolicy]
    /// The addresses that no container may reach.
    public var blocked: [AddressRange]

    public init(services: [ServicePolicy] = [], blocked: [AddressRange] = []) {
        (self.services, self.blocked) = (services, blocked)
    }

    /// The difference between two states of the policies. Nil stands for a cluster without any.
    public struct Changes: Codable, Sendable, Equatable {
        /// The new and changed services, and all blocked addresses; nil if no policy is left.
        var changed: NetworkPolicies?
        var removedServices: [String] = []

        /// Nil if both are the same.
        public init?(from old: NetworkPolicies?, to new: NetworkPolicies?) {
            if old == new { return nil }
            guard let new else { return }
            var before = (old ?? NetworkPolicies()).servicesByID
            let services = new.services.filter { before.removeValue(forKey: $0.id) != $0 }
            changed = NetworkPolicies(services: services, blocked: new.blocked)
            removedServices = before.keys.sorted()
        }

        func applied(to old: NetworkPolicies?) -> NetworkPolicies? {
            guard let changed else { return nil }
            let replaced = Set(removedServices + changed.services.map(\.id))
            let kept = (old?.services ?? []).filter { !replaced.contains($0.id) }
            return NetworkPolicies(
                services: (kept + changed.services).sorted { $0.id < $1.id }, blocked: changed.blocked)
        }
    }

    private var servicesByID: [String: ServicePolicy] { Dictionary(services.map { ($0.id, $0) }) { first, _ in first } }
}

/// The identity of a service in network policies, and its own restrictions.
public struct ServicePolicy: Codable, Sendable, Equatable {
    /// The connections that a service may have in one direction.
    public struct Restriction: Codable, Sendable, Equatable {
        /// The setting that denies the connections which no rule allows.
        public enum Origin: String, Codable, Sendable { case service, stack, cluster }

        /// Services have their full names here.
        public var rules: [PolicyRule]
        /// False if the other connections are only recorded.
        public var isEnforced: Bool
        public var origin: Origin

        public init(_ rules: [PolicyRule], isEnforced: Bool = true, origin: Origin = .service) {
            (self.rules, self.isEnforced, self.origin) = (rules, isEnforced, origin)
        }
    }

    public var id: String
    public var name: String
    /// The label of its stack, and those that a rule or a team names.
    public var labels: [String: String]
    public var team: Team?
    /// Nil allows all.
    public var incoming: Restriction?
    public var outgoing: Restriction?

    public init(id: String, name: String, labels: [String: String] = [:], team: Team? = nil) {
        (self.id, self.name, self.labels, self.team) = (id, name, labels, team)
    }

    public var isRestricted: Bool { incoming != nil || outgoing != nil }
}
