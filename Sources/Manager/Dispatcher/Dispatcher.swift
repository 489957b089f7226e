package import Model
import Planning
package import Platform
package import Store
import Synchronization

/// The leader's talk with the agents: who lives, what each should have, what each reports. Made anew for every term.
///
/// Heartbeats count from the beginning of the term: a new leader knows nothing about the time before, so no node is down
/// until its agent had the time to notice the change and to come here (`DispatchLimits.newLeaderGrace`). Until then it is
/// unknown: it keeps its tasks and gets no others (`markUnheardNodesUnknown`).
package actor Dispatcher {
    enum Limits {
        /// The least time between two checks for silent nodes.
        static let sweepInterval: Duration = .milliseconds(250)
        /// A check is due after at least this time for each node, which is a tenth of the heartbeat period in a large cluster.
        static let sweepPause = Liveness.spacing / 10
        /// Between two rounds of assignments, so that changes come together.
        static let assignmentRest = ControlLoop.Rest.times(3, within: .milliseconds(10)...(.seconds(2)))
        /// With more nodes, joins wait for the next check for silent nodes and share one round of assignments, which reads all nodes.
        static let nodesWithPromptJoins = 256
    }

    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    let members: any MemberGroup
    private let reports: StatusReports
    private let registrations: Registrations
    private let logs: LogBroker
    /// What images the nodes have, and who sends them to whom.
    package nonisolated let images: ImageBroker
    /// What nodes and tasks use.
    package nonisolated let usage = UsageBoard()
    /// The parts of the sessions that are not about tasks. Each has its own state.
    package nonisolated let proxies: ProxySessions
    nonisolated let floating: FloatingPlacement
    package nonisolated let volumes: VolumeSessions
    package private(set) var brokenPaths = BrokenPaths()
    /// The paths that lose only large packets.
    package private(set) var narrowPaths = BrokenPaths()
    var identitySigner: IdentitySigner?
    /// Whether a node has requested an identity token before there was a signer. `identityDemand` is woken then.
    package internal(set) var needsIdentitySigner = false
    package nonisolated let identityDemand = Signal()
    /// When each machine has sent its last notice.
    var excluded: [ExcludedMachine: Duration] = [:]
    /// Images that each agent was told to keep, by session id.
    var keptImages: [String: [ServiceImage]] = [:]
    /// Wakes the rounds of assignments.
    let signal = Signal()
    /// Wakes the check for silent nodes.
    let arrived = Signal()
    let log = Logger("dispatcher")
    var sessions: [String: AgentSession] = [:]
    /// Assignments that each agent was told, by session id.
    var deliveries: [String: AssignmentDelivery] = [:]
    /// The managers, and when they are read again: thousands of heartbeats ask for them.
    private var managers: [ManagerEndpoint] = []
    private var managersDue = Duration.zero
    /// The managers as each agent was told last in this term.
    private var told: [String: [ManagerEndpoint]] = [:]
    var liveness: Liveness
    /// Clocks that differ from the leader's, as they were found last.
    var clocks: [String: ClockDifference] = [:]
    var plan: AssignmentPlan?
    /// Nodes that the next round may concern.
    var concerned = ConcernedNodes.all
    var drain = DrainPause()
    var drainTimer: Task<Void, Never>?
    /// Whether a join waits for a round of assignments.
    var hasWaitingJoins = false
    private var isOver = false
    private var arrivals: UInt64 = 0

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, members: any MemberGroup, logs: LogBroker)
    {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.members = members
        self.logs = logs
        images = ImageBroker(clock: clock)
        reports = StatusReports(store: store, proposer: proposer, clock: clock)
        registrations = Registrations(store: store, proposer: proposer, clock: clock)
        liveness = Liveness(store.snapshot, begin: clock.monotonic)
        floating = FloatingPlacement(store: store, clock: clock)
        proxies = ProxySessions(store: store, clock: clock, floating: floating)
        volumes = VolumeSessions(store: store, proposer: proposer, clock: clock, members: members)
    }

    /// Until the task is cancelled: the term's end. Agents are sent away then; their tasks go on.
    package func run() async {
        let (_, feed) = store.watch()
        defer { feed.cancel() }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { [reports] in await reports.run() }
            group.addTask { while let events = await feed.nextBatch() { await self.note(events) } }
            group.addTask { await self.assign() }
            group.addTask { await self.keepImages() }
            group.addTask { await self.sweep() }
            group.addTask { await self.volumes.run() }
            group.addTask { await self.floating.run(among: self.proxies) }
            await group.next()
            group.cancelAll()
        }
        isOver = true
        drainTimer?.cancel()
        for session in sessions.values {
            session.connection.close()
            logs.lost(session.nodeID)
            volumes.disconnect(session.nodeID)
        }
        sessions = [:]
        deliveries = [:]
        images.close()
    }

    // MARK: Sessions

    /// Serves one agent until it goes, another connection takes its place, or the term ends.
    ///
    /// - Parameter first: what it said already.
    package func serve(_ connection: any DispatchConnection, nodeID: String, first: AgentMessage? = nil) async throws {
        var first = first
        if first == nil { first = try await connection.receive() }
        guard case .register(let registration)? = first else { return }
        guard !isOver, !members.isStalled else { return try await connection.send(.redirect(await members.managers())) }
        guard store.snapshot.has(Node.self, nodeID) else {
            try await connection.send(.refused(reason: Self.removed(nodeID)))
            return
        }
        guard try await accepts(version: registration.description.protocolVersion, of: nodeID) else { return }
        arrivals += 1
        let session = AgentSession(nodeID: nodeID, arrival: arrivals, connection: connection)
        if try await isHeldByAnother(nodeID, than: registration) {
            return try await refuseCopy(of: nodeID, registration, on: connection)
        }
        let isJoining = store.snapshot.read(Node.self, nodeID) { $0.status.reason == .joined } == true
        try await storeFirst(registration, of: nodeID)
        liveness.beginSession(of: nodeID)
        // Nothing else may reach the agent before this.
        try await confirmRegistration(to: session)
        guard !isOver, enter(session, registration) else { return }
        defer { end(session) }
        requestAssignments(forJoin: isJoining)
        await reports.add(registration.statuses, from: nodeID)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.listen(to: session) }
            group.addTask { await self.deliver(to: session) }
            defer {
                group.cancelAll()
                connection.close()
            }
            try await group.next()
        }
    }

    /// Whether an agent of this `ProtocolVersion` gets a session. Otherwise the step to take becomes the problem of its node.
    ///
    /// The agent is not sent `ManagerMessage.refused`, which would make it stop its containers.
    private func accepts(version: Int?, of nodeID: String) async throws -> Bool {
        guard let refusal = ProtocolVersion.refusal(of: "this node", version: version) else { return true }
        guard store.snapshot.read(Node.self, nodeID, { $0.problem != refusal }) == true else { return false }
        try await store.update(through: proposer, at: clock.wall) { transaction in
            guard var node = transaction.get(Node.self, nodeID) else { return }
            (node.problem, node.conditions) = (refusal, nil)
            node.description.protocolVersion = version
            try transaction.put(node)
        }
        log.error("refused the registration of a node", ["node": nodeID, "reason": refusal])
        return false
    }

    /// Stores the registration that opens a session. The time that this takes is not the node's silence.
    private func storeFirst(_ registration: Registration, of nodeID: String) async throws {
        liveness.beginRegistration(of: nodeID, at: clock.monotonic)
        defer { liveness.endRegistration(of: nodeID, at: clock.monotonic) }
        if let report = registration.volumes { try await volumes.record(report, of: nodeID, isFirst: true) }
        try await register(nodeID, registration)
    }

    private func confirmRegistration(to session: AgentSession) async throws {
        try await session.connection.send(
            .registered(
                Session(
                    id: session.id, heartbeatPeriodNanoseconds: liveness.period.inNanoseconds,
                    managers: await members.managers())))
    }

    /// Takes the place of the node's earlier session, if there is one; false if a later one is here already.
    private func enter(_ session: AgentSession, _ registration: Registration) -> Bool {
        if let other = sessions[session.nodeID], other.arrival > session.arrival { return false }
        if let previous = sessions.updateValue(session, forKey: session.nodeID) {
            previous.connection.close()
            deliveries[previous.id] = nil
            forgetReports(of: session.nodeID)
        }
        if !registration.allAbilities.contains(.imageSharing) { images.expectNoReport(from: session.nodeID) }
        proxies.connect(session.nodeID, registration)
        floating.connect(session)
        volumes.connect(session)
        deliveries[session.id] = AssignmentDelivery(
            abilities: registration.abilities ?? [], held: registration.endpoints ?? [:])
        // It may have become a node of its own. Otherwise its next notice comes soon.
        excluded = excluded.filter { $0.key.address != registration.dataPathAddress }
        concerned.add(session.nodeID)
        log.info("agent registered", ["node": session.nodeID, "session": session.id])
        arrived.wake()
        return true
    }

    /// Starts a round of assignments. In a large cluster, the round for a join starts within a second.
    func requestAssignments(forJoin isJoin: Bool) {
        guard isJoin, liveness.nodeCount > Limits.nodesWithPromptJoins else { return signal.wake() }
        hasWaitingJoins = true
        arrived.wake()
    }

    private func end(_ session: AgentSession) {
        log.info("agent disconnected", ["node": session.nodeID, "session": session.id])
        deliveries[session.id] = nil
        keptImages[session.id] = nil
        guard sessions[session.nodeID]?.id == session.id else { return }
        sessions[session.nodeID] = nil
        forgetReports(of: session.nodeID)
    }

    private func forgetReports(of nodeID: String) {
        logs.lost(nodeID)
        images.forget(nodeID)
        usage.forget(nodeID)
        proxies.disconnect(nodeID)
        floating.disconnect(nodeID)
        volumes.disconnect(nodeID)
        brokenPaths.note(silent: [], from: nodeID, at: clock.monotonic)
        narrowPaths.note(silent: [], from: nodeID, at: clock.monotonic)
    }

    private func listen(to session: AgentSession) async throws {
        while let message = try await session.connection.receive() {
            liveness.heard(session.nodeID, at: clock.monotonic)
            try await handle(message, session)
        }
    }

    private func handle(_ message: AgentMessage, _ session: AgentSession) async throws {
        switch message {
        case .register(let registration):
            try await register(session.nodeID, registration)
            await reports.add(registration.statuses, from: session.nodeID)
            let isEnding = registration.isStopping == true || registration.isShuttingDown == true
            if isEnding { try await confirmRegistration(to: session) }
        case .heartbeat(let id, let time):
            guard id == session.id else { return session.connection.close() }
            // Another manager leads by now, and would take this node for lost.
            guard !members.isStalled else {
                return try await session.connection.send(.redirect(await members.managers()))
            }
            liveness.told(session.nodeID)
            try await session.connection.send(.heartbeat(periodNanoseconds: liveness.period.inNanoseconds))
            if clock.monotonic >= managersDue {
                managersDue = clock.monotonic + Limits.sweepInterval
                managers = await members.managers()
            }
            // An agent must know the managers that joined after it, in case the others go.
            if !managers.isEmpty, managers != told[session.nodeID] {
                told[session.nodeID] = managers
                try await session.connection.send(.managers(managers))
            }
            if let order = deliveries[session.id]?.standby(at: managers, nodeCount: liveness.nodeCount) {
                try await session.connection.send(order)
            }
            if let time { try await compare(time, of: session.nodeID) }
        case .taskStatuses(let statuses):
            await reports.add(Array(statuses.prefix(DispatchLimits.statusesPerMessage)), from: session.nodeID)
        case .networksApplied(let revision):
            deliveries[session.id]?.acknowledge(revision)
            if drain.isSpreading { lookAtLeavingTasks() }
        case .logBatch(let batch): logs.deliver(batch, from: session.nodeID)
        case .logEnd(let subscription, let error):
            logs.end(subscription, from: session.nodeID, error: error)
        case .attach(let request): try await attach(request, from: session)
        case .leaseRequest(let nanoseconds): try await volumes.grantLeases(to: session, askedAt: nanoseconds)
        case .present(let number): session.challenges.withLock { $0.note(answer: number) }
        // The reports below count only in the present session of their node.
        case _ where sessions[session.nodeID] !== session: break
        case .identityRequest(let taskIDs): try await sendIdentityTokens(of: taskIDs, to: session)
        case .images(let report): images.apply(report, from: session.nodeID)
        case .volumes(let report): try await volumes.record(report, of: session.nodeID, isFirst: false)
        case .volumeActivity(let activity): volumes.note(activity, from: session.nodeID)
        case .usage(let report): usage.apply(report, from: session.nodeID)
        case .taskReport(let taskID, let run): usage.note(run, of: taskID, from: session.nodeID, at: clock.wall)
        case .proxy(let report):
            proxies.note(report, from: session.nodeID)
            if !proxies.heldTasks.isEmpty { lookAtLeavingTasks() }
        case .traffic(let report): proxies.note(report, from: session.nodeID)
        case .floatingAddress(let report): floating.note(report, from: session.nodeID)
        case .probed(let nodeIDs, let nanoseconds):
            liveness.hostsAnswered(nodeIDs, requestedAt: .nanoseconds(nanoseconds), at: clock.monotonic)
        case .silentNodes(let nodeIDs): brokenPaths.note(silent: nodeIDs, from: session.nodeID, at: clock.monotonic)
        case .nodesLosingLargePackets(let nodeIDs):
            narrowPaths.note(silent: nodeIDs, from: session.nodeID, at: clock.monotonic)
        }
    }

    /// The connection of a node's agent, if it is here.
    package func connection(of nodeID: String) -> (any DispatchConnection)? { sessions[nodeID]?.connection }

    /// Writes the node's description of itself into its object.
    private func register(_ nodeID: String, _ registration: Registration) async throws {
        try await registrations.write(registration, of: nodeID)
        clocks[nodeID] = nil
    }

    /// A clock that differs from the leader's is said where users look. What is decided does not depend on it.
    private func compare(_ time: Timestamp, of nodeID: String) async throws {
        let difference = ClockDifference(of: time, from: clock.wall)
        guard difference != clocks[nodeID] else { return }
        clocks[nodeID] = difference
        if let difference {
            log.warning(
                "a node's clock differs from the leader's", ["node": nodeID, "its": time, "is": difference.text])
        }
        try await store.update(through: proposer, at: clock.wall) { transaction in
            guard var node = transaction.get(Node.self, nodeID), node.status.state == .ready else { return }
            node.status.message = difference?.text
            try transaction.put(node)
        }
    }

    static func removed(_ nodeID: String) -> String {
        "the node \(nodeID) is not in the cluster (it was removed)"
    }
}
