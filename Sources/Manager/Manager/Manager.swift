public import Backups
public import Channels
public import ControlAPI
public import Dispatcher
public import DockerAPI
public import HTTP
public import Model
public import Monitoring
public import Planning
public import Platform
public import Proxy
import Reconciliation
public import Store
import Synchronization
public import Users

/// A manager's part above consensus: plans and dispatches while it leads, answers the API over the state, lets nodes in.
public final class Manager: Sendable {
    private struct Lead {
        /// Nil while this manager does not lead.
        var dispatcher: Dispatcher?
        var features: [any LeaderFeature]
        var tasks: [Task<Void, Never>] = []
    }

    private enum Limits {
        /// How long an agent is kept by a manager that knows of no leader: one that lost the others may never know.
        static let leaderWait: Duration = .seconds(1)
        /// The same by a manager that leads and does not dispatch yet: it reads what earlier leaders committed first. Agents give up
        /// after 5 s.
        static let termWait: Duration = .seconds(4)
        static let leaderPause: Duration = .milliseconds(50)
    }

    /// What workers have said about the policy of `anonymous`.
    public let anonymous = AnonymousConfirmations()
    let store: Store
    let proposer: any Proposer
    private let members: any MemberGroup
    let clock: any TimeSource
    private let identifiers: any IdentifierSource
    private let logs = LogBroker()
    private let lead: Mutex<Lead>
    private let redirects = Mutex(RedirectRate())
    let standbys = StandbyAgents()
    private let admission: Admission
    private let acme: ACMEEnvironment?
    private let equipment: Equipment
    public let findArchitectures: ArchitectureFinder

    /// - Parameters:
    ///   - acme: nil orders no certificates from outside the cluster.
    ///   - registries: nil looks for no newer images.
    ///   - timeline: nil answers no requests for the timeline.
    public init(
        store: Store, proposer: any Proposer, members: any MemberGroup, clock: any TimeSource = SystemTime(),
        identifiers: any IdentifierSource = RandomIdentifiers(), acme: ACMEEnvironment? = nil,
        alertSender: AlertSender = AlertSender(), logins: LoginDesk = LoginDesk(), registries: RegistryQuestions? = nil,
        timeline: Timeline? = nil, findArchitectures: @escaping ArchitectureFinder = { _, _, _ in nil }
    ) {
        self.findArchitectures = findArchitectures
        self.acme = acme
        equipment = Equipment(alertSender: alertSender, logins: logins, timeline: timeline, registries: registries)
        lead = Mutex(Lead(features: Self.features(in: nil, equipment)))
        self.store = store
        self.proposer = proposer
        self.members = members
        self.clock = clock
        self.identifiers = identifiers
        admission = Admission(store: store, proposer: proposer, clock: clock)
    }

    /// The Engine API's routes over the cluster's state; to be asked of the leader only.
    public func router(nodeClient: ClusterAPI.NodeClient? = nil, planWithImage: HTTPHandler? = nil) -> Router {
        var api = api(nodeClient)
        api.planWithImage = planWithImage
        return api.router()
    }

    private func api(_ nodeClient: ClusterAPI.NodeClient?) -> ClusterAPI {
        var api = ClusterAPI(
            store: store, proposer: proposer, operations: self, features: { self.lead.withLock { $0.features } },
            now: { [clock] in clock.wall })
        (api.clock, api.nodeClient) = (clock, nodeClient)
        return api
    }

    // MARK: Leading

    /// Begins to plan and to dispatch: this manager leads. Everything starts from a full view of the state.
    ///
    /// - Parameters:
    ///   - nodeClient: nil calls no CSI plugins.
    ///   - storage: nil makes no backups.
    public func startLeading(nodeClient: ClusterAPI.NodeClient? = nil, backingUpTo storage: (any BackupStorage)? = nil)
    {
        startLeading(nodeClient: nodeClient, backingUpTo: storage, drillingOn: nil)
    }

    /// - Parameter drillNodes: stands in for the nodes in drills.
    func startLeading(
        nodeClient: ClusterAPI.NodeClient?, backingUpTo storage: (any BackupStorage)?,
        drillingOn drillNodes: (any DrillNodes)?
    ) {
        stopLeading()
        let dispatcher = Dispatcher(store: store, proposer: proposer, clock: clock, members: members, logs: logs)
        let term = LeaderTerm(api: api(nodeClient), dispatcher: dispatcher, members: members)
        var equipment = equipment
        (equipment.backupStorage, equipment.drillNodes) = (storage, drillNodes)
        let features = Self.features(in: term, equipment)
        let loops = coreLoops(of: term) + features.flatMap(\.loops)
        lead.withLock {
            // Ended by `stopLeading`: a term has no scope of its own.
            $0 = Lead(dispatcher: dispatcher, features: features, tasks: loops.map { loop in Task { await loop() } })
        }
    }

    /// The loops that plan and dispatch tasks, and that keep members, routes and certificates up to date.
    private func coreLoops(of term: LeaderTerm) -> [LeaderFeature.Loop] {
        let (dispatcher, proxies) = (term.dispatcher, term.dispatcher.proxies)
        let controlPlane = ControlPlane(store: store, proposer: proposer, clock: clock, identifiers: identifiers)
        let rotation = RootRotationLoop(store: store, proposer: proposer, clock: clock, dispatcher: dispatcher)
        let roles = RoleLoop(store: store, proposer: proposer, clock: clock, dispatcher: dispatcher, members: members)
        let scaling = ScalingLoop(store: store, proposer: proposer, clock: clock, usage: dispatcher.usage) {
            proxies.status?.requestsByService ?? [:]
        }
        let balancing = BalancingLoop(store: store, proposer: proposer, clock: clock, usage: dispatcher.usage)
        let errors = ErrorRateLoop(store: store, proposer: proposer, clock: clock, traffic: proxies.traffic)
        let certificates = CertificateLoop(
            store: store, proposer: proposer, clock: clock, proxies: CertificateLoop.Proxies(proxies), environment: acme
        )
        let controllers = term.nodeClient.map { client in
            ControllerLoop(store: store, proposer: proposer, clock: clock) { [store] call, nodeID in
                try await client(nodeID, store.snapshot.hostname(of: nodeID))
                    .callNode(.post, ControllerCall.path, json: call).decode(ControllerCall.Answer.self)
            }
        }
        let architectures = ImageArchitectures(store: store, proposer: proposer, clock: clock, find: findArchitectures)
        let migrator = Migrator(api: term.api, identifiers: identifiers)
        let planning = { @Sendable in
            await dispatcher.markUnheardNodesUnknown()
            await migrator.prepareForPlanning()
            guard !Task.isCancelled else { return }
            async let migration: Void = migrator.run()
            await controlPlane.run()
            await migration
        }
        return [
            planning, dispatcher.run, rotation.run, roles.run, scaling.run, balancing.run, errors.run, certificates.run,
            { await controllers?.run() }, architectures.run,
            { [standbys, members] in await standbys.invite(naming: members.managers()) },
        ]
    }

    /// Raises an alert about a machine that runs with the identity of a node. Returns false on a manager that does not lead.
    public func note(_ machine: ExcludedMachine) async -> Bool {
        await dispatcher?.note(machine) != nil
    }

    /// Stops planning and sends the agents away; no task is touched.
    public func stopLeading() {
        let idle = Lead(features: Self.features(in: nil, equipment))
        for task in lead.withLock({ exchange(&$0, with: idle) }).tasks { task.cancel() }
    }

    /// See `ClusterOperations.awaitProxies(asOf:)`.
    public func awaitProxies(asOf revision: UInt64) async throws {
        _ = try await dispatcher?.proxies.waitForState(of: revision)
    }

    var dispatcher: Dispatcher? { lead.withLock { $0.dispatcher } }

    // MARK: Nodes

    /// Serves the agent of a node that has proved who it is; returns when it is gone. A manager that does not lead says who
    /// does.
    public func serve(_ connection: any DispatchConnection, nodeID: String) async {
        do {
            guard let first = try await standbys.firstMessage(on: connection) else { return connection.close() }
            if dispatcher == nil { await waitForLeader() }
            if let dispatcher {
                try await dispatcher.serve(connection, nodeID: nodeID, first: first)
            } else {
                redirects.withLock { $0.note(at: clock.monotonic) }
                try await connection.send(.redirect(await members.managers()))
            }
        } catch {
            Logger("manager").debug("an agent's connection ended", ["node": nodeID, "error": "\(error)"])
        }
        connection.close()
    }

    /// Whether this manager follows another one and has redirected many agents just now. Further agents are turned away before
    /// their handshake, and ask the next manager that they know.
    public var turnsAgentsAway: Bool {
        redirects.withLock { $0.isExceeded(at: clock.monotonic) } && members.knowsLeader && !members.isLeading
    }

    /// Between two leaders an agent waits here: sent away, it would come back again and again to hear the same. Thousands of them would
    /// keep the next leader busy with handshakes.
    private func waitForLeader() async {
        let begin = clock.monotonic
        while dispatcher == nil {
            let limit = members.isLeading ? Limits.termWait : members.knowsLeader ? .zero : Limits.leaderWait
            guard clock.monotonic - begin < limit else { return }
            try? await clock.pause(for: Limits.leaderPause)
            if Task.isCancelled { return }
        }
    }

    /// Makes a new cluster's first objects.
    ///
    /// - Throws: `HTTPError` 400 for what the request asks and cannot be.
    public func found(
        _ request: SwarmInitRequest, clusterID: String, authority: CertificateAuthority, dataPathPort: UInt16,
        first: Joiner
    ) async throws {
        var request = request
        let raft = try request.spec?.raft?.kept(beside: members.consensus)
        request.spec?.raft = raft
        try await admission.found(
            request, clusterID: clusterID, authority: authority, dataPathPort: dataPathPort, first: first)
    }

    /// Gives the cluster another root at once. No other node trusts it: they have to join again.
    public func replaceRoot(by next: CertificateAuthority) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            try RootRotation.replace(by: next, in: &transaction)
        }
    }

    /// Forgets nodes: the group was made anew without them, or their join has failed.
    public func forget(nodes: [String]) async throws { try await admission.forget(nodes: nodes) }

    /// Takes in a node whose token was proved.
    ///
    /// - Throws: `HTTPError` 4xx that says why not.
    public func admit(_ joiner: Joiner) async throws { try await admission.admit(joiner) }

    /// Uses up a rejoin token, and returns the ID of its node.
    ///
    /// - Throws: `HTTPError` 403 for a token that is invalid, and for a node that cannot rejoin.
    public func redeem(rejoinToken token: String) async throws -> String {
        try await store.update(through: proposer, at: clock.wall) { try RejoinPolicy.redeem(token, in: &$0) }.value
    }

    /// Notes that a node leaves: its tasks are replaced at once, not after missing heartbeats. It stays in the list of nodes
    /// until somebody removes it.
    public func note(leaving nodeID: String) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            guard var node = transaction.get(Node.self, nodeID) else { return }
            node.status.state = .down
            node.status.note(.left)
            try transaction.put(node)
        }
    }

    /// Notes which roots a node says that it uses.
    public func note(_ certificate: NodeCertificate, of nodeID: String) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            try CertificatePolicy.note(certificate, of: nodeID, in: &transaction)
        }
    }
}

extension Manager: ClusterOperations {
    /// Each manager's part in the Raft group, by node id: leader, reachable or not.
    public func managerStatuses() async -> [String: ManagerStatus] { await members.managerStatuses() }

    /// Voters and learners.
    public func members() async -> [GroupMember] { await members.members() }

    /// Waits a moment for the workers, and returns the names of those that have not confirmed the policy.
    public func workersWithout(anonymous policy: AccessPolicy) async throws -> [String] {
        try await anonymous.wait(for: policy, in: store.snapshot, clock: clock)
    }

    /// Present usage of nodes and tasks; empty if this manager does not lead.
    public var usage: UsageFigures { dispatcher?.usage.figures ?? UsageFigures() }

    /// The routes and the proxies; nil if this manager does not lead.
    public func proxyStatus(asOf revision: UInt64) async throws -> ProxyStatus? {
        try await dispatcher?.proxies.status(asOf: revision)
    }

    /// What the leader knows of standby copies; nil if this manager does not lead.
    public func failoverState() async -> (failover: Failover, now: Duration)? {
        guard let failover = dispatcher?.volumes.failover else { return nil }
        return (failover, clock.monotonic)
    }

    /// How the group of managers is set.
    public var consensus: ConsensusSettings { members.consensus }

    /// Takes a manager's vote away; throws `HTTPError` where that is not decided.
    public func removeMember(place: UInt64) async throws { try await members.removeMember(place: place) }

    /// Has another manager lead.
    public func transferLeadership(to nodeID: String?) async throws {
        try await members.transferLeadership(to: nodeID)
    }

    /// The output of a service's or a task's containers, from the nodes where they are.
    public func logs(
        of subject: LogSubject, _ options: LogOptions, while mayGoOn: @escaping @Sendable (Snapshot) -> Bool
    ) -> LogLines {
        let reading = LogReading(
            of: subject, options, store: store, broker: logs, now: { [clock] in clock.wall }, mayGoOn: mayGoOn)
        let leading: @Sendable () -> Dispatcher? = { [weak self] in self?.dispatcher }
        // Ended when the stream's reader goes.
        let task = Task { await reading.run(leading) }
        reading.onTermination { task.cancel() }
        return reading.lines()
    }
}
