import Model
import Platform

/// The sandbox of the node's proxy: a leg on each network with routes, and no way out. Its listening sockets are in the host's namespace.
extension NodeNetwork {
    /// Takes the place of a task's id in names, as that of the ingress router does.
    static let proxyID = "web-proxy"

    /// The proxy only opens connections. A task that sends packets to it reaches neither it nor another network.
    private static let proxyRules = FilterTable(
        name: SandboxRules.table,
        chains: [
            .init("forward", .filter, .forward, priority: FilterTable.Priority.filter, [], policy: .drop),
            .init(
                "input", .filter, .input, priority: FilterTable.Priority.filter,
                [.init(.input(not: "lo") + .isNewConnection + [.verdict(.drop)])]),
        ])

    /// Makes the proxy's sandbox if it is missing, and returns the path of its namespace.
    public func openProxySandbox() throws -> String {
        try open()
        let namespace = sandbox(Self.proxyID).namespace
        if !namespace.exists { try makeProxyLegs([]) }
        return namespace.path
    }

    /// Gives the proxy the legs that the state has for it. Its sandbox stays without any, because the proxy may still run in it.
    func reconcileProxy(_ state: NetworkState, isRepair: Bool) throws -> NetworkReport {
        var report = NetworkReport()
        // A network that this node could not make must not keep the proxy from the others.
        let legs = state.networks.filter { !$0.isIngress && segments[$0.id] != nil }.compactMap { network in
            network.nodeAddress.map {
                AttachedSandbox.Attachment(
                    networkID: network.id, address: IPv4Prefix(address: $0, length: network.subnet.length))
            }
        }
        let isKnown = legs == proxyLegs
        guard !isKnown || isRepair, !legs.isEmpty || sandbox(Self.proxyID).namespace.exists else { return report }
        let changes = try makeProxyLegs(legs)
        if isKnown { report.repaired += changes } else { report.created += changes }
        return report
    }

    @discardableResult
    private func makeProxyLegs(_ legs: [AttachedSandbox.Attachment]) throws -> Int {
        let sandbox = sandbox(Self.proxyID)
        // The rules come before the first leg.
        if !sandbox.namespace.exists { try makeLegs(Self.proxyID, AttachedSandbox(legs: [], hasGateway: false)) }
        let rules = try sandbox.ensure(Self.proxyRules) ? 1 : 0
        // A request on an open connection to a lost node fails after about 13 seconds, and not after 15 minutes.
        try sandbox.namespace.run { try NamespaceSetting.set("ipv4/tcp_retries2", "5") }
        let changes = try makeLegs(Self.proxyID, AttachedSandbox(legs: legs, hasGateway: false)).changes
        proxyLegs = legs
        return rules + changes
    }
}
