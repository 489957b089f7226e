public import DNS
public import Model
import Platform

extension NameState {
    /// The names of the networks in a node's network state. The ingress network and the proxy's have none.
    ///
    /// On a network with IPv6, each task has an address of each kind, and a virtual address is IPv4 alone.
    ///
    /// For each service its name and aliases → its virtual address, or without one (`dnsrr`) the addresses of its ready tasks;
    /// with `tasks.` before them → the addresses of its ready tasks. For each task its own name, its container's short ID and aliases. Tasks that are not
    /// ready keep their names, without an address unless they have an `Endpoint.Role`. `followers.` → the ready tasks beside a leader.
    ///
    /// - Parameter nodeID: the node whose tasks get the names of `NameScope`.
    public init(_ state: NetworkState, nodeID: String) {
        let networks = state.networks.filter { !$0.isIngress && $0.isForProxy != true }
        let scopes =
            NameScope.ofStacks(on: networks) + networks.flatMap { NameScope.ofTasks(on: $0, nodeID: nodeID) }
        self.init(revision: state.revision, networks: networks.map { NetworkNames($0) } + scopes)
    }
}

extension VirtualService {
    /// Its name and aliases, in lower case.
    var names: [String] { ([name] + aliases).map { $0.lowercased() } }
}

extension OverlayNetwork {
    /// A task's IPv4 address, and its IPv6 address if the network has IPv6.
    func addresses(of endpoint: Endpoint) -> [HostAddress] {
        [.ipv4(endpoint.address)] + (subnets.map { [.ipv6($0.address(like: endpoint.address))] } ?? [])
    }
}

extension NetworkNames {
    init(_ network: OverlayNetwork) {
        var addresses: [String: [HostAddress]] = [:]
        var names: [String] = []
        func add(_ name: String, _ more: [HostAddress]) {
            let key = name.lowercased()
            guard let known = addresses[key] else {
                names.append(key)
                addresses[key] = more
                return
            }
            addresses[key] = known + more.filter { !known.contains($0) }
        }

        var ready: [String: [HostAddress]] = [:]
        var followers: [String: [HostAddress]] = [:]
        let lost = Set(network.lostAddresses ?? [])
        var pointers: [NamePointer] = []
        let serviceNames = Set(network.services.flatMap(\.names))
        for endpoint in network.endpoints {
            let own = network.addresses(of: endpoint)
            if endpoint.isReady { ready[endpoint.serviceID, default: []] += own }
            if let role = endpoint.role, role != .unready {
                followers[endpoint.serviceID, default: []] += role == .follower ? own : []
            }
            let hasOwnNames = endpoint.isReady || endpoint.role != nil && !lost.contains(endpoint.address)
            if hasOwnNames { pointers += own.map { NamePointer(address: $0, name: endpoint.taskName) } }
            let shortID = Worker.shortContainerID(endpoint.taskID)
            // A hostname may be that of the service, whose address balances.
            let aliases = endpoint.aliases.filter { !serviceNames.contains($0.lowercased()) }
            for name in [endpoint.taskName, shortID] + aliases {
                add(name, hasOwnNames ? own : [])
            }
        }
        for service in network.services {
            let tasks = ready[service.id] ?? []
            let virtual = service.address.map { HostAddress.ipv4($0) }
            for name in service.names {
                add(name, virtual.map { [$0] } ?? tasks)
                add("tasks.\(name)", tasks + (followers[service.id] ?? []))
                if let addresses = followers[service.id] { add("followers.\(name)", addresses) }
            }
            if let virtual {
                pointers.append(NamePointer(address: virtual, name: service.name))
            }
        }
        for entry in network.slotEntries { add(entry.name, entry.addresses) }
        self.init(
            id: network.id, name: network.name, subnets: [network.subnet],
            entries: names.map { NameEntry(name: $0, addresses: addresses[$0] ?? []) }, pointers: pointers)
    }
}
