package import APIClient
import Doctor
import HTTP
package import Model
package import Platform
package import SSH

/// Turns hosts into nodes: `cluster create` and `node add`.
///
/// It keeps no state. Each step looks at the hosts first, so a second run continues where the first one stopped.
package struct Provisioner: Sendable {
    private static let resumeHint = "Correct this, then run the same command again. It continues where it stopped."
    private static let readiness: Duration = .seconds(60)
    private static let tunnels: Duration = .seconds(30)

    /// A host whose daemon runs.
    private struct Candidate: Sendable {
        let host: RemoteHost
        let role: NodeRole
        let swarm: SystemInfo.Swarm
        let report: NodeReport

        var isNew: Bool { swarm.localNodeState == .inactive }
    }

    package var software = Software.onHost
    package var addresses = AddressChoice(network: nil)
    package var ports = PortPlan()
    /// Whether errors of the checks of ports, MTU and clocks are only shown.
    package var ignoresChecks = false
    private let ssh: SSHClient
    private let progress: HostProgress
    private let time: any TimeSource

    package init(ssh: SSHClient, progress: HostProgress, time: any TimeSource) {
        (self.ssh, self.progress, self.time) = (ssh, progress, time)
    }

    /// Creates a cluster on the first host, unless it has one, and joins the others.
    ///
    /// - Parameter founding: the settings of a new cluster, apart from addresses and ports.
    /// - Returns: the nodes of the cluster, and what the first host reports about itself.
    package func create(on addresses: [SSHHost], managers: Int, founding: SwarmInitRequest) async throws -> (
        nodes: [Node], first: SystemInfo.Swarm
    ) {
        let hosts = try await logIn(to: addresses)
        defer { for host in hosts { host.login.close() } }
        return (
            try await create(on: hosts, managers: managers, founding: founding),
            try await hosts[0].waitForDaemon().swarm
        )
    }

    private func create(on hosts: [RemoteHost], managers: Int, founding: SwarmInitRequest) async throws -> [Node] {
        let roles = hosts.indices.map { $0 < managers ? NodeRole.manager : .worker }
        let cluster = hosts[0].engine
        if hosts[0].survey.isMember {
            try await start(hosts[0], role: .manager, settings: [])
            guard try await hosts[0].waitForDaemon().swarm.controlAvailable else {
                throw Failure(
                    "\(hosts[0].name) is in a cluster, but is a worker or is locked",
                    hint: "Name a manager first, or run 'clusterctl leave' on that host.")
            }
            return try await add(hosts, roles: roles, to: cluster)
        }
        if let member = hosts.first(where: \.survey.isMember) { throw Self.refusal(ofMember: member.name) }
        let ports = try ports.completed(for: hosts.map { ($0.name, $0.survey) })
        let candidates = try await prepare(hosts, roles: roles, clusterPort: ports.cluster)
        let peers = try await check(candidates, dataPathPort: ports.dataPath, beside: [], in: nil)
        var request = founding
        request.advertiseAddress = peers[0].advertiseAddress
        request.dataPathPort = UInt32(ports.dataPath)
        progress.show(hosts[0].name, "creating the cluster")
        try await cluster.call(.post, ["swarm", "init"], json: request)
        try await join(Array(zip(candidates, peers).dropFirst()), to: cluster, beside: [hosts[0]])
        return try await finish(hosts, in: cluster)
    }

    /// Joins hosts to the cluster of `cluster`, which is a manager's API.
    ///
    /// - Returns: the nodes of the cluster.
    package func add(_ addresses: [SSHHost], as role: NodeRole, to cluster: EngineClient) async throws -> [Node] {
        // No host is touched for a user who may not add nodes.
        _ = try await cluster.joinInvitation()
        let hosts = try await logIn(to: addresses)
        defer { for host in hosts { host.login.close() } }
        return try await add(hosts, roles: hosts.map { _ in role }, to: cluster)
    }

    private func add(_ hosts: [RemoteHost], roles: [NodeRole], to cluster: EngineClient) async throws -> [Node] {
        let invitation = try await cluster.joinInvitation()
        let wanted = PortPlan(cluster: SocketAddress.parse(invitation.address)?.port, dataPath: invitation.dataPathPort)
        let ports = try wanted.completed(for: hosts.filter { !$0.survey.isMember }.map { ($0.name, $0.survey) })
        let candidates = try await prepare(hosts, roles: roles, clusterPort: ports.cluster)
        let nodes = try await cluster.nodes()
        if let stranger = candidates.first(where: { one in !one.isNew && !nodes.contains { $0.id == one.swarm.nodeID } }
        ) {
            throw Self.refusal(ofMember: stranger.host.name)
        }
        let new = candidates.filter(\.isNew)
        if !new.isEmpty {
            let peers = try await check(new, dataPathPort: ports.dataPath, beside: nodes, in: cluster)
            let managers = candidates.filter(\.swarm.controlAvailable).map(\.host)
            try await join(Array(zip(new, peers)), to: cluster, beside: managers)
        }
        return try await finish(hosts, in: cluster)
    }

    private static func refusal(ofMember name: String) -> Failure {
        Failure(
            "\(name) is a node of another cluster",
            hint:
                "Leave it out, or run 'clusterctl leave' on it. To add hosts to its cluster, use 'clusterctl node add'."
        )
    }

    private func logIn(to addresses: [SSHHost]) async throws -> [RemoteHost] {
        let hosts = try await addresses.mapSideBySide { try await RemoteHost($0, ssh: ssh, time: time) }
            .allValues(hint: "Nothing was changed.")
        let obstacles = hosts.flatMap { host in
            let software =
                installs(on: host.survey) || !host.survey.isInstalled ? software.obstacle(on: host.survey) : nil
            let twin = hosts.prefix { $0.name != host.name }.first { $0.survey.isSameHost(as: host.survey) }
                .map { "it is the same host as \($0.name). Name it once" }
            return (host.survey.obstacles + [software, twin].compactMap(\.self)).map { "\(host.name): \($0)." }
        }
        guard obstacles.isEmpty else { throw Failure(obstacles.joined(separator: "\n"), hint: "Nothing was changed.") }
        return hosts
    }

    /// A node is upgraded only by `cluster upgrade`, and the OS image has its own programs.
    private func installs(on host: HostSurvey) -> Bool {
        if case .onHost = software { false } else { host.imageVersion == nil && !(host.isMember && host.isInstalled) }
    }

    /// Installs and starts the daemons.
    private func prepare(_ hosts: [RemoteHost], roles: [NodeRole], clusterPort: UInt16) async throws -> [Candidate] {
        try await Array(zip(hosts, roles)).mapSideBySide { host, role in
            if installs(on: host.survey) {
                progress.show(host.name, "installing Martlet on \(host.survey.system)")
                try await software.install(on: host)
            }
            progress.show(host.name, "starting clusterd")
            let settings = host.survey.isMember ? [] : PortPlan.settings(for: host.survey, clusterPort: clusterPort)
            try await start(host, role: role, settings: settings)
            let swarm = try await host.waitForDaemon().swarm
            progress.show(host.name, "checking the host")
            return Candidate(host: host, role: role, swarm: swarm, report: try await host.examiner.report())
        }.allValues(hint: Self.resumeHint)
    }

    /// Adds the settings that the host does not have, lets the user of a manager use its socket, and starts the daemon.
    private func start(_ host: RemoteHost, role: NodeRole, settings: [String]) async throws {
        let script = #"""
            conf=/etc/martlet/clusterd.conf action=start
            if [ "$1" = yes ]; then
                getent group martlet >/dev/null || groupadd --system martlet
                usermod -aG martlet "$SUDO_USER"
                [ "$(stat -c %G /run/clusterd/clusterd.sock 2>/dev/null)" = martlet ] || action=restart
            fi
            shift
            for line in "$@"; do
                if grep -q "^[[:space:]]*${line%% *}[[:space:]]*=" $conf; then continue; fi
                printf '\n%s\n' "$line" >>$conf
                echo "$line"
                action=restart
            done
            systemctl -q is-enabled clusterd || systemctl -q enable clusterd
            systemctl $action clusterd || { journalctl -u clusterd -n 6 --no-pager -o cat >&2; exit 1; }
            """#
        let joinsGroup = role == .manager && host.login.usesSudo
        let added = try await host.login.perform("start clusterd", script, [joinsGroup ? "yes" : "no"] + settings)
            .trimmed
        guard !added.isEmpty else { return }
        progress.warning(
            "\(host.name) has these settings for its ports in clusterd.conf: \(added.lines.joined(separator: ", "))")
    }

    /// Chooses the addresses of new nodes, and checks their names, their hosts and their paths to each other and to `nodes`.
    private func check(_ new: [Candidate], dataPathPort: UInt16, beside nodes: [Node], in cluster: EngineClient?)
        async throws -> [Probe.Peer]
    {
        let ready = nodes.filter { $0.status.state == .ready }
        let names = new.map(\.report.name) + ready.map(\.description.hostname)
        if let twin = new.last(where: { one in names.count { $0 == one.report.name } > 1 }) {
            throw Failure(
                "\(twin.host.name) has the name '\(twin.report.name)', as another host or node does",
                hint:
                    "Run 'hostnamectl set-hostname NAME' and 'systemctl restart clusterd' on it, then this command again."
            )
        }
        let known = ready.filter { $0.managerStatus != nil }.compactMap {
            $0.status.address.flatMap { IPv4Address($0) }
        }
        let members = try zip(new, addresses.addresses(of: new.map(\.report), beside: known)).map {
            candidate, chosen in
            progress.show(candidate.host.name, "checking ports, MTU and clock" + (chosen.map { " at \($0)" } ?? ""))
            let address = chosen ?? .any
            var peer = Probe.Peer(clusterAddress: address, dataPathAddress: address, ports: candidate.report.ports)
            peer.ports.dataPath = dataPathPort
            var member = PathCheck.Member(
                name: candidate.report.name, peer: peer, examiner: candidate.host.examiner,
                firewall: candidate.report.firewall)
            member.subnet = candidate.report.addresses.first { $0.prefix.address == address }?.prefix
            return member
        }
        var (others, isEncrypted) = ([PathCheck.Member](), false)
        if let cluster {
            others = await Examination.members(ready, engine: cluster, time: time)
            isEncrypted = try await cluster.clusterNetworks().contains(where: \.isEncrypted)
        }
        var paths = PathCheck(of: members, beside: others, needsEncryption: isEncrypted)
        paths.expectsTunnels = addresses.network == nil
        try judge(new.flatMap(\.report.findings) + (await paths.run()))
        return members.map(\.peer)
    }

    /// Checks what could not be checked before the join: tunnels, real overlay packets, and the ports for visitors.
    private func checkMembers(_ ids: [String], among nodes: [Node], in cluster: EngineClient) async throws {
        let ready = nodes.filter { $0.status.state == .ready }
        let (new, others) = (ready.filter { ids.contains($0.id) }, ready.filter { !ids.contains($0.id) })
        let isOfPaths = { (finding: Finding) in [.ports, .mtu, .network].contains(finding.check) }
        var examination: Examination?
        // Tunnels and relays take some seconds to come up.
        try await time.poll(every: .seconds(1), within: Self.tunnels) {
            examination = try await Examination(of: new, beside: others, engine: cluster, time: time)
            return ignoresChecks || examination?.findings.contains { isOfPaths($0) && $0.severity == .error } != true
        }
        await examination?.checkProxyPorts(ProxySettings().listeners.ports, on: nil)
        try judge(examination?.findings.filter(isOfPaths) ?? [])
    }

    /// Shows warnings, and throws errors unless they are to be ignored.
    private func judge(_ findings: [Finding]) throws {
        let errors = ignoresChecks ? [] : findings.filter { $0.severity == .error }
        for finding in findings where !errors.contains(finding) { progress.warning(finding.text) }
        guard errors.isEmpty else {
            throw Failure(
                errors.map(\.text).joined(separator: "\n"), hint: Self.resumeHint + " --ignore-checks continues anyway."
            )
        }
    }

    /// The token travels in the body of an API call, inside the ssh connection.
    ///
    /// - Parameter managers: the hosts that are managers already.
    private func join(_ new: [(Candidate, Probe.Peer)], to cluster: EngineClient, beside managers: [RemoteHost])
        async throws
    {
        var outerHosts: [String] = []
        for manager in managers { outerHosts += await manager.outerHosts() }
        // The group of managers takes one change at a time. A later host may reach only a manager that has just joined.
        let groups = new.filter { $0.0.role == .manager }.map { [$0] } + [new.filter { $0.0.role == .worker }]
        for group in groups where !group.isEmpty {
            let (invitation, role) = (try await cluster.joinInvitation(), group[0].0.role)
            let port = SocketAddress.parse(invitation.address)?.port ?? 0
            let known = invitation.addresses + invitation.outerAddresses
            let remotes = known + outerHosts.map { "\($0):\(port)" }.filter { !known.contains($0) }
            _ = try await group.mapSideBySide(limit: 16) { candidate, peer in
                progress.show(candidate.host.name, "joining as a \(role.rawValue)")
                let request = SwarmJoinRequest(
                    listenAddress: "0.0.0.0:\(peer.ports.cluster)",
                    advertiseAddress: peer.advertiseAddress, dataPathAddress: nil,
                    remoteAddresses: remotes, joinToken: invitation.token(role), availability: nil)
                do { try await candidate.host.engine.call(.post, ["swarm", "join"], json: request) } catch let error
                    as EngineError
                {
                    throw Failure("\(candidate.host.name): \(error.plainMessage)")
                }
            }.allValues(hint: Self.resumeHint)
            if role == .manager { outerHosts += await group[0].0.host.outerHosts() }
        }
    }

    /// Waits until the nodes are ready, and records how they are reached.
    private func finish(_ hosts: [RemoteHost], in cluster: EngineClient) async throws -> [Node] {
        let ids = try await hosts.mapSideBySide { host in
            let id = try await host.waitForDaemon().swarm.nodeID
            var node: Node?
            let isReady = try await time.poll(every: .milliseconds(100), within: Self.readiness) {
                node = try? await cluster.fetch(Node.self, ["nodes", id])
                return node?.isInService == true
            }
            guard isReady, let node else {
                throw Failure(
                    "\(host.name) has joined, but is not ready", hint: "Run 'clusterctl doctor' on that host.")
            }
            try await cluster.changeNode(id) {
                $0.labels = ($0.labels ?? [:]).merging([Label.ssh.name: host.name]) { $1 }
            }
            progress.show(host.name, "ready as the \(node.spec.role.rawValue) \(node.displayName)")
            return id
        }.allValues(hint: Self.resumeHint)
        let nodes = try await cluster.nodes()
        try await checkMembers(ids, among: nodes, in: cluster)
        if nodes.count(where: { $0.managerStatus != nil }) == 2 {
            progress.warning("the cluster has two managers, and loses its leader if either fails. Add a third one")
        }
        return nodes
    }
}

extension Probe.Peer {
    /// `[::]` stands for a host without IPv4.
    fileprivate var advertiseAddress: String {
        "\(clusterAddress == .any ? "[::]" : "\(clusterAddress)"):\(ports.cluster)"
    }
}
