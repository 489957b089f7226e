package import Model

extension [Node] {
    /// The nodes that hold up an upgrade: those with a lower protocol version than another. A node that is down counts until it is removed.
    package var nodesToUpgrade: [Node] {
        let newest = members.compactMap(\.description.protocolVersion).max() ?? 0
        return members.filter { $0.description.protocolVersion ?? 0 < newest }
    }

    /// Why the cluster cannot be upgraded node by node, and what to do; nil if it can.
    package var upgradeRefusal: String? {
        let old = members.filter { $0.description.protocolVersion ?? 0 < ProtocolVersion.oldestAccepted }
        guard let first = old.first else { return nil }
        let subject = (old.count == 1 ? "node " : "each of the nodes ") + old.names
        return ProtocolVersion.refusal(of: subject, version: first.description.protocolVersion).map {
            $0 + old.removalAdvice
        }
    }

    /// Names the nodes that hold up an upgrade, with the step to take; nil if there are none.
    package var upgradeWarning: String? {
        if let upgradeRefusal { return upgradeRefusal }
        let behind = nodesToUpgrade
        guard !behind.isEmpty else { return nil }
        return "the upgrade waits for \(behind.names), and new settings are refused until then. "
            + "Run 'clusterctl cluster upgrade'" + behind.removalAdvice
    }

    private var members: [Node] { filter { $0.status.reason != .left } }

    private var names: String { map(\.displayName).sorted().joined(separator: ", ") }

    private var removalAdvice: String {
        contains { $0.status.state == .down } ? ". If a node is gone for good, run 'clusterctl node rm NODE'" : ""
    }
}
