package import Model
import Platform

extension NetworkPolicies {
    /// The labels with a service's present rules, and with rules for its recorded connections. Denied connections stay denied.
    /// A direction without a restriction gets no label, because nothing was recorded there.
    package func suggestedLabels(for service: ServicePolicy, from connections: [UnlistedConnection]) -> [String: String]
    {
        let name = "\(PolicyPeer.service(service.name))"
        var labels: [String: String] = [:]
        for direction in PolicyDirection.allCases {
            guard let present = service[direction]?.rules else { continue }
            var added: Set<PolicyRule> = []
            // A rule without a port would open all ports for the sake of a ping.
            for connection in connections where !connection.isDenied && connection.port != nil {
                let (own, other) =
                    direction == .incoming
                    ? (connection.server, connection.client) : (connection.client, connection.server)
                guard own == name, let party = party(named: other),
                    service.rule(allowing: direction, party, port: connection.port) == nil
                else { continue }
                let peer = service.isMeant(party, by: party.peer) ? party.peer : party.service?.ownerPeer
                if let peer { added.insert(PolicyRule(peer, ports: connection.port)) }
            }
            let needed = added.filter { rule in
                guard case .addresses(let range) = rule.peer, range.length > 0 else { return true }
                return !added.contains(PolicyRule(.addresses(range.everywhere), ports: rule.ports))
            }
            let words = present.map(service.spelling) + needed.map(service.spelling).sorted()
            labels[direction.label] = words.isEmpty ? "none" : words.joined(separator: ", ")
        }
        return labels
    }

    private func party(named text: String) -> Party? {
        switch PolicyPeer(text) {
        case .service(let name): services.first { $0.name == name }.map(Party.service)
        case .container(let name): .container(name)
        case .addresses(let range): .address(range)
        case .proxy: .proxy
        default: nil
        }
    }
}

extension ServicePolicy {
    /// A rule as the stack's Compose file writes it: without the stack's name.
    fileprivate func spelling(_ rule: PolicyRule) -> String {
        guard case .service(let name) = rule.peer, let short = stack.flatMap({ name.after(bytes: "\($0)_") }) else {
            return "\(rule)"
        }
        return "\(PolicyRule(.service(String(short)), ports: rule.ports))"
    }
}
