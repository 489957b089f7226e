import Glibc
import Model
import Platform

/// Converts a host that still has the interfaces of protocol version 7. That version connected the host itself to the ingress network,
/// and its rules lead there until `reconcileHost` replaces them.
extension NodeNetwork {
    private static let hostLegDrainMicroseconds: UInt32 = 1_000_000

    /// Removes the host's interface on the ingress network. New connections wait until `finishHostLegRemoval`. Open ones get a second
    /// to end: the router learns of a connection only from its client, so a client that waits for a response would hang.
    func removeHostLeg(on ingress: OverlayNetwork) throws {
        let (name, subnet) = (configuration.ingressLeg, ingress.subnet.network)
        try configuration.host.run {
            let route = try RouteSession()
            guard let leg = try route.link(named: name) else { return }
            let filter = try PacketFilter()
            let hold = FilterTable.Rule(.output(name) + .isNewConnection + [.verdict(.drop)])
            try filter.replace(
                FilterTable(
                    name: name,
                    chains: [.init("hold", .filter, .postrouting, priority: FilterTable.Priority.filter, [hold])]))
            defer { try? filter.remove(name) }
            usleep(Self.hostLegDrainMicroseconds)
            try route.perform(RouteSession.discard(subnet))
            try route.perform([RouteSession.deleteLink(leg)], ignoring: [ENODEV])
            let tracked = try ConntrackSession()
            try tracked.remove(try tracked.connections().filter { subnet.contains($0.replySource) })
        }
    }

    /// Accepts the ingress subnet again after `reconcileHost`. Each process does this once, because the last one may have been killed.
    func finishHostLegRemoval(_ state: NetworkState) throws {
        guard !isHostLegRemoved, let subnet = state.networks.first(where: \.isIngress)?.subnet.network else { return }
        try configuration.host.run {
            try RouteSession().perform([RouteSession.stopDiscarding(subnet)], ignoring: [ESRCH])
        }
        isHostLegRemoved = true
    }
}
