import Model
import Platform

/// Resets the connections to a task that no longer leads its service, so that its clients connect to the new leader.
///
/// Each node does that for its own clients, because the previous leader's node may be silent. Connections to the task's own address
/// stay open: the members of a service replicate through them.
extension NodeNetwork {
    /// The endpoints on a network that led in the previous state, and get no traffic in this one.
    static func deposedLeaders(on network: OverlayNetwork, since previous: NetworkState?) -> [Endpoint] {
        guard let old = previous?.networks.first(where: { $0.id == network.id }), old.endpoints != network.endpoints
        else { return [] }
        return old.endpoints.filter { leader in
            leader.role == .leader
                && !network.endpoints.contains { $0.taskID == leader.taskID && ($0.role == .leader || $0.isReady) }
        }
    }

    /// Call it once the rules of `state` are in force, so that no new connection reaches these tasks.
    func resetConnectionsToDeposedLeaders(in state: NetworkState, since previous: NetworkState?) {
        for network in state.networks {
            for leader in Self.deposedLeaders(on: network, since: previous) {
                if network.isIngress {
                    resetPublishedConnections(of: leader)
                } else {
                    resetClients(of: leader, network)
                }
            }
        }
    }

    private func resetClients(of leader: Endpoint, _ network: OverlayNetwork) {
        let address = leader.address
        if network.nodeAddress != nil {
            resetting(in: Self.proxyID) { try SocketDiagSession().abort { $0.remoteAddress == address } }
        }
        guard let virtual = network.services.first(where: { $0.id == leader.serviceID })?.address else { return }
        for id in sandboxes.keys.sorted()
        where sandboxes[id]?.legs.contains(where: { $0.networkID == network.id }) == true {
            resetting(in: id) {
                let tracked = try ConntrackSession()
                let flows = try tracked.connections().filter {
                    $0.isEstablished && $0.originalDestination == virtual && $0.replySource == address
                }
                guard !flows.isEmpty else { return }
                let ports = Set(flows.map { [$0.sourcePort, $0.originalPort] })
                // The reset needs its flow. Where the kernel cannot abort, a client is reset at its next packet without the flow.
                defer { try? tracked.remove(flows) }
                try SocketDiagSession().abort {
                    $0.remoteAddress == virtual && ports.contains([$0.localPort, $0.remotePort])
                }
            }
        }
    }

    /// Clients of published ports have no socket on a node, so the task's end is aborted. Ingress routers refuse their packets too.
    private func resetPublishedConnections(of leader: Endpoint) {
        guard sandboxes[leader.taskID] != nil else { return }
        let entries = [leader.address, gatewayAddresses[leader.taskID]].compactMap(\.self)
        resetting(in: leader.taskID) {
            let flows = try ConntrackSession().connections().filter { entries.contains($0.originalDestination) }
            let ports = Set(flows.map { [$0.replyPort, $0.sourcePort] })
            try SocketDiagSession().abort { ports.contains([$0.localPort, $0.remotePort]) }
        }
    }

    private func resetting(in sandboxID: String, _ body: @escaping @Sendable () throws -> Void) {
        do { try sandbox(sandboxID).namespace.run(body) } catch {
            log.warning("cannot reset connections to a previous leader", ["sandbox": sandboxID, "reason": "\(error)"])
        }
    }
}
