import NetworkPolicy
import Platform

/// The policy tables of a node, on its host and on its segments, and the connections that they have counted. All calls block.
struct PolicyEnforcer {
    private let configuration: NodeNetworkConfiguration
    private var host: PolicyFilter<HostPolicy>
    private var segments: [String: PolicyFilter<SegmentPolicy>] = [:]
    private var ledger = ConnectionLedger()
    private let denials = Metrics.shared.counter(
        "martlet_network_denied_total", "Connections that network policies have denied.")

    init(_ configuration: NodeNetworkConfiguration) {
        self.configuration = configuration
        host = PolicyFilter(in: configuration.host, tableName: configuration.policyTable)
    }

    /// Whether this process has installed rules on the host.
    var hasHostRules: Bool { host.hasRules }

    /// Returns the number of repaired tables.
    mutating func enforce(_ rules: HostPolicy?, isRepair: Bool, at now: Timestamp) throws -> Int {
        if host.has(rules), !isRepair { return 0 }
        count(host.takeConnections(at: now))
        if !host.has(rules) { try host.install(rules) }
        return isRepair ? try host.repair() : 0
    }

    /// Returns the number of repaired tables. The namespace is created here, so that it has its rules before its bridge.
    mutating func enforce(_ rules: SegmentPolicy?, on networkID: String, isRepair: Bool, at now: Timestamp) throws
        -> Int
    {
        let namespace = configuration.networkNamespace(networkID)
        if let known = segments[networkID], known.has(rules), !isRepair || rules == nil { return 0 }
        // After a failure the entry is missing, and the next call begins again.
        var filter =
            segments.removeValue(forKey: networkID)
            ?? PolicyFilter(in: Place(namespace: namespace), tableName: SegmentPolicy.tableName)
        if rules == nil, !namespace.exists { return 0 }
        let isNew = try namespace.ensure()
        count(filter.takeConnections(at: now))
        if rules != nil { try BridgeFiltering.load(on: configuration.host) }
        let hasIPv6 = NamespaceSetting.hasIPv6
        try namespace.run {
            if rules == nil { BridgeFiltering.disable() } else { try BridgeFiltering.enable(hasIPv6: hasIPv6) }
        }
        if !filter.has(rules) { try filter.install(rules) }
        let repaired = isRepair || isNew ? try filter.repair() : 0
        segments[networkID] = filter
        return repaired
    }

    /// Call it before the network's namespace is removed.
    mutating func forget(_ networkID: String, at now: Timestamp) {
        count(segments.removeValue(forKey: networkID)?.takeConnections(at: now) ?? [])
    }

    mutating func connections(at now: Timestamp) -> [UnlistedConnection] {
        count(host.takeConnections(at: now) + segments.values.flatMap { $0.takeConnections(at: now) })
        return ledger.connections
    }

    private mutating func count(_ connections: [UnlistedConnection]) {
        for connection in connections where connection.isDenied { denials.increment(by: connection.count) }
        ledger.add(connections)
    }
}
