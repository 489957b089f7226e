import APIClient

/// The ports of new nodes. They avoid those of a Docker swarm or a Consul agent on the same hosts.
package struct PortPlan: Sendable, Equatable {
    private static let (usualCluster, usualDataPath): (UInt16, UInt16) = (2377, 4789)
    /// The ports that are tried after a usual one.
    private static let alternatives: UInt16 = 20

    /// The TCP port between nodes; nil lets the plan choose.
    var cluster: UInt16?
    /// The UDP port of overlay networks; nil lets the plan choose.
    var dataPath: UInt16?

    package init(cluster: UInt16? = nil, dataPath: UInt16? = nil) {
        (self.cluster, self.dataPath) = (cluster, dataPath)
    }

    /// Chooses the open ports so that they are free on all hosts.
    ///
    /// - Throws: `Failure` if a port that is fixed is in use.
    func completed(for hosts: [(name: String, survey: HostSurvey)]) throws(Failure) -> (
        cluster: UInt16, dataPath: UInt16
    ) {
        // A swarm opens its ports only once a node is promoted or gets a task.
        let tcp = hosts.map { ($0.name, $0.survey.tcpPorts.union($0.survey.isInSwarm ? [Self.usualCluster] : [])) }
        let udp = hosts.map { ($0.name, $0.survey.udpPorts.union($0.survey.isInSwarm ? [Self.usualDataPath] : [])) }
        return (
            try Self.port(cluster, usual: Self.usualCluster, "TCP", taken: tcp),
            try Self.port(dataPath, usual: Self.usualDataPath, "UDP", taken: udp)
        )
    }

    private static func port(_ fixed: UInt16?, usual: UInt16, _ transport: String, taken: [(String, Set<UInt16>)])
        throws(Failure) -> UInt16
    {
        let candidates = fixed.map { [$0] } ?? Array(usual...usual + alternatives)
        if let free = candidates.first(where: { port in !taken.contains { $0.1.contains(port) } }) { return free }
        let users = taken.filter { $0.1.contains(candidates[0]) }.map(\.0).joined(separator: ", ")
        throw Failure(
            "the cluster needs \(transport) port \(candidates[0]), but another program uses it on \(users)",
            hint: "Run 'ss -lnp' there to find the program. Nothing was changed.")
    }

    /// The line of `clusterd.conf` for a cluster port; nil for the usual port.
    static func setting(clusterPort: UInt16) -> String? {
        clusterPort == usualCluster ? nil : "listen-addr = 0.0.0.0:\(clusterPort)"
    }

    /// The lines that a host's `clusterd.conf` needs.
    static func settings(for host: HostSurvey, clusterPort: UInt16) -> [String] {
        var lines = setting(clusterPort: clusterPort).map { [$0] } ?? []
        // A running daemon has port 8500 itself.
        guard !host.isRunning else { return lines }
        if host.tcpPorts.contains(8500) { lines.append("discovery-addr = 127.0.0.1:18500") }
        if host.udpPorts.contains(8600) { lines.append("dns-addr = 127.0.0.1:18600") }
        return lines
    }
}
