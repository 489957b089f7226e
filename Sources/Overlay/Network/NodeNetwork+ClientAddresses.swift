import Model
import Platform

/// Installs the `ClientAddressRules` while a published port keeps its clients' addresses.
extension NodeNetwork {
    /// The rules that this node has outside of its tasks' sandboxes.
    struct ClientAddressSetup: Equatable {
        /// The ingress network, whose bridge has its table.
        var networkID: String
        /// Nil on a node without an ingress router.
        var router: ClientAddressRules.Router?
    }

    /// Makes the tables of the ingress network's bridge and of the router. The bridge keeps its table, which is harmless alone.
    func reconcileClientAddresses(_ state: NetworkState, isRepair: Bool) throws -> NetworkReport {
        var report = NetworkReport()
        var wanted: ClientAddressSetup?
        if let ingress = state.ingressWithClientAddresses, let gateway {
            wanted = ClientAddressSetup(
                networkID: ingress.id,
                router: router.map {
                    .init(address: $0.address.address, gateway: gateway.address.network, mtu: mtu(of: ingress))
                })
        }
        let isKnown = wanted == clientAddresses
        guard !isKnown || isRepair else { return report }
        var changes = 0
        // The bridge comes first: without its table, the router's packets would get no replies.
        if let wanted {
            let namespace = configuration.networkNamespace(wanted.networkID)
            if try namespace.run({ try PacketFilter().ensure(ClientAddressRules.bridgeTable) }) { changes += 1 }
        }
        if router != nil, try ensureClientAddresses(wanted?.router?.filterTable, in: IngressRules.sandboxID) {
            changes += 1
        }
        clientAddresses = wanted
        if isKnown { report.repaired += changes } else { report.created += changes }
        return report
    }

    /// Makes the table of a task's sandbox. Returns whether it had to change.
    func updateClientAddresses(of taskID: String, in state: NetworkState, isRepair: Bool) throws -> Bool {
        guard let attached = sandboxes[taskID] else { return false }
        var wanted: ClientAddressRules.Server?
        if let ingress = state.ingressWithClientAddresses, let gateway, let address = gatewayAddresses[taskID],
            let leg = attached.legs.first(where: { $0.networkID == ingress.id })
        {
            if hasZones == nil { hasZones = try? sandbox(taskID).supports(ClientAddressRules.Server.probe) }
            wanted = .init(
                address: leg.address, gatewayAddress: address,
                subnets: attached.legs.map(\.address.network) + [gateway.address.network], hasZones: hasZones == true)
        }
        guard wanted != attached.clientAddresses || isRepair && wanted != nil else { return false }
        let changed = try ensureClientAddresses(wanted?.filterTable, in: taskID)
        sandboxes[taskID]?.clientAddresses = wanted
        return changed
    }

    /// Installs the table, or removes it for nil. Open connections keep their translation. Returns whether a table was written.
    private func ensureClientAddresses(_ table: FilterTable?, in sandboxID: String) throws -> Bool {
        if let table { return try sandbox(sandboxID).ensure(table) }
        try sandbox(sandboxID).namespace.run { try PacketFilter().removeIfPresent(ClientAddressRules.table, .ipv4) }
        return false
    }
}

extension NetworkState {
    /// The ingress network, if its ports keep their clients' addresses.
    fileprivate var ingressWithClientAddresses: OverlayNetwork? {
        publishedPorts.contains { $0.keepsClientAddress == true } ? networks.first(where: \.isIngress) : nil
    }
}
