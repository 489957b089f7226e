package import APIClient
import HTTP
package import Model
package import Platform

/// One run of `clusterctl doctor`: the reports of nodes, and the findings about them and the paths between them.
package struct Examination: Sendable {
    /// The nodes that have answered.
    package private(set) var examined: [(examiner: NodeExaminer, report: NodeReport)] = []
    package private(set) var findings: [Finding] = []

    /// Examines nodes of a cluster through its leader.
    ///
    /// - Parameter others: the rest of the cluster. Only its paths to `nodes` are checked.
    package init(of nodes: [Node], beside others: [Node], engine: EngineClient, time: any TimeSource) async throws {
        let checked = await examine(nodes, engine: engine, time: time)
        findings += Self.comparing(nodes, among: nodes + others)
        if nodes.count + others.count > Probe.peerLimit, let first = nodes.first {
            findings.append(
                Finding(
                    .warning, .ports, on: first.displayName,
                    "only the paths between \(Probe.peerLimit) nodes were checked",
                    advice: "Name the other nodes in further runs."))
        }
        let networks = try await engine.clusterNetworks()
        findings += await PathCheck(
            of: checked, beside: Self.members(others, engine: engine, time: time),
            needsEncryption: networks.contains(where: \.isEncrypted)
        ).run()
        let pool = try? await engine.fetch(AddressPool.self, ["cluster", "network", "pool"])
        findings += OverlapCheck(networks: networks, pool: pool).findings(
            on: nodes.compactMap { node in
                examined.first { $0.examiner.nodeID == node.id }.map { (node: node, report: $0.report) }
            })
        if !findings.contains(where: { $0.check == .ports && $0.severity == .error }) {
            findings += overlayFindings(among: nodes + others)
        }
    }

    /// Warns of the proxy's ports where a firewall closes them at a node's public addresses. Two other nodes connect to them, because one may lack
    /// an IP version.
    ///
    /// - Parameter names: the names of the nodes to check; nil for all.
    package mutating func checkProxyPorts(_ ports: [UInt16], on names: [String]?) async {
        let checks = await examined.indices.mapSideBySide { [examined] number -> Finding? in
            let report = examined[number].report
            let hosts = (report.publicAddresses ?? []).map { $0.contains(byte: ":") ? "[\($0)]" : $0 }
            guard !hosts.isEmpty, names?.contains(report.name) != false else { return nil }
            let addresses = hosts.flatMap { host in ports.map { "\(host):\($0)" } }
            let others = Array((examined[(number + 1)...] + examined[..<number]).prefix(2))
            let answers = await others.mapSideBySide { try await $0.examiner.blocked(among: addresses) }
            let blocked = addresses.filter(Set(answers.flatMap { (try? $0.get()) ?? [] }).contains)
            guard !blocked.isEmpty else { return nil }
            return Finding(
                .warning, .ports, on: report.name, "connections to \(blocked.joined(separator: ", ")) get no response",
                advice:
                    "Open these ports to visitors in the host's firewall and in the provider's, or keep the node out of DNS."
            )
        }
        findings += checks.compactMap { try? $0.get() }
    }

    /// The paths on which VXLAN packets get no answer although the ports are open.
    private func overlayFindings(among nodes: [Node]) -> [Finding] {
        examined.flatMap { _, report -> [Finding] in
            func finding(_ packets: String, lostTo ids: [String]?, advice: String) -> Finding? {
                let silent = nodes.filter { $0.status.state == .ready && ids?.contains($0.id) == true }
                guard !silent.isEmpty else { return nil }
                let names = silent.map(\.displayName).joined(separator: ", ")
                return Finding(
                    .error, .network, on: report.name,
                    "its \(packets) on overlay networks get no response from \(names)",
                    advice: advice)
            }
            return [
                finding(
                    "packets", lostTo: report.silentPeers,
                    advice:
                        "A node accepts them only from the addresses of members. Set 'public-addr' on a node whose router sends them "
                        + "from another address, or choose another 'data-path-port' if the provider drops VXLAN."),
                finding(
                    "TCP packets", lostTo: report.peersWithoutTCP,
                    advice:
                        "Pings pass, so a network card probably corrupts checksums. Run 'ethtool -K INTERFACE "
                        + "tx-checksum-ip-generic off' on these hosts, and add that setting to their network configuration."
                ),
            ].compactMap(\.self)
        }
    }

    /// Examines the daemon of `engine` alone, and its connections to the managers that it knows.
    package init(ofOwnNode swarm: SystemInfo.Swarm, engine: EngineClient, time: any TimeSource) async throws {
        let examiner = NodeExaminer(engine, time: time)
        let report = try await examiner.report()
        (examined, findings) = ([(examiner, report)], report.findings)
        let managers =
            (swarm.remoteManagers ?? []).filter { $0.nodeID != swarm.nodeID }.compactMap { manager in
                guard case .ipv4(let address, let port)? = SocketAddress.parse(manager.address) else { return nil }
                var peer = Probe.Peer(clusterAddress: address, dataPathAddress: address, ports: report.ports)
                peer.ports.cluster = port
                return PathCheck.Member(name: "manager \(address)", peer: peer, examiner: nil)
            } as [PathCheck.Member]
        guard !managers.isEmpty else { return }
        let peer = Probe.Peer(clusterAddress: .loopback, dataPathAddress: .loopback, ports: report.ports)
        let own = PathCheck.Member(name: report.name, peer: peer, examiner: examiner)
        findings += await PathCheck(of: [own], beside: managers, needsEncryption: false).run()
    }

    /// The nodes of a cluster that can take part in a check of paths.
    package static func members(_ nodes: [Node], engine: EngineClient, time: any TimeSource) async -> [PathCheck.Member]
    {
        var examination = Examination()
        let ready = nodes.filter { $0.status.state == .ready }.prefix(Probe.peerLimit)
        return await examination.examine(Array(ready), engine: engine, time: time).filter { $0.examiner != nil }
    }

    private init() {}

    private mutating func examine(_ nodes: [Node], engine: EngineClient, time: any TimeSource) async -> [PathCheck
        .Member]
    {
        let results = await nodes.mapSideBySide { node in
            let examiner = NodeExaminer(engine, nodeID: node.id, time: time)
            return (examiner: examiner, report: try await examiner.report())
        }
        var members: [PathCheck.Member?] = []
        for (node, result) in zip(nodes, results) {
            switch result {
            case .success(let answer):
                examined.append(answer)
                findings += answer.report.findings.map { finding in
                    var finding = finding
                    finding.node = node.displayName
                    return finding
                }
            case .failure(let error): findings.append(Self.finding(about: node, whichFailedWith: error))
            }
            members.append(PathCheck.Member(node, examined: try? result.get()))
        }
        return members.compactMap(\.self)
    }

    private static func finding(about node: Node, whichFailedWith error: any Error) -> Finding {
        let name = node.displayName
        guard node.status.state == .ready else {
            return Finding(
                .error, .nodes, on: name, "the node is \(node.status.state.rawValue)",
                advice:
                    "Run 'clusterctl doctor' on its host. If the host is gone for good, run 'clusterctl node rm \(node.id)'."
            )
        }
        return Finding(
            .error, .nodes, on: name, "the node does not respond: \(error.firstLine)",
            advice: "Run 'systemctl status clusterd' and 'clusterctl doctor' on its host.")
    }

    /// The findings that follow from the list of nodes: names that are used twice, older versions, and managers that the leader does not reach.
    static func comparing(_ nodes: [Node], among all: [Node]) -> [Finding] {
        let byName = Dictionary(grouping: all.filter { $0.status.state == .ready }, by: \.displayName)
        let behind = Set(all.nodesToUpgrade.map(\.id))
        return nodes.filter { $0.status.state == .ready }.flatMap { node in
            var findings: [Finding] = []
            if behind.contains(node.id) {
                findings.append(
                    Finding(
                        .warning, .nodes, on: node.displayName,
                        "version \(node.description.engine.engineVersion) is older than that of other nodes",
                        advice: "Run 'clusterctl cluster upgrade'."))
            }
            if let first = byName[node.displayName]?.first, first.id != node.id {
                findings.append(
                    Finding(
                        .warning, .names, on: node.displayName, "the nodes \(first.id) and \(node.id) have this name",
                        advice: "Set another 'name' in /etc/martlet/clusterd.conf on one of them, and restart clusterd."
                    ))
            }
            if let status = node.managerStatus, status.reachability != .reachable {
                findings.append(
                    Finding(
                        .error, .nodes, on: node.displayName, "the leader does not reach this manager",
                        advice: "Check that the leader's host can connect to \(status.address)."))
            }
            return findings
        }
    }
}
