import Model

/// The networks as one node sees them. Who keeps them keeps no copies: they are shared with all other nodes until they are sent.
struct NodeNetworks: Sendable {
    struct Part: Sendable {
        let entry: SharedNetworks.Entry
        /// Whether the node has tasks on it.
        let hasTasks: Bool
        /// The peers that the node keeps in place of the current choice: see `keepAcquaintances`.
        var acquaintances: [NodePeer]?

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

    /// The state without the endpoints that the node has already, and their groups.
    func state(without held: [String: EndpointDigests]) -> (NetworkState, kept: [String: UInt64]) {
        var (result, kept) = (state, [String: UInt64]())
        for (place, part) in parts.enumerated() {
            guard let groups = held[part.id]?.commonGroups(with: part.entry.digests), groups != 0 else { continue }
            kept[part.id] = groups
            result.networks[place].endpoints =
                groups == .max
                ? [] : part.entry.content.network.endpoints.filter { !EndpointDigests.contains($0, in: groups) }
        }
        return (result, kept)
    }

    /// How many places on them the node is told of.
    var size: Int {
        parts.reduce(0) {
            $0 + $1.entry.content.network.endpoints.count
                + $1.entry.content.peerCount(for: nodeID, hasTasks: $1.hasTasks)
        }
    }

    /// Keeps a full list of acquaintances while nodes only join. Each new node would otherwise change the lists of 32 others.
    mutating func keepAcquaintances(of told: NodeNetworks) {
        for (place, new) in parts.enumerated() where new.entry.content.network.isIngress && !new.hasTasks {
            guard let old = told.part(new.id), !old.hasTasks, old.entry.lastDeparture == new.entry.lastDeparture,
                old.entry.content.peers.count > SharedNetworks.Content.acquaintances
            else { continue }
            parts[place].acquaintances = old.acquaintances ?? old.entry.content.acquaintances(of: nodeID)
        }
    }

    /// Whether both say the same, whatever their revisions are.
    func says(_ other: NodeNetworks) -> Bool {
        guard publishedPorts == other.publishedPorts, policies == other.policies, parts.count == other.parts.count
        else { return false }
        return zip(parts, other.parts).allSatisfy { new, old in
            (new.entry === old.entry || new.id == old.id) && difference(from: old, to: new).packed == nil
        }
    }

    /// What a node is told that has the other ones.
    func changes(since other: NodeNetworks) -> NetworkStateChanges? {
        let empty = NetworkStateChanges(base: other.revision, revision: revision)
        var changes = empty
        var former = other.parts[...]
        for new in parts {
            while let gone = former.first, gone.id < new.id { changes.removedNetworks.append(former.removeFirst().id) }
            let old = former.first?.id == new.id ? former.popFirst() : nil
            let difference = self.difference(from: old, to: new)
            if let network = difference.packed { changes.sharedNetworks.append(network) }
        }
        changes.removedNetworks += former.map(\.id)
        if publishedPorts != other.publishedPorts { changes.publishedPorts = publishedPorts }
        changes.policies = .init(from: other.policies, to: policies)
        return changes == empty ? nil : changes
    }

    private func part(_ id: String) -> Part? { parts.first { $0.id == id } }

    /// Most changes are the same for all nodes, and are computed once.
    private func difference(from old: Part?, to new: Part) -> SharedNetworks.Entry.Difference {
        // Most networks of a node are as they were.
        if let old, old.entry === new.entry, old.hasTasks == new.hasTasks, old.acquaintances == new.acquaintances {
            return .none
        }
        let shared = new.entry.difference(from: old?.entry)
        if !new.entry.content.hasNodes, old?.entry.content.hasNodes != true { return shared }
        if let old {
            let keepsPeers =
                new.acquaintances == nil
                ? shared.hasSamePeers && old.acquaintances == nil
                : old.entry.content.nodeAddresses[nodeID] == new.entry.content.nodeAddresses[nodeID]
            if keepsPeers, shared.packed?.changes.settings == nil, old.hasTasks == new.hasTasks { return shared }
        }
        return .init(
            OverlayNetworkChanges(from: old.map(network), to: network(new)), hasSamePeers: false,
            endpoints: shared.packed?.changes.packedEndpoints)
    }

    private func network(_ part: Part) -> OverlayNetwork {
        var network = part.entry.content.network(for: nodeID, hasTasks: part.hasTasks)
        if let kept = part.acquaintances { network.nodePeers = kept }
        return network
    }
}
