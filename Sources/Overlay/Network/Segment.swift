import CLinux
import Glibc
import Platform

/// One overlay network's part on this node: a namespace of its own with a bridge and a VXLAN device, whose underlay socket
/// stays in the host's namespace.
///
/// Nothing is learnt and nothing is flooded: forwarding and neighbour entries are the managers' state, written down.
struct Segment: Sendable {
    static let bridge = "br0"
    static let tunnel = "vxlan0"
    /// For how long a namespace that was just let go may still hold on to its VNI.
    private static let vniRetries = 100
    private static let vniRetryMicroseconds: UInt32 = 20_000

    let namespace: NetworkNamespace
    let host: Place

    /// The wanted state of the segment.
    struct Desire: Sendable, Equatable {
        var tunnel: VXLANParameters
        /// The bridge's address, the same on every node.
        var gateway: IPv4Prefix
        /// Set on a network that has IPv6 as well.
        var subnets: SubnetPair?
        var mtu: UInt32
        var remotes: [IPv4Address: IPv4Address]
        /// Names of bridge ports whose tenants are known, with the tenants' addresses.
        var ports: [String: IPv4Address]
    }

    /// Questions for IPv6 neighbours are multicast packets, and the VXLAN device answers them. It has nowhere to send others.
    private static func tunnelOptions(_ desire: Desire) -> BridgePortOptions {
        BridgePortOptions(learning: false, unicastFlood: false, multicastFlood: desire.subnets != nil)
    }
    static let portOptions = BridgePortOptions(learning: false, unicastFlood: false)

    /// Makes the kernel hold what is desired.
    ///
    /// - Parameter known: what this process made before; differences in it are repairs, all others are news.
    func reconcile(_ desire: Desire, known: Desire?) throws -> NetworkReport {
        var report = NetworkReport()
        var changes = 0
        if try namespace.ensure() {
            // A network with policies has its namespace already.
            try namespace.run { BridgeFiltering.disable() }
            changes += 1
        }
        changes += try ensureTunnel(desire.tunnel, mtu: desire.mtu)
        changes += try ensureInside(desire)
        if known == desire { report.repaired += changes } else { report.created += changes }
        let (set, removed) = try reconcileTables(desire)
        if known == desire {
            report.repaired += set + removed
        } else {
            report.created += set
            report.removed += removed
        }
        return report
    }

    /// Makes the VXLAN device, in the host's namespace and at once into the segment's, so that a process killed in between
    /// leaves nothing half done.
    ///
    /// - Parameter learns: whether the device answers to the senders of its packets, in place of having forwarding entries.
    func ensureTunnel(_ parameters: VXLANParameters, mtu: UInt32, learns: Bool = false) throws -> Int {
        let namespace = namespace
        let isThere = try namespace.run { () throws -> Bool in
            let route = try RouteSession()
            NamespaceSetting.prepareSegment()
            guard let link = try route.link(named: Self.tunnel) else { return false }
            if link.vxlan == parameters { return true }
            try route.perform(RouteSession.deleteLink(link))
            return false
        }
        if isThere { return 0 }
        try host.run {
            let route = try RouteSession()
            let target = try namespace.descriptor()
            let request = RouteSession.createVXLAN(
                Self.tunnel, parameters, mtu: mtu, inNamespace: target.rawValue, learns: learns)
            for attempt in 0... {
                do {
                    return try route.perform(request)
                } catch let error as OverlayError where error.errno == EEXIST && attempt < Self.vniRetries {
                    // The kernel takes namespaces apart in the background; until then the VNI is taken.
                    usleep(Self.vniRetryMicroseconds)
                }
            }
        }
        return 1
    }

    private func ensureInside(_ desire: Desire) throws -> Int {
        try namespace.run {
            let route = try RouteSession()
            var changes = 0
            if try route.link(named: Self.bridge) == nil {
                try route.perform(
                    RouteSession.createBridge(
                        Self.bridge, mac: MACAddress(derivedFrom: desire.gateway.address), mtu: desire.mtu,
                        floodsMulticast: desire.subnets != nil))
                changes += 1
            }
            let links = try route.links()
            guard let bridge = links.first(where: { $0.name == Self.bridge }),
                let tunnel = links.first(where: { $0.name == Self.tunnel })
            else {
                throw OverlayError(.kernelRefused, "the bridge or the VXLAN device of \(namespace.path) is gone")
            }
            let ports = links.filter { $0.name.hasPrefix("mo") }
            if desire.subnets != nil { try NamespaceSetting.answerForNeighbours(on: Self.tunnel) }
            var requests = RouteSession.join(tunnel, to: bridge, as: Self.tunnelOptions(desire))
            for port in ports { requests += RouteSession.join(port, to: bridge, as: Self.portOptions) }
            if !bridge.isUp { requests.append(RouteSession.setUp(bridge.index)) }
            for link in [tunnel, bridge] + ports {
                if link.mtu != desire.mtu { requests.append(RouteSession.setMTU(link.index, desire.mtu)) }
            }
            let addresses = try route.addresses().filter { $0.link == bridge.index }
            if !addresses.contains(where: { $0.prefix == desire.gateway }) {
                requests.append(RouteSession.addAddress(desire.gateway, to: bridge.index))
            }
            requests += addresses.filter { $0.prefix != desire.gateway }.map(RouteSession.removeAddress)
            // The kernel resets a denied IPv6 connection only if it has a route to the sender.
            let routes = desire.subnets == nil ? [] : [RouteSession.replaceDefaultRoute(over: tunnel.index, to: nil)]
            try route.perform(requests + routes)
            return changes + requests.count
        }
    }

    /// Gives an interface exactly one address, its MTU, and sets it up. Returns how much had to change.
    ///
    /// - Parameter gateway: becomes the default route only if the address is new and the container has set no default route of its own.
    ///   Address and route are sent in one system call, so a daemon that is killed leaves both or neither.
    static func ensure(
        _ link: Link, has prefix: IPv4Prefix, and others: [IPv4Prefix] = [], mtu: UInt32, gateway: IPv4Address? = nil,
        _ route: RouteSession
    ) throws -> Int {
        let addresses = try route.addresses().filter { $0.link == link.index }
        var requests: [RouteSession.Request] = []
        if link.mtu != mtu { requests.append(RouteSession.setMTU(link.index, mtu)) }
        let wanted = [prefix] + others
        for prefix in wanted where !addresses.contains(where: { $0.prefix == prefix }) {
            requests.append(RouteSession.addAddress(prefix, to: link.index))
        }
        requests += addresses.filter { !wanted.contains($0.prefix) }.map(RouteSession.removeAddress)
        if !link.isUp { requests.append(RouteSession.setUp(link.index)) }
        if let gateway, !addresses.contains(where: { $0.prefix == prefix }), try !route.hasForeignDefaultRoute(AF_INET)
        {
            requests.append(RouteSession.replaceDefaultRoute(via: gateway, on: link.index))
        }
        try route.perform(requests)
        return requests.count
    }

    private func reconcileTables(_ desire: Desire) throws -> (set: Int, removed: Int) {
        try namespace.run {
            let route = try RouteSession()
            let links = try route.links()
            guard let tunnel = links.first(where: { $0.name == Self.tunnel }) else {
                throw OverlayError(.kernelRefused, "the VXLAN device of \(namespace.path) is gone")
            }
            var ports: [Int32: IPv4Address] = [:]
            for link in links {
                if let address = desire.ports[link.name] { ports[link.index] = address }
            }
            let plan = ForwardingPlan(
                tunnel: tunnel.index, remotes: desire.remotes, ports: ports, subnets: desire.subnets)
            var neighbours = try route.neighbours(of: tunnel.index)
            if desire.subnets != nil { neighbours += try route.neighbours(of: tunnel.index, family: AF_INET6) }
            let changes = plan.changes(neighbours: neighbours, entries: try route.forwardingEntries())
            return try Self.perform(changes, route)
        }
    }

    private static func perform(
        _ changes: ForwardingPlan.Changes, _ route: RouteSession
    ) throws -> (set: Int, removed: Int) {
        try route.perform(
            changes.neighboursToRemove.map(RouteSession.removeNeighbour)
                + changes.entriesToRemove.map(RouteSession.removeForwardingEntry), ignoring: [ENOENT])
        try route.perform(
            changes.entriesToSet.map(RouteSession.replaceForwardingEntry)
                + changes.neighboursToSet.map(RouteSession.replaceNeighbour))
        return (
            changes.neighboursToSet.count + changes.entriesToSet.count,
            changes.neighboursToRemove.count + changes.entriesToRemove.count
        )
    }

    /// Has the segment know who came and went on other nodes, and looks at nothing else: each container that starts anywhere costs
    /// this on every node of its network.
    ///
    /// - Returns: nil, with nothing done, where more has changed since `known`, or the segment is not there.
    func update(_ desire: Desire, from known: Desire) throws -> NetworkReport? {
        var same = known
        same.remotes = desire.remotes
        guard same == desire, namespace.exists else { return nil }
        return try namespace.run {
            let route = try RouteSession()
            guard let tunnel = try route.link(named: Self.tunnel) else { return nil }
            func plan(_ remotes: [IPv4Address: IPv4Address]) -> ForwardingPlan {
                ForwardingPlan(tunnel: tunnel.index, remotes: remotes, ports: [:], subnets: desire.subnets)
            }
            let former = plan(known.remotes.filter { desire.remotes[$0.key] != $0.value })
            let next = plan(desire.remotes.filter { known.remotes[$0.key] != $0.value })
            let changes = next.changes(neighbours: Array(former.neighbours), entries: Array(former.entries))
            let (set, removed) = try Self.perform(changes, route)
            var report = NetworkReport()
            (report.created, report.removed) = (set, removed)
            return report
        }
    }

    /// Deletes the ports of tasks that have no sandbox here any more. Returns how many.
    func removePorts(except kept: Set<String>) throws -> Int {
        guard namespace.exists else { return 0 }
        return try namespace.run {
            let route = try RouteSession()
            let orphans = try route.links().filter { $0.name.hasPrefix("mo") && !kept.contains($0.name) }
            try route.perform(orphans.map(RouteSession.deleteLink), ignoring: [ENODEV])
            return orphans.count
        }
    }

    /// Deletes one port, and with it the interface in the sandbox. Does nothing if there is none.
    func removePort(_ name: String) throws {
        guard namespace.exists else { return }
        try namespace.run {
            let route = try RouteSession()
            if let link = try route.link(named: name) {
                try route.perform([RouteSession.deleteLink(link)], ignoring: [ENODEV])
            }
        }
    }

    /// The names of the ports that lead to sandboxes.
    func portNames() throws -> Set<String> {
        guard namespace.exists else { return [] }
        return try namespace.run { Set(try RouteSession().links().map(\.name).filter { $0.hasPrefix("mo") }) }
    }

    /// Takes the whole segment away.
    func remove() throws {
        if namespace.exists {
            try namespace.run {
                let route = try RouteSession()
                let ours = try route.links().filter { $0.kind == "vxlan" || $0.kind == "bridge" || $0.kind == "veth" }
                try route.perform(ours.map(RouteSession.deleteLink), ignoring: [ENODEV])
            }
        }
        try namespace.remove()
    }
}
