package import Model
package import Platform

/// Whether a connection is allowed, and by which rules (`GET /cluster/network/explain`).
package struct PolicyExplanation: Codable, Sendable, Equatable {
    package private(set) var isAllowed = true
    /// One sentence for each check on the connection's way.
    package private(set) var reasons: [String] = []

    package init() {}

    package mutating func add(_ reason: String, allows: Bool = true) {
        reasons.append(reason)
        isAllowed = isAllowed && allows
    }

    /// Adds the verdict of the cluster's blocked ranges on a container's connection.
    package mutating func check(_ address: AddressRange, against blocked: [AddressRange]) {
        guard let range = blocked.first(where: { $0.contains(address) }) else { return }
        add("the cluster blocks \(range) for all containers", allows: false)
    }

    /// Adds the verdict of one party's policy. Only services have one.
    package mutating func check(_ party: Party, _ direction: PolicyDirection, _ other: Party, port: PolicyPorts) {
        guard let service = party.service else { return }
        guard let restriction = service[direction] else {
            return add("\(service.name) has no policy for \(direction.rawValue) connections")
        }
        if let rule = service.rule(allowing: direction, other, port: port) {
            return add("\(service.name) allows it by '\(rule)' in \(direction.label)")
        }
        var reason = "\(service.name) has no rule for '\(PolicyRule(other.peer, ports: port))' in \(direction.label)"
        if !restriction.isEnforced {
            reason += ", so the connection is recorded"
        } else if restriction.origin != .service {
            reason += ", and the \(restriction.origin.rawValue) denies other \(direction.rawValue) connections"
        }
        if let peer = other.service, !service.trustsClaims(of: peer), let owner = peer.ownerPeer {
            reason += ". \(peer.name) belongs to another team, which only '\(owner)' can name"
        }
        add(reason, allows: !restriction.isEnforced)
    }

    enum CodingKeys: String, CodingKey {
        case isAllowed = "Allowed"
        case reasons = "Reasons"
    }
}

extension ServicePolicy {
    /// The peer by which other teams name this service's team.
    var ownerPeer: PolicyPeer? { team?.labels.min { $0.key < $1.key }.map { .owner($0.key, value: $0.value) } }
}
