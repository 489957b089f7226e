import Agent
import Builder
import DNS
import Dispatcher
import DockerAPI
import Engine
import HTTP
import Images
import Manager
import Model
import Monitoring
import Overlay
import Platform
import Registry
import Stacks
import Store
import Volumes

/// This node: its containers, which it always has, and its membership of a cluster, which it may have.
///
/// Becoming a member, and ceasing to be one, happen one at a time; while one is under way others are refused.
actor LocalNode {
    nonisolated let configuration: DaemonConfiguration
    nonisolated let agent: NodeAgent
    nonisolated let discovery: DiscoveryNode
    nonisolated let taskSockets: TaskSockets
    nonisolated let names = NodeNames()
    /// Answers managers that ask about containers of this node.
    private let containers: HTTPServer
    nonisolated let builder: ImageBuilder
    nonisolated let images: ClusterImages
    nonisolated let git: GitHost
    nonisolated let doctor: NodeDoctor
    let volumes: NodeVolumeWork?
    private var volumeUpkeep: Task<Void, Never>?
    private let loops: Loops
    nonisolated var time: any TimeSource { loops.time }
    private let identityFile: IdentityFile
    private let log = Logger("node")
    private nonisolated let failures = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingOldest(1))
    private(set) var membership: Membership? {
        didSet { git.stackChanges.wake() }
    }
    /// The node's identity while its keys are sealed and nobody has unlocked them.
    private(set) var locked: LockedIdentity?
    private let timeline = TimelineExchange()
    private var transition: String?
    /// The node's part in a cluster is unknown until this is set.
    private var hasStarted = false
    /// Whether the node is starting, joining or leaving.
    var isChanging: Bool { transition != nil || !hasStarted }
    private(set) var isStopping: Bool = false
    /// The whole API, for calls that other managers forward here.
    private var api: HTTPServer?
    private var dashboard: HTTPServer?

    static func open(_ configuration: DaemonConfiguration, loops: Loops) async throws -> LocalNode {
        var settings = NodeEngine.Configuration(
            engineID: try EngineID.of(configuration.dataDirectory), dataDirectory: configuration.dataDirectory,
            runDirectory: configuration.runDirectory)
        settings.runtime = configuration.runtime
        settings.defaultLimits = configuration.defaultLimits
        settings.apiSockets = configuration.apiSockets
        settings.registries = configuration.registries
        if let directories = configuration.deviceDirectories { settings.deviceDirectories = directories }
        settings.requiresUserNamespace = configuration.requiresUserNamespace
        settings.reserve = SystemReserve(ofMemory: HostFacts.current.memoryBytes, reserving: configuration.systemMemory)
        let resolver = try AgentRole.resolverLaunch(below: settings.cgroupParent)
        settings.resolver = resolver
        if configuration.publishesOnIPv6 {
            settings.relay = RelayLaunch(executable: resolver.executable, cgroup: settings.cgroupParent + "/relay")
        }
        settings.addressPools[0] = configuration.gatewaySubnets
        settings.nameServers = HostNetwork.nameServers
        let identity = IdentityFile(dataDirectory: configuration.dataDirectory).path
        var host = VolumeHost(settings) { Files.exists(identity) }
        host.sharedPaths = configuration.sharedPaths
        let drivers = VolumeDrivers(host, loop: loops.agent)
        settings.volumeDrivers = drivers.byName
        let engine = try await NodeEngine.open(settings, loop: loops.agent)
        // Beside all else: after an upgrade it may take minutes.
        Task { await engine.maintain() }
        let agent = NodeAgent(engine: engine, loop: loops.agent, retention: configuration.logRetention)
        return LocalNode(
            configuration: configuration, agent: agent, loops: loops, volumes: NodeVolumeWork(drivers, engine: engine))
    }

    init(configuration: DaemonConfiguration, agent: NodeAgent, loops: Loops, volumes: NodeVolumeWork? = nil) {
        self.volumes = volumes
        self.configuration = configuration
        self.agent = agent
        self.loops = loops
        builder = ImageBuilder(engine: agent.engine)
        git = GitHost(
            directory: configuration.dataDirectory + "/git", runDirectory: configuration.runDirectory,
            proxyVariables: configuration.registries.proxyVariables, loop: loops.api)
        doctor = NodeDoctor(loop: loops.api)
        containers = HTTPServer(
            loop: loops.cluster,
            handler: LeaderRequestRoutes.handler(
                for: agent, builder, volumes, doctor, git, timeline, configuration, time: loops.time))
        images = ClusterImages(engine: agent.engine, loop: loops.cluster, shrinkCache: builder.shrinkCache)
        identityFile = IdentityFile(dataDirectory: configuration.dataDirectory)
        let discovery = DiscoveryNode(
            loop: loops.discovery, name: configuration.name ?? HostFacts.current.hostname,
            datacenter: configuration.names.datacenter)
        self.discovery = discovery
        taskSockets = TaskSockets(node: discovery, workers: loops.discoveryWorkers)
    }

    // MARK: Life

    /// Takes up the part in the cluster that the node had, if it had one. `api` serves what managers forward, and `dashboard` what
    /// proxies pass on.
    func start(api: HTTPServer, dashboard: HTTPServer) async throws {
        (self.api, self.dashboard) = (api, dashboard)
        doctor.attend(to: self)
        // Ended by `stop`.
        volumeUpkeep = Task { [volumes] in await volumes?.run() }
        defer {
            hasStarted = true
            discovery.setStarting(false)
        }
        let known: NodeIdentity?
        do { known = try identityFile.load() } catch let error as IdentityFile.Locked {
            locked = error.identity
            discovery.setLocked(true)
            return log.warning(
                "this manager is locked, run clusterctl unlock, containers keep running",
                ["node": error.identity.identity.nodeID, "next": "clusterctl unlock"])
        }
        guard let identity = known else {
            volumes?.standAlone()
            do { try ManagerFolder.removeUnclaimed(in: configuration.dataDirectory) } catch {
                log.warning("cannot remove what is left of a former cluster", ["reason": "\(error)"])
            }
            if configuration.forcesNewCluster {
                throw ConfigurationError(
                    "--force-new-cluster only works on a manager, but this node is not in a cluster. "
                        + "Start clusterd without it. To restore a backup, run 'clusterctl manager restore FILE'")
            }
            log.info("not in a cluster", ["next": "clusterctl init, or clusterctl join"])
            return
        }
        try await changing("start") {
            membership = try await Membership.resume(identity, in: environment(api))
        }
        log.info(
            "member of a cluster",
            ["cluster": identity.clusterID, "node": identity.nodeID, "role": identity.role.rawValue])
    }

    /// Waits until the node cannot go on as what it is, and says why; nil when the waiting was cancelled.
    nonisolated func failure() async -> String? {
        for await reason in failures.stream { return reason }
        return nil
    }

    /// Ends all containers because the host shuts down. The cluster moves the tasks to other nodes first.
    func endWithHost() async {
        async let others: Void = agent.stopContainersWithHost(on: time)
        await membership?.agent?.handOverTasks()
        await agent.stopTasksWithHost()
        await others
        await membership?.agent?.finishShutdown()
    }

    /// The longest time for which `endWithHost` waits for successors, containers and connections.
    func timeToEndWithHost() async -> Duration {
        await max(agent.timeToStopContainers(), AgentRole.Limits.handover + agent.timeToStopTasks())
            + AgentRole.Limits.connections
    }

    /// Tells the managers that only the daemon stops, so that they wait for it.
    func announceStop() async { await membership?.agent?.announceStop() }

    /// Stops taking part; containers and the resolver go on.
    func stop() async {
        isStopping = true
        // First, so that the retries of tasks wait for the next daemon.
        await taskSockets.stop()
        let checks = discovery.worker.checks
        checks?.cancel()
        await checks?.value
        await membership?.stop()
        membership = nil
        volumeUpkeep?.cancel()
        containers.abort { _ in true }
        await names.stop()
    }

    // MARK: Becoming and ceasing to be a member

    /// Makes a cluster of this node; answers its id (Engine API `POST /swarm/init`).
    func initialize(_ request: SwarmInitRequest) async throws -> String {
        try await changing("init") {
            try refuseLocked()
            if request.forceNewCluster == true, let membership {
                return try await forceNewCluster(of: membership, request)
            }
            guard membership == nil else { throw HTTPError.alreadyMember }
            try ManagerFolder.refuseBesideFormerState(in: configuration.dataDirectory)
            let founded = try await Membership.found(
                request, in: environment().listening(asRequested: request.listenAddress))
            membership = founded
            await founded.waitUntilReady()
            return await founded.identity.nodeID
        }
    }

    /// Restarts this manager as the only one of its cluster. Its state and its containers stay.
    private func forceNewCluster(of former: Membership, _ request: SwarmInitRequest) async throws -> String {
        try await former.checkForcing(request)
        discovery.setStarting(true)
        defer { discovery.setStarting(false) }
        membership = nil
        await former.stop()
        let (identity, environment) = (await former.identity, try environment())
        do { membership = try await Membership.resumeAlone(identity, in: environment) } catch {
            // Without a membership the node would look as if it were in no cluster. Its next start resumes it.
            failures.continuation.yield("cannot create the new cluster: \(error)")
            throw HTTPError(.internalServerError, "\(error). clusterd stops now. Start it and repeat the command")
        }
        await membership?.waitUntilReady()
        return identity.nodeID
    }

    /// Makes this node a member of the cluster of `request.remoteAddresses` (Engine API `POST /swarm/join`). A node that its cluster has
    /// removed need not leave before. With a rejoin token, a worker stays the node that it is.
    func join(_ request: SwarmJoinRequest) async throws {
        try await changing("join") {
            try refuseLocked()
            if let former = membership {
                if JoinToken(request.joinToken)?.rejoiningNodeID != nil { return try await former.rejoin(request) }
                guard await former.endsByJoining(with: request.joinToken) else { throw HTTPError.alreadyMember }
                log.info("forgetting the cluster that removed this node, which joins again")
                try await former.leave(force: true)
                await volumes?.leave()
                membership = nil
            }
            let joined = try await Membership.join(
                request, in: environment().listening(asRequested: request.listenAddress))
            membership = joined
            await joined.waitUntilReady()
        }
    }

    /// Connects this node to its cluster by other addresses than those that it knows.
    func reconnect(to addresses: [String]) async throws {
        try refuseLocked()
        guard let membership else { throw HTTPError.notAMember }
        guard !addresses.isEmpty, addresses.count <= JoinClient.Limits.remotes else {
            throw HTTPError(
                .badRequest, "give 1 to \(JoinClient.Limits.remotes) addresses of managers, such as 192.0.2.1:2377")
        }
        for address in addresses { _ = try ClusterLinks.parse(address) }
        try await membership.reconnect(to: addresses)
    }

    /// Makes a cluster of this node with the state of a backup, which comes in as `body`.
    nonisolated(nonsending) func restore(
        _ body: HTTPBody, advertise: String?, dataPath: String?
    ) async throws -> RestoreAnswer {
        let backup: Backup
        do {
            backup = try await ThreadFeed.run(named: "restore", over: body) { next in
                try BackupReader.read(ManagerRole.schema, from: next)
            }
        } catch let error as StoreError {
            throw HTTPError(.badRequest, "\(error). Nothing was changed")
        }
        return try await restore(advertise: advertise, dataPath: dataPath) { (backup, nil) }
    }

    /// Makes a cluster of this node with the state and the images in a target of backups. The volumes follow.
    func recover(_ request: RecoveryRequest) async throws -> RestoreAnswer {
        let stored = try StoredCluster(request, volumes: volumes)
        return try await restore(advertise: request.advertiseAddress, dataPath: request.dataPathAddress) {
            [images, git] in
            try await stored.fetch(for: request, into: images, git.sources)
        }
    }

    private func restore(
        advertise: String?, dataPath: String?, fetch: @Sendable () async throws -> (Backup, ClusterRecovery?)
    ) async throws -> RestoreAnswer {
        try await changing("restore") {
            try refuseLocked()
            guard membership == nil else {
                throw HTTPError(
                    .serviceUnavailable,
                    "This node is already part of a swarm. Restore the backup on a node that is not in a cluster, or leave this "
                        + "one first with 'clusterctl leave --force'", reason: ErrorReason.alreadyAMember)
            }
            let (backup, recovery) = try await fetch()
            let restored = try await Membership.restore(
                backup, for: recovery, advertise: advertise, dataPath: dataPath, in: try environment())
            membership = restored
            let identity = await restored.identity
            let hasNewRoot = (try? CertificatePolicy.replacement(in: backup.snapshot, now: time.wall)) != nil
            return RestoreAnswer(
                clusterID: identity.clusterID, nodeID: identity.nodeID, address: identity.advertiseAddress,
                revision: backup.header.revision, rows: backup.rows, takenAt: backup.header.createdAt,
                workers: backup.snapshot.all(Node.self).filter { $0.spec.role == .worker }.count,
                hasNewRoot: hasNewRoot)
        }
    }

    /// Leaves the cluster: tasks end, state and identity are removed (Engine API `POST /swarm/leave`).
    func leave(force: Bool) async throws {
        try await changing("leave") {
            if let locked {
                try await leave(locked, force: force)
            } else {
                guard let membership else { throw HTTPError.notAMember }
                try await membership.leave(force: force)
                self.membership = nil
            }
            await volumes?.leave()
        }
    }

    // MARK: Locked

    private enum Limits {
        /// From a wrong key to the answer; there is one attempt at a time.
        static let wrongKeyPause: Duration = .seconds(1)
        /// How long a call about the node's part waits until the node has resumed the one it had.
        static let startWait: Duration = .seconds(30)
        static let startPoll: Duration = .milliseconds(50)
    }

    /// Opens the node's keys and takes up its part in the cluster (Engine API `POST /swarm/unlock`).
    func unlock(_ text: String) async throws {
        try await changing("unlock") {
            guard let locked else {
                throw membership == nil
                    ? HTTPError.notAMember
                    : HTTPError(.conflict, "swarm is not locked")
            }
            guard let key = UnlockKey(text), let identity = try identityFile.unlock(locked, with: key) else {
                log.warning("wrong unlock key")
                try? await time.sleep(for: Limits.wrongKeyPause)
                throw HTTPError(
                    .badRequest,
                    UnlockKey(text) == nil
                        ? "swarm could not be unlocked: an unlock key begins with SWMKEY-1-"
                        : "swarm could not be unlocked: invalid key provided", reason: ErrorReason.wrongUnlockKey)
            }
            membership = try await Membership.resume(identity, in: try environment())
            self.locked = nil
            discovery.setLocked(false)
            log.info("unlocked", ["cluster": identity.clusterID, "node": identity.nodeID])
        }
    }

    /// Gives up what nobody can open.
    private func leave(_ locked: LockedIdentity, force: Bool) async throws {
        guard force else { throw HTTPError.lockedMemberLeaves }
        let environment = try environment()
        try await AgentRole.leave(locked.identity, environment)
        environment.managerFolder(of: locked.identity).prepareRemoval()
        try identityFile.remove()
        try Files.unlink(configuration.siteRecordPath)
        try ManagerFolder.removeAll(of: locked.identity, in: configuration.dataDirectory)
        self.locked = nil
        discovery.setLocked(false)
    }

    func refuseLocked() throws {
        if locked != nil { throw HTTPError.locked }
    }

    /// Waits until a node that has just started has resumed its former part in the cluster.
    func waitUntilStarted() async {
        _ = try? await time.poll(every: Limits.startPoll, within: Limits.startWait) { hasStarted }
    }

    private func changing<T>(_ what: String, _ body: () async throws -> T) async throws -> T {
        if what != "start" { await waitUntilStarted() }
        if let transition {
            throw HTTPError(
                .serviceUnavailable, "'\(transition)' is still in progress on this node. Try again when it is complete")
        }
        transition = what
        defer { transition = nil }
        return try await body()
    }

    private func environment(_ server: HTTPServer? = nil) throws -> MembershipEnvironment {
        guard let api = server ?? api else {
            throw HTTPError(.serviceUnavailable, "the node is still starting. Try again in a moment")
        }
        let plan: HTTPHandler = { [names = makeImageNames()] in try await names.plan($0) }
        return MembershipEnvironment(
            configuration: configuration, agent: agent, loops: loops, identityFile: identityFile, api: api,
            dashboard: dashboard, containers: containers, images: images,
            planWithImage: configuration.sharesImages ? plan : nil, volumes: volumes, discovery: discovery,
            taskSockets: taskSockets, onFailure: { [failures] in failures.continuation.yield($0) }, git: git,
            timeline: timeline)
    }
}
