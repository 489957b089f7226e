package import Model
import Platform

/// The parts of a service from which policies are computed.
package struct PolicySource: Sendable, Equatable {
    /// The service with all its labels, and without restrictions.
    fileprivate let identity: ServicePolicy
    fileprivate let labels: PolicyLabels
    /// The possible names of the main service whose network it shares.
    fileprivate let mainNames: [String]
    /// Whether its tasks have a network namespace of their own.
    fileprivate let canBeRestricted: Bool

    package init(_ service: Service) {
        let spec = service.spec
        let name = spec.labels?[Label.commandService.name] ?? spec.name ?? service.id
        identity = ServicePolicy(id: service.id, name: name, labels: spec.labels ?? [:], team: service.team)
        labels = PolicyLabels(spec.labels)
        mainNames = spec.group?.mainNames(spec.labels) ?? []
        canBeRestricted = spec.group == nil && !spec.isOnHostNetwork
    }
}

extension NetworkPolicies {
    /// Combines the labels of all services with the denials of their stacks and of the cluster.
    ///
    /// - Parameter sources: sorted by service ID.
    package init(_ sources: [PolicySource], _ settings: PolicySettings) {
        let context = Context(sources, settings.denial)
        self.init(services: sources.map(context.policy), blocked: settings.blocked)
    }

    /// The policy of a service. One that is unknown has been removed, and its last tasks have no connections.
    package subscript(serviceID: String) -> ServicePolicy {
        var range = services[...]
        while !range.isEmpty {
            let middle = range.startIndex + range.count / 2
            if range[middle].id == serviceID { return range[middle] }
            range = range[middle].id < serviceID ? range[(middle + 1)...] : range[..<middle]
        }
        var closed = ServicePolicy(id: serviceID, name: serviceID)
        (closed.incoming, closed.outgoing) = (.init([]), .init([]))
        return closed
    }
}

/// What the policy of one service needs to know about the others.
private struct Context {
    private struct StackDenial: Equatable {
        let denial: PolicySettings.Denial
        /// It applies only to this team's services, because any team can use a stack's name.
        let team: Team?
    }

    private let clusterDenial: PolicySettings.Denial
    private var stackDenials: [String: [StackDenial]] = [:]
    private var byName: [String: [PolicySource]] = [:]
    private var usedLabels: Set<String> = [StackLabel.name]

    init(_ sources: [PolicySource], _ clusterDenial: PolicySettings.Denial) {
        self.clusterDenial = clusterDenial
        for source in sources {
            byName[source.identity.name, default: []].append(source)
            usedLabels.formUnion((source.identity.team?.labels ?? [:]).keys)
            for rule in source.labels.rules.values.joined() {
                switch rule.peer {
                case .label(let key, _), .owner(let key, _): usedLabels.insert(key)
                default: break
                }
            }
            let denial = StackDenial(denial: source.labels.stackDenial, team: source.identity.team)
            if denial.denial != .nothing, let stack = source.identity.stack,
                stackDenials[stack]?.contains(denial) != true
            {
                stackDenials[stack, default: []].append(denial)
            }
        }
    }

    func policy(of source: PolicySource) -> ServicePolicy {
        var policy = source.identity
        policy.labels = policy.labels.filter { usedLabels.contains($0.key) }
        for direction in PolicyDirection.allCases where source.canBeRestricted {
            policy[direction] = restriction(of: source, direction)
        }
        return policy
    }

    private func restriction(of source: PolicySource, _ direction: PolicyDirection) -> ServicePolicy.Restriction? {
        let (service, labels) = (source.identity, source.labels)
        let rules = (labels.rules[direction] ?? []).map { resolved($0, for: service) }
        if direction.isDenied(by: clusterDenial) {
            return .init(rules.filter { $0 != PolicyRule(.any) }, origin: .cluster)
        }
        if labels.rules[direction] != nil, !labels.isRecording { return .init(rules) }
        let ofStack = (service.stack.flatMap { stackDenials[$0] } ?? [])
            .filter { $0.team?.owns(service.labels) ?? true }.map(\.denial)
        if ofStack.contains(where: direction.isDenied) { return .init(rules, origin: .stack) }
        if labels.isRecording, labels.rules[direction] != nil || labels.rules.isEmpty {
            return .init(rules, isEnforced: false)
        }
        if ofStack.contains(.record) { return .init(rules, isEnforced: false, origin: .stack) }
        return clusterDenial == .record ? .init(rules, isEnforced: false, origin: .cluster) : nil
    }

    /// A name means a service of the same stack first. A member of a group stands for its main service, whose address it uses.
    private func resolved(_ rule: PolicyRule, for service: ServicePolicy) -> PolicyRule {
        func find(_ names: [String]) -> PolicySource? {
            names.flatMap { byName[$0] ?? [] }.first { service.trustsClaims(of: $0.identity) }
        }
        guard case .service(let name) = rule.peer,
            let peer = find([service.stack.map { "\($0)_\(name)" }, name].compactMap(\.self))
        else { return rule }
        let full = PolicyPeer("service=\((find(peer.mainNames) ?? peer).identity.name)")
        return PolicyRule(full ?? rule.peer, ports: rule.ports)
    }
}
