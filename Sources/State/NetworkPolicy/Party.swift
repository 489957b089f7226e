package import Model
package import Platform

/// One end of a connection.
package enum Party: Sendable, Equatable {
    case service(ServicePolicy)
    /// A container without a service, by its name.
    case container(String)
    case proxy
    /// An address outside the overlay networks.
    case address(AddressRange)
    /// An ingress router. It forwards for outside clients, whose addresses its own node has checked.
    case router

    /// The peer that names this party in a rule or a report.
    package var peer: PolicyPeer {
        switch self {
        case .service(let service): .service(service.name)
        case .container(let name): .container(name)
        case .proxy: .proxy
        case .address(let address): .addresses(address)
        case .router: .addresses(AddressRange(bytes: IPv4Address.any.bytes, length: 0))
        }
    }

    package var service: ServicePolicy? { if case .service(let service) = self { service } else { nil } }
}

extension ServicePolicy {
    package var stack: String? { labels[StackLabel.name] }

    /// Whether the other service's name, stack and labels count here. A token of another team can choose them freely.
    func trustsClaims(of other: ServicePolicy) -> Bool { other.team?.owns(labels) ?? true }

    /// Whether a peer in one of this service's rules means the party.
    package func isMeant(_ party: Party, by peer: PolicyPeer) -> Bool {
        switch (peer, party) {
        case (.any, _), (.proxy, .proxy), (.addresses, .router): true
        case (.addresses(let range), .address(let address)): range.contains(address)
        case (.container(let name), .container(let other)): name == other
        case (.service(let name), .service(let other)): name == other.name && trustsClaims(of: other)
        case (.stack(let name), .service(let other)):
            other.stack != nil && other.stack == (name ?? stack) && trustsClaims(of: other)
        case (.label(let key, let value), .service(let other)):
            other.labels[key]?.hasSameBytes(as: value) == true && trustsClaims(of: other)
                && team?.owns(other.labels) ?? true
        case (.owner(let key, let value), .service(let other)):
            (other.team?.labels ?? other.labels)[key]?.hasSameBytes(as: value) == true
        default: false
        }
    }

    /// The first rule that allows a connection with the party.
    ///
    /// - Parameter port: nil for a protocol without ports.
    package func rule(allowing direction: PolicyDirection, _ party: Party, port: PolicyPorts?) -> PolicyRule? {
        self[direction]?.rules.first { isMeant(party, by: $0.peer) && $0.covers(port) }
    }
}

extension PolicyRule {
    /// Whether the rule applies to a single port, or for nil to protocols without ports.
    package func covers(_ port: PolicyPorts?) -> Bool {
        guard let ports else { return true }
        return port.flatMap(ports.intersection) != nil
    }
}
