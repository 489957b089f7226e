import Model
import Planning
import Platform
import Store
import Synchronization

/// The networks as all nodes see them in one snapshot, and when each changed last. Pure.
struct SharedNetworks: Sendable {
    /// One network, shared by all plans and nodes between which it did not change.
    final class Entry: Sendable {
        let content: Content
        private let knownDigests = Mutex<EndpointDigests?>(nil)
        /// Revision of the last change that nodes hear of at once.
        let urgent: UInt64
        fileprivate let source: Source
        /// The nodes that were added by the last change, if it did nothing else.
        let newcomers: [String]?
        /// Revision of the last change by which a node has left the network or moved.
        let lastDeparture: UInt64
        /// Revision of the last change of the content.
        private let revision: UInt64
        /// By the revision of an earlier entry: thousands of nodes ask for the same.
        private let differences = Mutex<[UInt64?: Difference]>([:])

        /// How the content differs from an earlier one.
        struct Difference {
            /// The changes with their endpoints packed; nil if nothing has changed.
            let packed: SharedNetworkChanges?
            let hasSamePeers: Bool

            static let none = Difference(nil, hasSamePeers: true)

            /// - Parameter endpoints: those of `changes`, if they are packed already.
            init(_ changes: OverlayNetworkChanges?, hasSamePeers: Bool, endpoints: Shared<PackedEndpoints>? = nil) {
                self.hasSamePeers = hasSamePeers
                guard var changes, !changes.endpoints.isEmpty else {
                    packed = changes.map { SharedNetworkChanges($0) }
                    return
                }
                changes.packedEndpoints = endpoints ?? Shared(wrappedValue: PackedEndpoints(changes.endpoints))
                changes.endpoints = []
                packed = SharedNetworkChanges(changes)
            }
        }

        fileprivate init(_ content: Content, revision: UInt64, urgent: UInt64, source: Source, after former: Entry?) {
            let added = former.flatMap { content.peers(addedTo: $0.content) }
            lastDeparture = added == nil ? revision : former?.lastDeparture ?? revision
            newcomers = content.network == former?.content.network ? added : nil
            (self.content, self.revision, self.urgent, self.source) = (content, revision, urgent, source)
        }

        var digests: EndpointDigests {
            knownDigests.withLock { known in
                let digests = known ?? EndpointDigests(content.network.endpoints)
                known = digests
                return digests
            }
        }

        /// The same content, found again from another source.
        fileprivate func confirmed(by source: Source) -> Entry {
            source == self.source
                ? self : Entry(content, revision: revision, urgent: urgent, source: source, after: self)
        }

        /// The changes of what is the same on all nodes.
        ///
        /// - Parameter old: of the same network; nil for a node that is new on it.
        func difference(from old: Entry?) -> Difference {
            if old === self { return .none }
            if let known = differences.withLock({ $0[old?.revision] }) { return known }
            let difference = Difference(
                OverlayNetworkChanges(from: old?.content.network, to: content.network),
                hasSamePeers: old?.content.peers == content.peers && old?.content.nodeAddresses == content.nodeAddresses
            )
            differences.withLock { $0[old?.revision] = difference }
            return difference
        }
    }

    struct Content: Sendable, Equatable {
        /// So many other nodes are known to one without a task on the ingress network. It looks for managers there where it finds none.
        static let acquaintances = 32

        /// Without what differs from node to node.
        var network: OverlayNetwork
        /// The addresses of the nodes' ingress routers or proxies on it, by node id, as the network's record has them.
        var nodeAddresses: [String: String] = [:]
        /// The same with the nodes' tunnels, sorted by node id.
        var peers: [NodePeer] = []

        /// Whether it differs from node to node.
        var hasNodes: Bool { network.isIngress || !nodeAddresses.isEmpty }

        /// The network as one node sees it. Only tasks send packets to nodes: they answer requests that came in there.
        func network(for nodeID: String, hasTasks: Bool) -> OverlayNetwork {
            guard hasNodes else { return network }
            var own = network
            own.nodeAddress = nodeAddresses[nodeID].flatMap { IPv4Prefix($0)?.address }
            own.nodePeers =
                hasTasks ? peers.filter { $0.nodeID != nodeID } : network.isIngress ? acquaintances(of: nodeID) : []
            return own
        }

        /// How many other nodes one is told of.
        func peerCount(for nodeID: String, hasTasks: Bool) -> Int {
            let others = peers.count - (peers[..<position(after: nodeID)].last?.nodeID == nodeID ? 1 : 0)
            return hasTasks ? others : min(others, network.isIngress ? Self.acquaintances : 0)
        }

        /// The IDs of the new peers; nil if one of the former ones has left or moved.
        fileprivate func peers(addedTo former: Content) -> [String]? {
            if peers == former.peers { return [] }
            var (rest, added) = (former.peers[...], [String]())
            for peer in peers { if rest.first == peer { rest.removeFirst() } else { added.append(peer.nodeID) } }
            return rest.isEmpty ? added : nil
        }

        private func position(after nodeID: String) -> Int {
            var (low, high) = (0, peers.count)
            while low < high {
                let middle = (low + high) / 2
                if peers[middle].nodeID <= nodeID { low = middle + 1 } else { high = middle }
            }
            return low
        }

        /// The next ones in the order of ids, and from the first on behind the last, so that most nodes that join change nothing.
        func acquaintances(of nodeID: String) -> [NodePeer] {
            let low = position(after: nodeID)
            let next = peers[low...].prefix(Self.acquaintances)
            let first = peers[..<low].prefix(Self.acquaintances - next.count)
            return (first + next).filter { $0.nodeID != nodeID }
        }
    }

    /// What the nodes' places on a network follow from.
    fileprivate struct Source: Equatable {
        let network: ObjectVersion?
        /// The edition of `NetworkEndpoints.hosts`.
        let nodes: UInt64
    }

    /// The ids of those that came, went or changed since the former snapshot.
    private(set) var changed: Set<String> = []
    /// The IDs of the networks that were read again for this snapshot.
    private(set) var examined: Set<String> = []
    /// Revision of the last change that nodes hear of at once.
    private(set) var urgent: UInt64 = 0
    /// The ids of those that every node is on.
    private(set) var ingressIDs: Set<String> = []
    /// The IDs of the networks that proxies are connected to.
    private var routedIDs: Set<String> = []
    /// The IDs of the encrypted networks, which have the keys of nodes.
    private var encryptedIDs: Set<String> = []
    private var entries: [String: Entry] = [:]
    private var versions = Projection<Network, ObjectVersion> { $0.version }
    private var nodesStamp: UInt64?

    /// - Parameter former: as of the snapshot that `endpoints` and `services` followed; what did not change since is taken over.
    init(_ snapshot: Snapshot, endpoints: NetworkEndpoints, services: ServiceOutlines, after former: SharedNetworks?) {
        if let former { self = former } else { urgent = snapshot.revision }
        var ids = endpoints.changed.union(services.changedNetworks)
        let before = versions
        versions.follow(snapshot)
        for change in versions.changes(since: before) { ids.insert(change.id) }
        nodesStamp = snapshot.stamp(of: Node.self)
        if nodesStamp != former?.nodesStamp { ids.formUnion(ingressIDs.union(routedIDs).union(encryptedIDs)) }
        examined = ids
        changed = []
        for id in ids { read(id, snapshot, endpoints, services: services.byNetwork[id] ?? []) }
    }

    /// Brings the entry of one network up to date.
    private mutating func read(
        _ id: String, _ snapshot: Snapshot, _ endpoints: NetworkEndpoints, services: [VirtualService]
    ) {
        let (old, network, revision) = (entries[id], snapshot.get(Network.self, id), snapshot.revision)
        let source = Source(network: network?.version, nodes: endpoints.hosts.edition)
        let content = network.flatMap {
            Self.content($0, snapshot, endpoints, services: services, source: source, former: old)
        }
        guard content != old?.content else {
            entries[id] = old?.confirmed(by: source)
            return
        }
        changed.insert(id)
        ingressIDs.remove(id)
        routedIDs.remove(id)
        encryptedIDs.remove(id)
        guard let content else {
            entries[id] = nil
            urgent = revision
            return
        }
        if content.network.isIngress { ingressIDs.insert(id) } else if content.hasNodes { routedIDs.insert(id) }
        if content.network.isEncrypted { encryptedIDs.insert(id) }
        let lastUrgent = old.flatMap { Self.mayWait(from: $0.content, to: content) ? $0.urgent : nil } ?? revision
        entries[id] = Entry(content, revision: revision, urgent: lastUrgent, source: source, after: old)
        urgent = max(urgent, lastUrgent)
    }

    subscript(id: String) -> Entry? { entries[id] }

    /// The networks on which the node's proxy has a leg.
    func ids(withProxyOf nodeID: String) -> [String] {
        routedIDs.filter { entries[$0]?.content.nodeAddresses[nodeID] != nil }
    }

    /// - Parameter former: has the places of the nodes already, where these are the same.
    private static func content(
        _ network: Network, _ snapshot: Snapshot, _ places: NetworkEndpoints, services: [VirtualService],
        source: Source, former: Entry?
    ) -> Content? {
        let (hosts, endpoints) = (places.hosts, places[network.id])
        guard let vni = network.vni, let subnet = network.subnet, let gateway = network.gatewayAddress else {
            return nil
        }
        var overlay = OverlayNetwork(
            id: network.id, name: network.networkName, vni: vni, subnet: subnet, gateway: gateway,
            mtu: network.options["com.docker.network.driver.mtu"].flatMap { UInt32($0) },
            isInternal: network.isInternal, isIngress: network.ingress, endpoints: endpoints,
            services: network.ingress ? [] : services)
        if network.isEncrypted {
            overlay.vni |= OverlayNetwork.encryptionMark
            overlay.encryptedPeers = encryptedPeers(
                Set(endpoints.map(\.nodeID)).union((network.nodeAddresses ?? [:]).keys), snapshot)
        }
        (overlay.ipv6Subnet, overlay.isForProxy) = (network.ipv6Subnet, network.isForProxy)
        overlay.lostAddresses = places.lostAddresses(on: network.id)
        overlay.details = OverlayNetwork.Details(
            createdAt: network.createdAt, isAttachable: network.attachable, options: network.options,
            labels: network.labels)
        guard network.ingress || network.nodeAddresses != nil else { return Content(network: overlay) }
        let addresses = network.nodeAddresses ?? [:]
        if let former, former.source == source {
            return Content(network: overlay, nodeAddresses: addresses, peers: former.content.peers)
        }
        let peers = hosts.entries.compactMap { node -> NodePeer? in
            guard let tunnel = node.value.tunnel, let text = addresses[node.id], let address = IPv4Prefix(text)?.address
            else { return nil }
            return NodePeer(nodeID: node.id, tunnelAddress: tunnel, address: address)
        }
        return Content(network: overlay, nodeAddresses: addresses, peers: peers)
    }

    /// Those of the nodes with tasks or a proxy on an encrypted network that have said how they encrypt, sorted by id.
    private static func encryptedPeers(_ nodeIDs: Set<String>, _ snapshot: Snapshot) -> [EncryptedPeer] {
        var nodes: [IPv4Address: Node] = [:]
        for id in nodeIDs {
            guard let node = snapshot.get(Node.self, id), node.description.tunnelEnd != nil,
                let address = node.dataPathAddress.flatMap({ IPv4Address($0) })
            else { continue }
            if let other = nodes[address], node.isOlder(than: other) { continue }
            nodes[address] = node
        }
        return nodes.compactMap { address, node in
            node.description.tunnelEnd.map { EncryptedPeer(nodeID: node.id, address: address, end: $0) }
        }.sorted { $0.nodeID < $1.nodeID }
    }

    /// Whether nodes may hear of the change a little later, together with others. More capacity for a service that has some
    /// already can wait, and so can the place of a task that took no traffic. Everything else cannot: a task that takes no more
    /// traffic, the first one that does, and a new task's place, without which its packets get no answer. The addresses of nodes
    /// on a network matter once a task is on it.
    private static func mayWait(from old: Content, to new: Content) -> Bool {
        let isUsed = !new.network.endpoints.isEmpty || !old.network.endpoints.isEmpty
        guard !isUsed || old.peers == new.peers && old.nodeAddresses == new.nodeAddresses else { return false }
        guard let changes = OverlayNetworkChanges(from: old.network, to: new.network) else { return true }
        guard changes.settings == nil, changes.endpoints.isEmpty, changes.unready.isEmpty, changes.services.isEmpty,
            changes.removedServices.isEmpty
        else { return false }
        let before = old.network.endpoints.filter(\.isReady)
        let removed = Set(changes.removedEndpoints)
        guard !before.contains(where: { removed.contains($0.taskID) }) else { return false }
        let served = Set(before.map(\.serviceID))
        let ready = Set(changes.ready)
        return new.network.endpoints.allSatisfy { !ready.contains($0.taskID) || served.contains($0.serviceID) }
    }
}

extension Node {
    /// Whether the other one is rather that of a host with both their addresses: it has joined anew.
    fileprivate func isOlder(than other: Node) -> Bool {
        let isUp = status.state != .down
        guard isUp == (other.status.state != .down) else { return !isUp }
        return (createdAt, id) < (other.createdAt, other.id)
    }
}
