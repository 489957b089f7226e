import Agent
import Channels
import ControlAPI
import Discovery
import Dispatcher
import Engine
import HTTP
import Images
import Manager
import Model
import Monitoring
import Platform
import Proxy
import Raft
import Registry
import Stacks
import Store
import Users
import Volumes

/// A manager: its member of the Raft group, the replicated state, what plans over it while this one leads, and the port
/// where other nodes reach it.
actor ManagerRole {
    let identity: NodeIdentity
    /// Encryption keys for log, snapshots and state.
    let keys: DataKeys
    /// Woken when a key is added.
    let keyChanges = Signal()
    let store: Store
    let timeline: Timeline
    let raft: RaftNode
    let raftLinks: RaftLinks
    let links: ClusterLinks
    let manager: Manager
    let proposer: RaftProposer
    let members: RaftMembers
    private let servers: ManagerServers
    let environment: MembershipEnvironment
    private var port: ChannelListener?
    private(set) var discovery: DiscoveryMember?
    /// Live until `stop` cancels them.
    private var loops: [Task<Void, Never>] = []
    /// The same; `stop` waits for their end, because they use the state, the keys or the links.
    private var awaitedLoops: [Task<Void, Never>] = []
    /// The term in which this manager plans and answers; nil while it leads none, or does not know yet what is committed.
    private var leadingTerm: Term?
    private(set) var channels = ServedChannels()
    private(set) var isStopped = false
    private var leaderClient: (manager: ManagerEndpoint, client: HTTPClient)?
    /// Managers that a new cluster was made without: what they say is not heeded.
    private let former: FormerManagers
    /// Removed nodes whose messages were ignored, to log each once.
    private var unheeded: Set<String> = []
    var siteCache = SiteAdmission.Cache()
    var rootCache = RootCache()
    let log = Logger("manager")
    nonisolated var time: any TimeSource { environment.time }

    enum Limits {
        /// Until a new cluster's only member leads it.
        static let founding: Duration = .seconds(10)
        static let foundingPoll: Duration = .milliseconds(10)
        /// Largest description of a joining node.
        static let descriptionBytes = 64 << 10
        /// Between two looks at all rows.
        static let scrub: Duration = .seconds(600)
    }

    /// Opens the state, joins the Raft group and listens. A founder's group begins with itself; another member waits to be
    /// added, or is one already.
    static func open(
        _ identity: NodeIdentity, _ credentials: CurrentCredentials, _ environment: MembershipEnvironment,
        isFounder: Bool
    ) async throws -> ManagerRole {
        let folder = environment.managerFolder(of: identity)
        if !isFounder { try folder.checkPresence() }
        try Files.createDurableDirectories(folder.path, mode: 0o700)
        let keys = try environment.identityFile.dataKeys(of: identity)
        let store = try Store(path: folder.path + "/state.db", keys: keys, schema: Self.schema)
        // Before Raft applies its log.
        let timeline = Timeline(
            of: store, nodeID: identity.nodeID, in: folder.path, keys: keys, clock: environment.time)
        let links = ClusterLinks(
            credentials, loop: environment.loops.cluster, own: environment.ownPort(credentials)
        ) { peer, purpose in
            Self.objection(to: peer, for: purpose, store)
        }
        let raftLinks = RaftLinks(
            links: ClusterLinks(credentials, loop: environment.loops.peers, own: environment.ownPort(credentials)),
            known: identity.managers, whereabouts: environment.whereabouts)
        let options = try Self.raftOptions(of: identity, environment, isFounder: isFounder, keys: keys)
        let former = try FormerManagers.load(from: folder.path)
        let raft = try await folder.opening {
            try await RaftNode.start(options, stateMachine: ReplicatedStore(store), transport: raftLinks)
        }
        do { try folder.notePresence() } catch {
            // The next attempt must not find the folder in use: a full disk may have space again.
            await raft.stop()
            raftLinks.close()
            try? store.close()
            throw error
        }
        raftLinks.onRefusal { [weak raft] in raft?.memberIsGone($0) }
        let role = ManagerRole(
            identity, keys: keys, store: store, timeline: timeline, raft: raft, raftLinks: raftLinks, links: links,
            former: former, environment)
        do {
            try await role.start()
        } catch {
            await role.stop()
            throw error
        }
        return role
    }

    private init(
        _ identity: NodeIdentity, keys: DataKeys, store: Store, timeline: Timeline, raft: RaftNode,
        raftLinks: RaftLinks,
        links: ClusterLinks, former: FormerManagers, _ environment: MembershipEnvironment
    ) {
        self.identity = identity
        self.keys = keys
        self.store = store
        self.timeline = timeline
        self.raft = raft
        self.raftLinks = raftLinks
        self.links = links
        self.former = former
        self.environment = environment
        members = RaftMembers(raft: raft, store: store, links: links, whereabouts: environment.whereabouts)
        let proposer = RaftProposer(node: raft)
        raft.allowLeases(environment.configuration.readsByLease)
        raft.allowBatches(true)
        let outside = environment.configuration.registries
        manager = Manager(
            store: store, proposer: proposer, members: members, clock: environment.time,
            acme: ACMEEnvironment(
                proxy: outside.httpsProxy, withoutProxy: outside.withoutProxy, loop: environment.loops.cluster),
            alertSender: AlertSender(
                httpProxy: outside.httpProxy, httpsProxy: outside.httpsProxy, withoutProxy: outside.withoutProxy),
            logins: LoginDesk(proxy: outside.httpsProxy, withoutProxy: outside.withoutProxy),
            registries: RegistryQuestions(environment.images), timeline: timeline,
            findArchitectures: environment.images.architectures)
        self.proposer = proposer
        servers = ManagerServers(manager, store: store, ownID: identity.nodeID, environment)
    }

    private func start() throws {
        let (_, feed) = store.watch(tables: [Node.table])
        let (_, news) = store.watch(tables: EngineEvent.tables)
        loops = [
            // Takes and gives up the lead, until the Raft member ends.
            Task { [weak self, raft] in
                for await change in raft.roleChanges() { await self?.follow(change) }
                if !Task.isCancelled, let failure = await raft.stopped() { await self?.fail(failure) }
            },
            // Closes the connections of removed nodes.
            Task { [weak self] in
                for await event in feed { await self?.sendAway(after: event) }
            },
            // Tells this node's clients what changes in the cluster.
            Task { [events = environment.agent.engine.containers.events, time] in
                for await case .changes(_, let changes) in news {
                    for change in changes {
                        if let event = EngineEvent(change, at: time.wall) { events.post(event) }
                    }
                }
            },
            // Tells the upkeep of repositories and sources when stacks change, or the rights to follow a repository.
            Task { [store, time, changes = environment.git?.stackChanges] in
                await ControlLoop(to: "follow stacks", on: time).run(
                    watching: [StackSettings.self, StackRelease.self, AccessToken.self], in: store
                ) {
                    changes?.wake()
                    return nil
                }
            },
            // Tells nodes that look for managers in vain where they are.
            Task { [weak self] in await self?.callLostNodes() },
            // Compares the state in memory with what was written.
            Task { [weak self, time] in
                guard (try? await time.sleep(for: Limits.scrub)) != nil else { return }
                await ControlLoop(to: "check the state", on: time).run {
                    await self?.scrub()
                    return Limits.scrub
                }
            },
        ]
        awaitedLoops = [
            // Derives the catalog of services for all nodes.
            Task { [store, catalog = environment.discovery.catalog] in
                await CatalogDerivation(store: store, keeper: catalog).run()
            },
            // Keeps the node's keys as the state says.
            Task { [weak self] in await self?.keepKeysSealed() },
            // Connects the voters before an election needs it.
            Task { [raft, raftLinks] in await raftLinks.keepOpen(between: raft) },
            // Forgets data keys that nothing needs.
            Task { [weak self] in await self?.retireOldDataKeys() },
            // Writes the timeline.
            Task { [timeline] in await timeline.run() },
        ]
        environment.timeline.serve(timeline)
        let access = KnownAccess(store, time: time) {
            [api = environment.api, discovery = environment.discovery, nodeDiscovery = servers.discovery] known in
            // Whoever waits for an answer that goes on, logs or events, gets no more of it. Workers come again and hear who may do what.
            if discovery.review(known) { nodeDiscovery.abort { _ in true } }
            guard !known.revoked.isEmpty else { return }
            api.abort { peer in
                guard case .secured(let certificate?) = peer.entrance else { return false }
                return known.revoked.contains(certificate.serial)
            }
        }
        let member = DiscoveryMember(
            store: store, raft: raft, proposer: proposer, loop: environment.loops.discovery,
            nodeName: environment.configuration.name ?? HostFacts.current.hostname, access: access,
            node: environment.discovery
        ) { [weak self] in await self?.authority() ?? .unknown }
        discovery = member
        environment.discovery.serve(member)
        let listen = environment.configuration.listenAddress
        var authentication = links.authentication
        authentication.turnsAgentsAway = { [manager] in manager.turnsAgentsAway }
        port = try ChannelListener(
            on: listen, addsIPv6: true, authentication: authentication, loop: environment.loops.cluster
        ) { [weak self] channel in
            await self?.serve(channel)
        }
        log.info("accepting connections from other nodes", ["on": listen])
    }

    /// Stops serving and takes no further part in the group; the others go on. A leader hands over first, so that nobody need
    /// find out that it is gone.
    func stop() async {
        isStopped = true
        await handOver()
        port?.close()
        port = nil
        for loop in loops + awaitedLoops { loop.cancel() }
        for loop in awaitedLoops { await loop.value }
        leadingTerm = nil
        // First, so that no worker hears that everybody may do everything.
        channels.close { _ in true }
        if discovery != nil { environment.discovery.serve(nil) }
        discovery?.lead(in: nil)
        discovery?.watches.stop()
        discovery = nil
        manager.stopLeading()
        environment.volumes?.gateway.stop()
        await raft.stop()
        raftLinks.close()
        environment.timeline.serve(nil)
        do { try await timeline.save() } catch { log.warning("cannot write the timeline", ["error": "\(error)"]) }
        do { try store.close() } catch { log.error("the state's database", ["error": "\(error)"]) }
    }

    private func handOver() async {
        guard raft.status.role == .leader, raft.status.reachable.contains(where: { $0 != raft.id }) else { return }
        do {
            try await raft.transferLeadership()
        } catch {
            log.info("stopping while leading", ["reason": "\(error)"])
        }
    }

    /// All managers as this one knows them, the leader first.
    nonisolated func endpoints() -> [ManagerEndpoint] { members.endpoints() }

    // MARK: Leading

    /// Called for one change after the other.
    private func follow(_ change: RoleChange) async {
        if let leadingTerm, change.role != .leader || change.term != leadingTerm {
            self.leadingTerm = nil
            discovery?.lead(in: nil)
            log.info("no longer leading", ["term": change.term])
            manager.stopLeading()
            servers.nodes.close()
            environment.volumes?.gateway.stop()
            // Their nodes find the next leader.
            channels.close { $0.purpose == .discovery }
        }
        // With an older state, the planners would take a node that has just joined for one that was removed.
        guard change.role == .leader, leadingTerm == nil, await raft.catchUp(asLeaderOf: change.term, on: time)
        else { return }
        await forgetFormerManagers(former)
        guard !isStopped else { return }
        leadingTerm = change.term
        discovery?.lead(in: change.term)
        log.info("became the leader", ["term": change.term])
        manager.startLeading(nodeClient: servers.nodes.client, backingUpTo: backupStorage(through: servers.nodes))
        environment.git?.stackChanges.wake()
    }

    /// The Raft member's own word counts: it is ahead of `follow`.
    var isLeading: Bool {
        guard let leadingTerm else { return false }
        let status = raft.status
        return status.role == .leader && status.term == leadingTerm && status.divergence == nil
    }

    /// The Raft member ended by itself: this node can neither vote nor answer for the state.
    private func fail(_ failure: RaftError) {
        guard !isStopped else { return }
        leadingTerm = nil
        discovery?.lead(in: nil)
        manager.stopLeading()
        environment.onFailure("the manager failed: \(failure)")
    }

    /// The manager that answers for the cluster's state at this moment.
    func authority() -> ClusterAuthority {
        if isLeading, let term = leadingTerm {
            return .here { [raft, router = servers.router] request in
                // Another manager may have been elected, and may have acknowledged changes.
                if request.method.isSafe, !raft.holdsLease(in: term), (try? await raft.readIndex()) == nil {
                    throw ClusterForwarding.Unconfirmed()
                }
                return try await router.respond(to: request)
            }
        }
        guard let leader = members.leader(), leader.nodeID != identity.nodeID else { return .unknown }
        if let leaderClient, leaderClient.manager == leader { return .leader(leaderClient.client) }
        let client = links.apiClient(to: leader)
        leaderClient = (leader, client)
        return .leader(client)
    }

    /// The leader where it is another one; nil on the leader itself.
    ///
    /// - Throws: `HTTPError` 503 while none is known.
    func otherLeader() throws -> ManagerEndpoint? {
        if isLeading { return nil }
        guard let leader = members.leader(), leader.nodeID != identity.nodeID else {
            throw HTTPError(.serviceUnavailable, "the cluster has no leader at the moment. Try again")
        }
        return leader
    }

    // MARK: Other nodes

    private func serve(_ channel: Channel) async {
        guard !isStopped, channels.add(channel) else { return }
        defer { channels.remove(channel) }
        // A connection lasts no longer than the certificate that it began with; its node comes again with the next.
        let timer = channel.certificate.map { certificate in
            environment.loops.cluster.schedule(after: certificate.notAfter - time.wall) { channel.close() }
        }
        defer { timer?.cancel() }
        // Once more: what was removed until here is not sent away any more.
        guard Self.objection(to: channel.peer, for: channel.purpose, store) == nil else { return }
        switch channel.purpose {
        case .raft:
            guard !isFormer(channel.peer) else { return }
            noteOrigin(of: channel)
            let (raft, discovery, log) = (raft, discovery, log)
            await withTaskExecutorPreference(raft.loop) {
                await Self.receive(from: channel, for: raft, discovery, log)
            }
        case .dispatch: await manager.serve(DispatchLink(channel: channel), nodeID: channel.peer.nodeID)
        case .api:
            await environment.api.serve(
                channel.stream, peer: HTTPPeer(nodeID: channel.peer.nodeID, role: channel.peer.role.word))
        case .join: await JoinHost(manager: self, loop: environment.loops.cluster).serve(channel)
        case .renew: await RenewalHost(manager: self, loop: environment.loops.cluster).serve(channel)
        case .notice: await noticeHost.serve(channel)
        case .containers: await servers.nodes.serve(channel)
        case .images:
            await servers.images.serve(
                channel.stream, peer: HTTPPeer(nodeID: channel.peer.nodeID, role: channel.peer.role.word))
        case .volumes: await environment.volumes?.serve(channel.stream, to: channel.peer.nodeID)
        case .backups:
            await servers.backups.serve(
                channel.stream, peer: HTTPPeer(nodeID: channel.peer.nodeID, role: channel.peer.role.word))
        case .dashboard:
            guard store.snapshot.all(ProxyConfiguration.self).first?.settings.dashboardHost != nil else { return }
            await environment.dashboard?.serve(channel.stream)
        case .discovery:
            await servers.discovery.serve(
                channel.stream,
                peer: HTTPPeer(
                    address: channel.origin, nodeID: channel.peer.nodeID, role: channel.peer.role.word))
        }
    }

    /// Whether the cluster was made anew without this manager; said once.
    private func isFormer(_ peer: PeerIdentity) -> Bool {
        guard former.isOut(NodeID(of: peer), of: raft.status.configuration) else { return false }
        if unheeded.insert(peer.nodeID).inserted {
            log.warning(
                "ignoring a former manager from before --force-new-cluster, it must leave and join again",
                ["node": peer.nodeID])
        }
        return true
    }

    /// A node that is removed loses the connections it has; an agent that comes again is told why. One that is no manager any
    /// more loses those that only a manager may have.
    private func sendAway(after event: ChangeEvent) {
        let ids: [String]
        switch event {
        case .lagged: ids = channels.nodeIDs
        case .changes(_, let changes): ids = changes.map(\.id)
        }
        for id in ids {
            let isRemoved = !store.snapshot.has(Node.self, id) && store.snapshot.has(RemovedNode.self, id)
            channels.close(ofNode: id) {
                isRemoved || Self.objection(to: $0.peer, for: $0.purpose, store) != nil
            }
        }
    }
}
