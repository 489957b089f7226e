package import Model

/// The ports on which one party may connect to another, by the policies of both.
package struct Permission: Sendable, Hashable {
    /// The ports that the rules list; nil for all ports and protocols.
    package var listed: [PolicyPorts]?
    /// The listed ports, and those whose connections are only recorded.
    package var allowed: [PolicyPorts]?

    package init(from client: Party, to server: Party) {
        restrict(by: client, .outgoing, server)
        restrict(by: server, .incoming, client)
    }

    private mutating func restrict(by party: Party, _ direction: PolicyDirection, _ other: Party) {
        guard let service = party.service, let restriction = service[direction] else { return }
        var ports: [PolicyPorts] = []
        for rule in restriction.rules where service.isMeant(other, by: rule.peer) {
            guard let named = rule.ports else { return }
            ports.append(named)
        }
        listed = Self.intersection(listed, ports)
        if restriction.isEnforced { allowed = Self.intersection(allowed, ports) }
    }

    private static func intersection(_ left: [PolicyPorts]?, _ right: [PolicyPorts]) -> [PolicyPorts] {
        let parts = left?.flatMap { right.compactMap($0.intersection) } ?? right
        // Overlapping ranges are merged, so that the result has no more ranges than both lists together.
        var merged: [PolicyPorts] = []
        for part in parts.sorted(by: { $0.order < $1.order }) {
            if let last = merged.last, last.intersection(part) != nil {
                merged[merged.count - 1].numbers =
                    last.numbers.lowerBound...max(last.numbers.upperBound, part.numbers.upperBound)
            } else {
                merged.append(part)
            }
        }
        return merged
    }
}

extension PolicyPorts {
    fileprivate var order: (String, UInt16) { (transport.rawValue, numbers.lowerBound) }

    func intersection(_ other: PolicyPorts) -> PolicyPorts? {
        guard transport == other.transport, numbers.overlaps(other.numbers) else { return nil }
        return PolicyPorts(numbers.clamped(to: other.numbers), transport)
    }
}
