import APIClient
package import Model
package import Platform

/// Checks the ports, the MTU and the clocks between nodes. They need not be in a cluster yet.
package struct PathCheck: Sendable {
    /// A node in the check.
    package struct Member: Sendable {
        package var name: String
        package var peer: Probe.Peer
        /// Nil for a node that cannot be asked.
        package var examiner: NodeExaminer?
        package var firewall: String?
        /// The subnet of its address, for a host that is in no cluster yet.
        package var subnet: IPv4Prefix?
        /// See `Node.site`.
        var site: String?

        package init(name: String, peer: Probe.Peer, examiner: NodeExaminer?, firewall: String? = nil) {
            (self.name, self.peer, self.examiner, self.firewall) = (name, peer, examiner, firewall)
        }

        /// A node of a cluster; nil if its address is unknown.
        ///
        /// - Parameter examined: nil for a node that cannot be asked.
        package init?(_ node: Node, examined: (examiner: NodeExaminer, report: NodeReport)?) {
            guard case .ipv4(let address, let port)? = node.clusterAddress.flatMap(SocketAddress.parse) else {
                return nil
            }
            var ports = examined?.report.ports ?? .init(cluster: 0, dataPath: 0, wireGuard: 0)
            ports.cluster = port
            let dataPath = node.dataPathAddress.flatMap { IPv4Address($0) } ?? address
            self.init(
                name: node.displayName, peer: .init(clusterAddress: address, dataPathAddress: dataPath, ports: ports),
                examiner: examined?.examiner, firewall: examined?.report.firewall)
            site = node.site
        }
    }

    /// What one node has seen.
    struct Observation: Sendable {
        /// The bounds of the difference between its clock and this machine's.
        var clockOffset: ClosedRange<Duration>
        /// The reason why its connection to each member failed.
        var refusals: [String?] = []
        var arrivals: [Probe.Arrival] = []
    }

    var members: [Member]
    /// The first `focus` members are checked. The others only take part as their peers.
    var focus: Int
    /// Whether the port of WireGuard has to be open.
    var needsEncryption: Bool

    /// Whether members without a common private network will get tunnels when they join, so that their present paths are not judged.
    package var expectsTunnels = false

    /// Paths between two of the `others` are not judged. Members beyond `Probe.peerLimit` are left out.
    package init(of checked: [Member], beside others: [Member] = [], needsEncryption: Bool) {
        members = Array((checked + others).prefix(Probe.peerLimit))
        focus = checked.count
        self.needsEncryption = needsEncryption
    }

    /// Has all members listen, then send, then report what has arrived.
    package func run() async -> [Finding] {
        var id = UInt64(0)
        for byte in randomBytes(6) { id = id << 8 | UInt64(byte) }
        var observations = [Observation?](repeating: nil, count: members.count)
        var failures: [Finding] = []
        for step in [DiagnosisStep.listen, .send, .collect] {
            var peers = members.map(\.peer)
            for number in peers.indices { peers[number].listens = observations[number] != nil }
            let asked = members.indices.filter { step == .listen || observations[$0] != nil }
            let results = await asked.mapSideBySide(limit: Probe.peerLimit) { [peers, observations, id] number in
                try await take(step, Probe(id: id, peers: peers, own: number), after: observations[number])
            }
            for (number, result) in zip(asked, results) {
                observations[number] = try? result.get()
                guard case .failure(let error) = result else { continue }
                failures.append(
                    Finding(
                        .error, .ports, on: members[number].name, "the paths were not checked: \(error.firstLine)",
                        advice: "Run the check again."))
            }
        }
        return failures + findings(in: observations)
    }

    private func take(_ step: DiagnosisStep, _ probe: Probe, after earlier: Observation?) async throws -> Observation? {
        guard let examiner = members[probe.own].examiner else { return nil }
        guard var observation = earlier else {
            let before = examiner.time.wall
            let time: Timestamp = try await examiner.call(step, probe)
            let (earliest, latest) = (time - examiner.time.wall, time - before)
            return Observation(clockOffset: min(earliest, latest)...latest)
        }
        if step == .send {
            observation.refusals = try await examiner.call(step, probe)
        } else {
            observation.arrivals = try await examiner.call(step, probe)
        }
        return observation
    }
}

extension Error {
    /// The message without the advice behind it.
    package var firstLine: String { String("\(self)".cut(byte: "\n").before) }
}
