import Access
import Agent
import DNS
import Doctor
import Engine
import HTTP
import Model
import NetworkPolicy
import Overlay
import Platform
import Synchronization

/// Answers the steps of `clusterctl doctor` about this node, for its clients and for the leader.
final class NodeDoctor: Sendable {
    static let prefix = "/diagnosis/"
    private static let logLines = 2000

    private struct Owner {
        weak var node: LocalNode?
    }

    private let owner = Mutex(Owner())
    private let loop: EventLoop
    private let prober: Prober

    init(loop: EventLoop) {
        self.loop = loop
        prober = Prober(loop: loop)
    }

    /// The node's servers are created before the node, so it is given later.
    func attend(to node: LocalNode) { owner.withLock { $0.node = node } }

    func register(in routes: inout APIRoutes) {
        // Only these two act on others.
        let rights = RouteRights.admin(.cluster, .all)
        routes.node.post(Self.prefix + "send", rights) { try await self.respond(to: $0) }
        routes.node.post(Self.prefix + "reach", rights) { try await self.respond(to: $0) }
        routes.node.post(Self.prefix + "{step}", rights.unaudited) { try await self.respond(to: $0) }
    }

    func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        guard let node = owner.withLock({ $0.node }) else {
            throw HTTPError(.serviceUnavailable, "this node is starting")
        }
        switch request.path.cut(bytes: Self.prefix).after.flatMap({ DiagnosisStep(rawValue: String($0)) }) {
        case nil: throw HTTPError(.notFound, "page not found")
        case .examine: return try .json(await report(of: node))
        case .log: return try .json(await log())
        case .listen:
            let isIdle = await node.swarmInfo().localNodeState == .inactive
            try await prober.listen(
                request.decode(Probe.self), idlePort: isIdle ? node.configuration.listenAddress : nil)
            return try .json(node.time.wall)
        case .send:
            var probe = try await request.decode(Probe.self)
            let paths = await node.membership?.environment.whereabouts.paths ?? SitePaths()
            for (number, peer) in probe.peers.enumerated() {
                probe.peers[number].clusterAddress = paths.address(for: peer.clusterAddress)
                probe.peers[number].dataPathAddress = paths.address(for: peer.dataPathAddress)
            }
            return try .json(await prober.send(probe))
        case .reach: return try .json(await prober.reach(request.decode([String].self)))
        case .collect: return try .json(await prober.collect(request.decode(Probe.self)))
        }
    }

    /// The connections that network policies have denied or recorded on this node.
    func unlistedConnections() async -> [UnlistedConnection] {
        await owner.withLock { $0.node }?.membership?.agent?.unlistedConnections() ?? []
    }

    private func report(of node: LocalNode) async -> NodeReport {
        let (host, membership) = (HostFacts.current, await node.membership)
        let configuration = membership?.environment.configuration ?? node.configuration
        var report = NodeReport(
            name: configuration.name ?? host.hostname, version: EngineAPI.product,
            system: "\(host.operatingSystem), Linux \(host.kernelVersion), \(host.machine)",
            ports: .init(
                cluster: configuration.listenAddress.port ?? 0,
                dataPath: await membership?.identity.dataPathPort ?? configuration.dataPathPort,
                wireGuard: configuration.wireGuardPort),
            addresses: NodeAddresses.interfaceAddresses().map {
                .init(interface: $0.interface, prefix: IPv4Prefix(address: $0.address, length: $0.prefixLength))
            })
        if case .ipv4(let address, _) = configuration.advertiseAddress ?? configuration.listenAddress, address != .any {
            report.configuredAddress = address
        }
        for runtime in node.agent.engine.containers.runtimeDescriptions {
            report.programs[runtime.name] = runtime.description
        }
        await report.checkPrograms(loop: loop)
        await report.checkHost(
            directory: configuration.dataDirectory, cgroup: node.agent.engine.configuration.cgroupParent,
            time: node.time)
        await checkNames(of: node, &report)
        for problem in await node.agent.engine.bridgeProblems {
            report.add(.warning, .firewall, problem, advice: "Containers on this node's own networks need that.")
        }
        if await node.locked != nil {
            report.isConnected = false
            report.add(.error, .nodes, "this manager is locked", advice: "Run 'clusterctl unlock' on it.")
        }
        if let agent = await membership?.agent {
            await checkMember(agent, of: node, &report)
            report.publicAddresses = await agent.publicAddresses
        }
        if let problem = await membership?.sites.problem {
            report.add(.warning, .network, problem, advice: "The manual's page about sites lists what tunnels need.")
        }
        if report.publicAddresses != nil { report.openPorts = await openPorts(of: node, report.ports) }
        return report
    }

    /// The daemon holds the sockets of the cluster and of all published ports, so these are named by their use.
    private func openPorts(of node: LocalNode, _ own: NodeReport.Ports) async -> [OpenPort]? {
        var uses = [
            "\(own.cluster)/tcp": "the cluster", "\(own.dataPath)/udp": "overlay networks",
            "\(own.wireGuard)/udp": "encrypted networks",
        ]
        uses["\(node.configuration.sitePort)/udp"] = "tunnels between sites"
        for container in await node.agent.engine.containers.list() {
            for port in container.publishedPorts {
                uses["\(port.hostPort)/\(port.transport)"] = "the container \(container.name)"
            }
        }
        return await OpenPort.all(loop: loop)?.map { open in
            var named = open
            named.owner = uses[open.port] ?? open.owner
            return named
        }
    }

    private func checkNames(of node: LocalNode, _ report: inout NodeReport) async {
        if let problem = await node.names.problem {
            report.add(
                .warning, .names, problem, advice: "Set 'dns-addr' in /etc/martlet/clusterd.conf, and restart clusterd."
            )
        }
        switch node.configuration.names.upstreams {
        case .none: break
        case .servers(let servers): await report.checkNameServers(servers)
        case .host, .file:
            let text = (try? Files.readText(UpstreamServers.hostFile)) ?? ""
            await report.checkNameServers(UpstreamServers(resolvConf: text).servers)
        }
    }

    private func checkMember(_ agent: AgentRole, of node: LocalNode, _ report: inout NodeReport) async {
        let readLog = "Read the log with 'journalctl -u clusterd' on that host."
        report.isConnected = await agent.isConnected
        if report.isConnected == false {
            report.add(
                .error, .nodes, "the node has no connection to a leader, so it receives no updates",
                advice: "Check that more than half of the managers run and reach each other.")
        }
        if (try? await node.agent.engine.resolver.status()) == nil {
            report.add(
                .error, .names, "the process that resolves names for containers does not respond", advice: readLog)
        }
        report.checkForwarding()
        do {
            let network = try await agent.repairNetwork()
            for problem in network.problems {
                report.add(
                    .error, .network, problem, advice: "Remove the cause. The node tries again every 10 seconds.")
            }
            let peers = try await agent.testPeers()
            report.silentPeers = peers.silent
            report.peersWithoutTCP = peers.withoutTCP
            guard network.repaired > 0 else { return }
            report.add(
                .warning, .network, "\(network.repaired) interfaces, entries or rules differed from the desired state",
                advice: "They were repaired. If this happens again, find the program that changes the host's network.")
        } catch { report.add(.error, .network, "the network cannot be checked: \(error)", advice: readLog) }
    }

    private func log() async -> String {
        let arguments = ["--unit", "clusterd", "--lines", "\(Self.logLines)", "--no-pager", "--output", "short-iso"]
        let output = try? await ChildProcess.run(.init("journalctl", arguments), outputLimit: 512 << 10, loop: loop)
        return output?.stdoutText ?? "The host has no journalctl."
    }
}
