/// The difference between two network states of one node. It applies only to the state that it was computed from.
public struct NetworkStateChanges: Codable, Sendable, Equatable {
    /// Revision of the state that these changes apply to.
    public var base: UInt64
    /// Revision of the state that results.
    public var revision: UInt64
    /// New and changed networks, sorted by id.
    public var sharedNetworks: [SharedNetworkChanges]
    /// Ids of the networks that the node leaves.
    public var removedNetworks: [String]
    /// All published ports; nil if none changed.
    public var publishedPorts: [PublishedPort]?
    /// Nil if no policy changed.
    public var policies: NetworkPolicies.Changes?

    private enum CodingKeys: String, CodingKey {
        case base, revision
        case sharedNetworks = "networks"
        case removedNetworks, publishedPorts, policies
    }

    /// The changes in `sharedNetworks`.
    public var networks: [OverlayNetworkChanges] {
        get { sharedNetworks.map(\.changes) }
        set { sharedNetworks = newValue.map { SharedNetworkChanges($0) } }
    }

    public init(
        base: UInt64, revision: UInt64, networks: [OverlayNetworkChanges] = [], removedNetworks: [String] = [],
        publishedPorts: [PublishedPort]? = nil
    ) {
        self.base = base
        self.revision = revision
        sharedNetworks = networks.map { SharedNetworkChanges($0) }
        self.removedNetworks = removedNetworks
        self.publishedPorts = publishedPorts
    }
}

/// Changes of one network. Endpoints are named by their task's id, services by their own.
public struct OverlayNetworkChanges: Codable, Sendable, Equatable {
    public var id: String
    /// The network without endpoints and services; nil if only these changed.
    public var settings: OverlayNetwork?
    /// New endpoints, and those of which more than `isReady` changed.
    @Shared public var endpoints: [Endpoint]
    /// In place of `endpoints`, for agents that take `.packedEndpoints`.
    public var packedEndpoints: Shared<PackedEndpoints>?
    /// Endpoints that became ready and did not change otherwise.
    @Shared public var ready: [String]
    /// Endpoints that are no longer ready and did not change otherwise.
    public var unready: [String]
    public var removedEndpoints: [String]
    /// New and changed services.
    public var services: [VirtualService]
    public var removedServices: [String]

    public init(
        id: String, settings: OverlayNetwork? = nil, endpoints: [Endpoint] = [], ready: [String] = [],
        unready: [String] = [], removedEndpoints: [String] = [], services: [VirtualService] = [],
        removedServices: [String] = []
    ) {
        self.id = id
        self.settings = settings
        _endpoints = Shared(wrappedValue: endpoints)
        _ready = Shared(wrappedValue: ready)
        self.unready = unready
        self.removedEndpoints = removedEndpoints
        self.services = services
        self.removedServices = removedServices
    }
}

extension NetworkState {
    /// The changes from `previous` to this state; nil if only the revision differs.
    public func changes(since previous: NetworkState) -> NetworkStateChanges? {
        let before = Dictionary(previous.networks.map { ($0.id, $0) }) { first, _ in first }
        let after = Set(networks.map(\.id))
        var changes = NetworkStateChanges(
            base: previous.revision, revision: revision,
            networks: networks.compactMap { OverlayNetworkChanges(from: before[$0.id], to: $0) },
            removedNetworks: previous.networks.map(\.id).filter { !after.contains($0) },
            publishedPorts: publishedPorts == previous.publishedPorts ? nil : publishedPorts)
        changes.policies = .init(from: previous.policies, to: policies)
        return changes == NetworkStateChanges(base: previous.revision, revision: revision) ? nil : changes
    }

    /// The state that the changes lead to; nil if they were computed from another state than this one.
    public func applying(_ changes: NetworkStateChanges) -> NetworkState? {
        guard changes.base == revision else { return nil }
        var known = Dictionary(networks.map { ($0.id, $0) }) { first, _ in first }
        for id in changes.removedNetworks { known[id] = nil }
        for change in changes.networks {
            guard let network = change.applied(to: known[change.id]) else { return nil }
            known[change.id] = network
        }
        return NetworkState(
            revision: changes.revision, networks: known.values.sorted { $0.id < $1.id },
            publishedPorts: changes.publishedPorts ?? publishedPorts,
            policies: changes.policies.map { $0.applied(to: policies) } ?? policies)
    }
}

extension OverlayNetworkChanges {
    /// Nil if both are the same; `old` is nil for a network that is new on the node.
    public init?(from old: OverlayNetwork?, to new: OverlayNetwork) {
        if old == new { return nil }
        self.init(id: new.id)
        let settings = new.withoutMembers
        if old?.withoutMembers != settings { self.settings = settings }
        if let old {
            if old.endpoints != new.endpoints { compareEndpoints(old.endpoints, new.endpoints) }
        } else {
            $endpoints = new.$endpoints
        }
        if old?.services != new.services {
            let before = Dictionary((old?.services ?? []).map { ($0.id, $0) }) { first, _ in first }
            let after = Set(new.services.map(\.id))
            services = new.services.filter { before[$0.id] != $0 }
            removedServices = (old?.services ?? []).map(\.id).filter { !after.contains($0) }
        }
    }

    private mutating func compareEndpoints(_ old: [Endpoint], _ new: [Endpoint]) {
        let before = Dictionary(old.map { ($0.taskID, $0) }) { first, _ in first }
        var (changed, becameReady): ([Endpoint], [String]) = ([], [])
        for endpoint in new {
            guard var former = before[endpoint.taskID] else {
                changed.append(endpoint)
                continue
            }
            if former == endpoint { continue }
            former.isReady = endpoint.isReady
            if former != endpoint {
                changed.append(endpoint)
            } else if endpoint.isReady {
                becameReady.append(endpoint.taskID)
            } else {
                unready.append(endpoint.taskID)
            }
        }
        endpoints = changed
        ready = becameReady
        let after = Set(new.map(\.taskID))
        removedEndpoints = old.map(\.taskID).filter { !after.contains($0) }
    }

    /// Nil if the network does not have what these changes build on.
    fileprivate func applied(to old: OverlayNetwork?) -> OverlayNetwork? {
        guard var network = settings ?? old else { return nil }
        var members = Dictionary((old?.endpoints ?? []).map { ($0.taskID, $0) }) { first, _ in first }
        for id in removedEndpoints { members[id] = nil }
        for endpoint in endpoints { members[endpoint.taskID] = endpoint }
        for (ids, isReady) in [(ready, true), (unready, false)] {
            for id in ids {
                guard members[id] != nil else { return nil }
                members[id]?.isReady = isReady
            }
        }
        network.endpoints = members.values.sorted { $0.taskID < $1.taskID }
        var known = Dictionary((old?.services ?? []).map { ($0.id, $0) }) { first, _ in first }
        for id in removedServices { known[id] = nil }
        for service in services { known[service.id] = service }
        network.services = known.values.sorted { $0.id < $1.id }
        return network
    }
}

extension OverlayNetwork {
    /// The network's own settings.
    fileprivate var withoutMembers: OverlayNetwork {
        var settings = self
        settings.endpoints = []
        settings.services = []
        return settings
    }
}
