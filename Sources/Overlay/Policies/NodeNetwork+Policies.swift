import Model
package import NetworkPolicy
import Platform

/// Network policies: the rules that follow from the state and from this node's sandboxes.
extension NodeNetwork {
    /// How far a restarted daemon has come. It leaves the former process's policy tables alone until it knows better.
    enum Takeover {
        /// Not all sandboxes are attached again. New rules would cut the others off.
        case findingSandboxes
        /// The state is the one from the disk, which is older than the tables if the disk was full.
        case awaitingManagers
        case done
    }

    /// The connections that were denied or recorded on this node since the daemon started.
    package func unlistedConnections() -> [UnlistedConnection] { enforcer.connections(at: loop.time.wall) }

    /// Returns the number of repaired tables.
    @discardableResult
    func enforcePolicies(on network: OverlayNetwork, isRepair: Bool = false) throws -> Int {
        guard try mayChangePolicies() else { return 0 }
        let rules = state?.policies.flatMap {
            SegmentPolicy(network, $0, nodeID: configuration.nodeID, tenants: tenants(of: network))
        }
        return try noting(problemOn: network.id) {
            try enforcer.enforce(rules, on: network.id, isRepair: isRepair, at: loop.time.wall)
        }
    }

    /// Returns the number of repaired tables.
    func enforceHostPolicies(_ state: NetworkState, _ gateway: GatewayBridge, isRepair: Bool) throws -> Int {
        // After a firewall reload, the policies have to return before the ports do.
        let isMissing = try state.policies != nil && isHostPolicyMissing()
        guard try mayChangePolicies() || isMissing || enforcer.hasHostRules else { return 0 }
        let rules = state.policies.map { hostPolicy($0, state.publishedPorts, gateway) }
        return try noting(problemOn: nil) {
            try enforcer.enforce(rules, isRepair: isRepair || isMissing, at: loop.time.wall)
        }
    }

    private func hostPolicy(_ policies: NetworkPolicies, _ ports: [PublishedPort], _ gateway: GatewayBridge)
        -> HostPolicy
    {
        var rules = HostPolicy(
            tableName: configuration.policyTable, hasIPv6: Self.hasIPv6, gateway: gateway.address,
            nodeAddress: dataPathAddress,
            dataPathPort: configuration.dataPathPort, blocked: policies.blocked,
            router: gatewayAddresses[IngressRules.sandboxID], filtersBridges: gateway.isFiltered,
            subnets: gateway.subnets)
        for (id, address) in gatewayAddresses {
            guard sandboxes[id] != nil || id == IngressRules.sandboxID else {
                // A sandbox that was not attached again has an unknown service, which has no connections.
                rules.services[address] = policies[id]
                continue
            }
            rules.tenants[NodeNetworkConfiguration.gatewayPort(id)] = address
            rules.services[address] = sandboxes[id]?.serviceID.map { policies[$0] }
        }
        rules.ports = ports.map { HostPolicy.Port($0, of: policies[$0.serviceID]) }.filter {
            $0.service.incoming != nil
        }
        return rules
    }

    private func mayChangePolicies() throws -> Bool {
        if takeover == .awaitingManagers {
            // A new sandbox needs its rules now, and so does a host whose firewall was reloaded.
            if try sandboxes.values.contains(where: \.isNew)
                || enforcer.hasHostRules || isHostPolicyMissing()
            {
                takeover = .done
            }
        }
        return takeover == .done
    }

    private func isHostPolicyMissing() throws -> Bool {
        try configuration.host.run { [table = configuration.policyTable] in try !PacketFilter().has(table) }
    }

    /// Keeps a failure for the managers, who show it as a warning about this node.
    private func noting(problemOn networkID: String?, _ body: () throws -> Int) throws -> Int {
        policyProblems[networkID] = nil
        do { return try body() } catch {
            policyProblems[networkID] = "network policies cannot be updated: \(error)"
            throw error
        }
    }
}
