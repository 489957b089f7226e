internal import Model

/// The networks as one node sees them. Who keeps them keeps no copies: they are shared with all other nodes until they are sent.
struct NodeNetworks: Sendable {
    struct Part: Sendable {
        let entry: SharedNetworks.Entry
        /// Whether the node has tasks on it.
        let hasTasks: Bool

        var id: String { entry.content.network.id }
    }

    let nodeID: String
    /// Of the state that they were computed from. The one that the node was told last stays what it is while they say the same.
    var revision: UInt64
    /// Sorted by id.
    var parts: [Part]
    var publishedPorts: [PublishedPort]
    var policies: NetworkPolicies?

    /// As the node is told of them.
    var state: NetworkState {
        NetworkState(
            revision: revision, networks: parts.map(network), publishedPorts: publishedPorts, policies: policies)
    }

    /// How many places on them the node is told of.
    var size: Int {
        parts.reduce(0) {
            $0 + $1.entry.content.network.endpoints.count
                + $1.entry.content.peerCount(for: nodeID, hasTasks: $1.hasTasks)
        }
    }

    /// Whether both say the same, whatever their revisions are.
    func says(_ other: NodeNetworks) -> Bool {
        guard publishedPorts == other.publishedPorts, policies == other.policies, parts.count == other.parts.count
        else { return false }
        return zip(parts, other.parts).allSatisfy { new, old in new.id == old.id && changes(from: old, to: new) == nil }
    }

    /// What a node is told that has the other ones.
    func changes(since other: NodeNetworks) -> NetworkStateChanges? {
        outline.changes(since: other.outline) { _, network in
            part(network.id).flatMap { changes(from: other.part(network.id), to: $0) }
        }
    }

    /// Without what differs from node to node, which takes long to write out.
    private var outline: NetworkState {
        NetworkState(
            revision: revision, networks: parts.map(\.entry.content.network), publishedPorts: publishedPorts,
            policies: policies)
    }

    private func part(_ id: String) -> Part? { parts.first { $0.id == id } }

    /// Most changes are the same for all nodes, and are computed once.
    private func changes(from old: Part?, to new: Part) -> OverlayNetworkChanges? {
        if let old {
            let shared = new.entry.difference(from: old.entry)
            let isShared =
                !new.entry.content.hasNodes && !old.entry.content.hasNodes
                || shared.hasSamePeers && shared.changes?.settings == nil && old.hasTasks == new.hasTasks
            if isShared { return shared.changes }
        }
        return OverlayNetworkChanges(from: old.map(network), to: network(new))
    }

    private func network(_ part: Part) -> OverlayNetwork {
        part.entry.content.network(for: nodeID, hasTasks: part.hasTasks)
    }
}
