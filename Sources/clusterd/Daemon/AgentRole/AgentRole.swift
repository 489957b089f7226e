import Agent
import Channels
import DNS
import Discovery
import Engine
import Glibc
import Model
import NetworkPolicy
import Overlay
import Platform
import Proxy
import Registry
import Volumes

/// A member's agent at work: its tasks, the networks and names they need, and the session with the managers.
actor AgentRole {
    private let worker: Worker
    private let agent: NodeAgent
    private let network: NodeNetwork
    private let resolver: ResolverClient
    private let session: DispatcherSession
    private let proxy: NodeProxy
    private let floating: FloatingHolder
    private let search: ManagerSearch
    private let watch: HostWatch
    private let whereabouts: Whereabouts
    private let time: any TimeSource
    private let onRemoval: @Sendable () -> Void
    private var tasks: [Task<Void, Never>] = []
    /// Under way, or done, once the cluster has removed this node.
    private var removal: Task<Void, Never>?
    private static let log = Logger("agent-role")

    enum Limits {
        /// How long leaving waits for tasks to end.
        static let leave: Duration = .seconds(20)
        /// How long a shutdown of the host waits for them. Then they are stopped here.
        static let handover: Duration = .seconds(20)
        /// How long it finally waits for the connections that pass through this host.
        static let connections: Duration = .seconds(10)
        /// How long a stop of the daemon waits for the managers to note it. An election fits into it.
        static let stopNotice: Duration = .seconds(2)
        /// How long it then waits for another node to be given the floating address.
        static let floatingHandover: Duration = .seconds(1)
        /// How long it waits for the leader to confirm that this node has given the address up.
        static let floatingConfirmation: Duration = .seconds(5)
    }

    /// Takes up what an earlier daemon left running, then speaks to the managers.
    ///
    /// - Parameters:
    ///   - managers: those that the node knows as one of them; none on a worker.
    ///   - onManagers: told who the managers are whenever that changes.
    ///   - onRenewal: told that the node is to ask for a certificate now.
    ///   - onCopy: told the address of another machine that is running as this node.
    ///   - onRemoval: told that the cluster has removed this node.
    static func open(
        _ identity: NodeIdentity, links: ClusterLinks, sites: SiteTunnels, _ environment: MembershipEnvironment,
        managers: @escaping @Sendable () -> [ManagerEndpoint],
        onManagers: @escaping @Sendable ([ManagerEndpoint]) async -> Void,
        onRenewal: @escaping @Sendable () -> Void, onCopy: @escaping @Sendable (String) -> Void,
        onRemoval: @escaping @Sendable () -> Void
    ) async throws -> AgentRole {
        let configuration = environment.configuration
        let engine = environment.agent.engine
        let networks = try environment.networks(of: identity)
        let network = try NodeNetwork(networks)
        let resolver = engine.resolver
        try await resolver.ensureRunning(try resolverLaunch(below: engine.configuration.cgroupParent))
        var facts = HostFacts.current.nodeDescription(configuration)
        facts.registryPort = configuration.registryAddress?.port
        facts.isolation = engine.containers.isolation
        let description = facts
        let worker = try await environment.agent.startTasks(
            nodeID: identity.nodeID, description: description,
            images: configuration.sharesImages ? environment.images : nil,
            networking: NodeSandboxes(network: network, resolver: resolver, discovery: environment.taskSockets))
        let whereabouts = environment.whereabouts
        // A worker has its cluster port where a manager has it.
        let port = configuration.listenAddress.port ?? 2377
        let search = ManagerSearch(links: links, whereabouts: whereabouts) {
            // Without the tunnels, a manager can still tell this node of new keys, or of its removal.
            let outer = await sites.managerHosts.map { $0.withPort(port) }
            return (outer.isEmpty ? await network.peers().map { .ipv4($0, port) } : outer).map(\.description)
        }
        let watch = await HostWatch(
            directory: engine.configuration.dataDirectory, cgroup: engine.configuration.cgroupParent,
            time: links.loop.time)
        var places = configuration.proxyPlaces
        places.cgroup = "\(engine.configuration.cgroupParent)/proxy"
        let dashboard = DashboardRelay(ownID: identity.nodeID, links: links) {
            await environment.discovery.worker.managers()
        }
        let proxy = try await NodeProxy(
            places, loop: links.loop, sandbox: { try await network.openProxySandbox() },
            onDashboardVisit: dashboard.serve)
        let floating = FloatingHolder(networks.floatingAddress, loop: links.loop)
        let session = DispatcherSession(
            worker: worker,
            connector: ManagerConnector(
                links: links, containers: environment.containers, known: { managers() + identity.managers.shuffled() },
                whereabouts: whereabouts, search: search, standbys: StandbyChannels(links)),
            volumes: EngineVolumes(of: environment.agent, work: environment.volumes), proxy: proxy, floating: floating,
            onSites: { map in
                await sites.follow(map)
                // After a failure, the loop that follows the paths tries again.
                try? await network.followPaths()
            },
            onManagers: onManagers,
            onRenewal: onRenewal, onCopy: onCopy, machineMarks: MachineMarks.current,
            onConnection: { changes in
                await network.report(to: changes)
                await sites.report(to: changes)
                await watch.report(to: changes)
                await proxy.reportInstallation(to: changes)
                await environment.volumes?.reportInstallation(to: changes)
            },
            probeNodes: { await network.probe(nodes: $0) },
            registration: {
                var registration = await Registration(
                    of: identity, description, whereabouts, network: network, sites: sites, host: watch.current)
                let own = links.authentication.credentials.value.node
                (registration.role, registration.incarnation) = (
                    own.role == .manager ? .manager : .worker, own.incarnation
                )
                registration.certificateExpiry = links.authentication.credentials.value.certificate.notAfter
                return registration
            })
        let role = AgentRole(
            worker: worker, agent: environment.agent, network: network, resolver: resolver, session: session,
            proxy: proxy, floating: floating, search: search, watch: watch, whereabouts: whereabouts,
            time: links.loop.time, onRemoval: onRemoval)
        await role.connectTransfers(of: environment, through: links)
        let reach = ManagerReach(links: links) { [weak role] in await role?.leader() }
        environment.discovery.changeWay { way in
            (way.reach, way.nodeID) = (reach, identity.nodeID)
            way.managers = { [weak role] in
                let told = await role?.managers() ?? []
                return told.isEmpty ? identity.managers : told
            }
        }
        await role.start(reach)
        return role
    }

    /// Gives the images and the volumes of this node their ways to other nodes.
    private func connectTransfers(of environment: MembershipEnvironment, through links: ClusterLinks) async {
        environment.images.connect(
            dial: { try await links.stream(.images, to: $0) }, leader: { [weak self] in await self?.leader() })
        await environment.volumes?.connect(
            .init(
                dial: { try await links.stream(.volumes, to: $0) },
                dialGateway: { [weak self] in
                    guard let leader = await self?.leader() else { throw ClusterForwarding.noLeader }
                    return try await links.stream(.backups, to: leader)
                },
                fetchImage: { image in
                    guard environment.configuration.sharesImages else { return }
                    try await environment.images.provide(image, login: nil) { _ in }
                }))
    }

    private init(
        worker: Worker, agent: NodeAgent, network: NodeNetwork, resolver: ResolverClient, session: DispatcherSession,
        proxy: NodeProxy, floating: FloatingHolder, search: ManagerSearch, watch: HostWatch, whereabouts: Whereabouts,
        time: any TimeSource, onRemoval: @escaping @Sendable () -> Void
    ) {
        self.onRemoval = onRemoval
        self.time = time
        self.floating = floating
        self.proxy = proxy
        self.search = search
        self.watch = watch
        self.whereabouts = whereabouts
        self.worker = worker
        self.agent = agent
        self.network = network
        self.resolver = resolver
        self.session = session
    }

    private func start(_ reach: ManagerReach) async {
        let (session, resolver, proxy) = (session, resolver, proxy)
        await agent.engine.use(
            ContainerAttachments(worker: worker, session: session) { try await reach.rename(container: $0, to: $1) })
        // Held in `tasks` and ended by `stop`: they live as long as the membership, which no scope encloses.
        tasks = [
            Task { [weak self] in
                if await session.run() == .removed { await self?.removeTasksAndNetworks() }
            },
            // The same holds for these.
            Task { await resolver.supervise() }, Task { [watch] in await watch.run() }, Task { await proxy.run() },
            Task { [agent, worker] in await agent.usage.run(worker, proxy) },
            Task { [agent, worker] in await agent.logs.run(worker, proxy) },
            // And for these.
            Task { [agent, worker] in await worker.reportMemoryKills(in: agent.engine.containers) },
            Task { [agent] in await agent.engine.containers.freeLayersWhenDiskFills() },
            Task { [network, time] in
                let loop = ControlLoop(to: "report broken paths", on: time)
                await network.reportPaths(to: loop.signal)
                await loop.run {
                    await proxy.avoid(tasks: await network.unreachableTasks)
                    await session.report(
                        silentNodes: network.silentNodes, losingLargePackets: network.nodesLosingLargePackets)
                    return nil
                }
            },
            // `stop` ends this one too.
            Task { [network, whereabouts, time] in
                await ControlLoop(to: "follow the paths to other sites", on: time, wokenBy: whereabouts.pathChanges).run
                {
                    await proxy.prefer(site: whereabouts.paths.site)
                    try await network.followPaths()
                    return nil
                }
            },
        ]
    }

    /// The cluster has removed this node: nothing of its tasks and networks stays. It knows who it was until it leaves.
    func removeTasksAndNetworks() {
        guard removal == nil else { return }
        onRemoval()
        for task in tasks { task.cancel() }
        // Goes on to its end whoever is cancelled; `leave` waits for it.
        removal = Task { [agent, network, resolver, proxy] in
            await Self.endTasks(of: agent, network, resolver, proxy.places)
        }
    }

    /// Has the managers told where this node is now, and its tunnels end there.
    func announce() async {
        do {
            if let address = whereabouts.dataPath { try await network.move(to: address) }
        } catch {
            Self.log.error("cannot move the tunnels to the new address of this node", ["error": "\(error)"])
        }
        await session.announce()
    }

    /// Whether a manager has this node registered.
    var isConnected: Bool { get async { await session.isConnected } }

    /// The faults of this host, whether or not the managers have stored them.
    var conditions: [NodeCondition] { get async { await watch.current.conditions } }

    /// Compares the node's networks with the desired state now, and repairs them.
    func repairNetwork() async throws -> NetworkReport { try await network.repair() }

    /// The IDs of the nodes that do not answer on the ingress network, at all or by TCP.
    func testPeers() async throws -> (silent: [String], withoutTCP: [String]) { try await network.testPeers() }

    var publicAddresses: [String]? { get async { await network.hostNetwork?.publicAddresses } }

    func unlistedConnections() async -> [UnlistedConnection] { await network.unlistedConnections() }

    /// Whether the cluster has removed this node.
    var isRemoved: Bool { removal != nil }

    /// The leader that has this node registered; nil while there is none.
    func leader() async -> ManagerEndpoint? { await session.isConnected ? session.managers.first : nil }

    /// Why the node does not reach its managers, and what to do about it; nil if it does.
    ///
    /// - Parameter wasRemoved: whether an earlier daemon has heard of the node's removal.
    func advice(wasRemoved: Bool) -> String? {
        removal == nil && !wasRemoved
            ? search.advice
            : "this node was removed from the cluster. Run 'clusterctl join' to join again, or 'clusterctl leave --force'"
    }

    /// What waits for a manager on a node that has none, because secrets and keys are not on its disk; nil if nothing does.
    func waitingWork() async -> String? {
        guard removal == nil, await !session.isConnected else { return nil }
        var waiting = await worker.servicesWaitingForFiles.map { "\($0) (secrets or configs)" }
        if await proxy.routes == nil, await worker.tasks().contains(where: { $0.routing != nil }) {
            waiting.append("the routes")
        }
        return waiting.isEmpty ? nil : "Waiting for a manager: \(waiting.joined(separator: ", "))"
    }

    /// The managers as the session last heard of them.
    func managers() async -> [ManagerEndpoint] { await session.managers }

    /// Has the managers move the tasks of this node, whose host shuts down.
    func handOverTasks() async {
        guard !isRemoved, await !session.handOverTasks(within: Limits.handover) else { return }
        Self.log.info("not all tasks have moved, stopping the rest")
    }

    /// Tells the managers how the tasks have ended, and lets the requests end that this host passes on to other nodes.
    func finishShutdown() async {
        guard !isRemoved else { return }
        await session.finishReports(within: Limits.stopNotice)
        if await session.isConnected { await releaseFloatingAddress() }
        do {
            try await network.refuseNewConnections(alsoAt: proxy.ports)
            async let published: Void = network.awaitPublishedConnections(within: Limits.connections)
            try await proxy.close(within: Limits.connections)
            try await published
        } catch {
            Self.log.warning("cannot let open connections end before the shutdown", ["error": "\(error)"])
        }
    }

    /// Asks the managers not to replace the tasks of this node while its daemon restarts.
    func announceStop() async {
        guard !isRemoved else { return }
        guard await session.announceStop(within: Limits.stopNotice) else {
            return Self.log.warning(
                "the managers have not confirmed this stop, they may replace the tasks of this node soon")
        }
        await releaseFloatingAddress()
    }

    /// Waits for another node to take the floating address, if this one holds it.
    private func releaseFloatingAddress() async {
        _ = try? await time.poll(every: .milliseconds(10), within: Limits.floatingHandover) {
            !floating.isHolding
        }
        guard !floating.isHolding else { return }
        // Without the report of the release, no node has the address until this one has been silent for long enough.
        _ = try? await time.poll(every: .milliseconds(10), within: Limits.floatingConfirmation) {
            await floating.isReleaseConfirmed
        }
    }

    /// Ends the session; containers, networks, names and the proxy go on.
    func stop() async {
        for task in tasks { task.cancel() }
        tasks = []
        await agent.logs.flush()
    }

    /// Ends every task and takes away what they had.
    func leave() async {
        await stop()
        await removal?.value
        await Self.endTasks(of: agent, network, resolver, proxy.places)
    }

    /// The same for a node whose keys nobody has unlocked: it has no session, but its tasks run.
    static func leave(_ identity: NodeIdentity, _ environment: MembershipEnvironment) async throws {
        let run = environment.configuration.runDirectory
        // Names are derived from the node alone, so the address does not matter.
        let network = try NodeNetwork(
            NodeNetworkConfiguration(nodeID: identity.nodeID, runDirectory: run, dataPathAddress: .any))
        let engine = environment.agent.engine
        let resolver = engine.resolver
        try await resolver.ensureRunning(try resolverLaunch(below: engine.configuration.cgroupParent))
        _ = try await environment.agent.startTasks(
            nodeID: identity.nodeID,
            networking: NodeSandboxes(network: network, resolver: resolver, discovery: environment.taskSockets))
        await endTasks(of: environment.agent, network, resolver, environment.configuration.proxyPlaces)
    }

    private static func endTasks(
        of agent: NodeAgent, _ network: NodeNetwork, _ resolver: ResolverClient, _ proxy: NodeProxy.Places
    ) async {
        await agent.engine.use(nil)
        await agent.endTasks(within: Limits.leave)
        do {
            try await runOnThread(named: "proxy") { try proxy.removeProxy() }
            proxy.accessLog.remove()
            try await network.removeAll()
            try await resolver.removeTasks()
        } catch {
            log.warning("cannot remove all networks of this node", ["error": "\(error)"])
        }
        Cgroups.system.removeEmpty(below: agent.engine.configuration.cgroupParent)
        Cgroups.system.remove(NodeEngine.cgroupRoot)
    }

    /// The resolver is this very program, started as `clusterd resolver`, in a control group beside those of the containers.
    static func resolverLaunch(below cgroup: String) throws -> ResolverClient.Launch {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try checked(readlink("/proc/self/exe", &buffer, buffer.count), "readlink", "/proc/self/exe")
        return .init(
            executable: String(decoding: buffer.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self),
            cgroup: cgroup + "/resolver")
    }
}

extension Registration {
    /// What a member says of itself now.
    fileprivate init(
        of identity: NodeIdentity, _ facts: NodeDescription, _ whereabouts: Whereabouts, network: NodeNetwork,
        sites: SiteTunnels, host report: HostWatch.Report
    ) async {
        var description = facts
        if let host = await network.hostNetwork { description.hostNetwork = host }
        description.tunnelEnd = await network.findTunnelEnd()
        description.siteEnd = await sites.end
        let problems = [whereabouts.problem, await sites.problem].compactMap(\.self) + report.messages
        self.init(
            description: description, dataPathAddress: whereabouts.dataPath.map { "\($0)" } ?? identity.dataPathAddress,
            clusterAddress: whereabouts.own?.address ?? identity.advertiseAddress, statuses: [],
            abilities: await network.abilities,
            problem: problems.isEmpty ? nil : problems.joined(separator: "; "))
        if report.hasFullDisk { hasFullDisk = true }
        if !report.conditions.isEmpty { conditions = report.conditions }
    }
}

extension DaemonConfiguration {
    var proxyPlaces: NodeProxy.Places { NodeProxy.Places(runDirectory: runDirectory, dataDirectory: dataDirectory) }
}
