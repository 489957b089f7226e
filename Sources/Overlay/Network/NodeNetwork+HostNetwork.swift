import Model
public import Platform

/// The host's own network beside the cluster's: subnets, ports and firewalls.
extension NodeNetwork {
    /// Wakes this one from now on when `hostNetwork` has changed.
    public func report(to listener: Signal) { self.listener = listener }

    /// The public addresses on the interfaces of this host, IPv4 first.
    public static func publicAddresses() throws -> [String] { try Underlay.publicAddresses() }

    /// Reads the host's subnets, its public addresses, and whether it has a firewall. The cluster's subnets stay as they are.
    func observeHost() throws {
        let configuration = configuration
        hostSubnets = try configuration.host.run { try HostSubnet.all(nameServers: configuration.nameServers()) }
        let own = try configuration.host.run { try Underlay.publicAddresses() }
        // The outer address of a one-to-one NAT is on no interface.
        let outer = dataPathAddress.isPublic && !own.contains("\(dataPathAddress)") ? ["\(dataPathAddress)"] : []
        publicAddresses = configuration.publicAddresses.isEmpty ? outer + own : configuration.publicAddresses
        // Another program may change its firewall at this very moment. The next repair looks again.
        hasInputFirewall = (try? configuration.host.run { try OtherFirewalls.filterOwnPackets() }) ?? hasInputFirewall
    }

    /// The networks of the state that overlap a subnet of the host, one sentence each.
    func conflicts(in state: NetworkState) -> [String] {
        guard let gateway else { return [] }
        return HostSubnet.conflicts(
            of: state.networks, gateway: gateway.address, on: configuration.gatewayBridge, with: hostSubnets)
    }

    /// Has the host's other firewalls let containers through. Returns how many chains had to be changed.
    func passForeignFirewalls(_ rules: HostRules) throws -> Int {
        let bridge = rules.gatewayBridge
        let (changed, problems) = try configuration.host.run {
            try OtherFirewalls.admit([bridge], ipv6: rules.ipv6Subnet == nil ? [] : [bridge])
        }
        firewallProblems = problems
        for chain in changed {
            log.warning(
                "a firewall of this host blocks containers: added rules that let them through", ["chain": chain])
        }
        return changed.count
    }

    /// Tells the managers what is new.
    func describeHost(takenPorts: [PortReservations.Key], problems: [String]) {
        var current = HostNetwork(
            subnets: hostSubnets.map(\.prefix),
            takenPorts: takenPorts.map { .init(transport: $0.transport, port: $0.port) }, problems: problems)
        if !publicAddresses.isEmpty {
            current.publicAddresses = Array(publicAddresses.prefix(HostNetwork.addressLimit))
        }
        guard current != hostNetwork else { return }
        hostNetwork = current
        listener?.wake()
    }
}
