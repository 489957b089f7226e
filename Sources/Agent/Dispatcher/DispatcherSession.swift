import Engine
public import Model
public import Platform
public import Proxy

/// An agent's talk with its managers: registers, takes assignments, reports statuses, sends logs; and does it again with
/// another manager whenever one is lost. Tasks go on meanwhile.
public actor DispatcherSession {
    /// The pauses between attempts to find a manager. They stay short for `electionAttempts`, because a new leader waits
    /// only a short time for the next agent before it places tasks (docs/design/planning.md).
    private static let duringElection = Backoff(from: .milliseconds(50), to: .milliseconds(250))
    private static let afterElection = Backoff(from: .milliseconds(500), to: .seconds(1))
    private static let electionAttempts = 9
    /// Connections for managers' requests about containers. Their number is also bounded on the managers.
    private static let maximumContainerCalls = 256

    /// Why a connection was given up.
    private enum End: Error {
        case closed
        case silent
        case gap(expected: UInt64, got: UInt64)
        /// Changes of another network state than the one that this node has.
        case otherNetworks
        case redirected
        /// The node has another address.
        case moved
        /// Another machine, at this address, is running as the node.
        case copy(of: String)
    }

    let worker: Worker
    nonisolated var time: any TimeSource { worker.loop.time }
    let volumes: (any NodeVolumes)?
    let proxy: NodeProxy?
    private let floating: FloatingHolder?
    private let onSites: @Sendable (SiteMap) async -> Void
    private let connector: any DispatcherConnector
    let registration: @Sendable () async -> Registration
    private let log = Logger("agent.session")
    private let jitter: @Sendable () -> Double
    /// How long a manager may take to answer a registration.
    private static let registrationTimeout = Duration.seconds(5)
    private let onManagers: @Sendable ([ManagerEndpoint]) async -> Void
    private let onRenewal: @Sendable () -> Void
    private let onCopy: @Sendable (String) -> Void
    private let machineMarks: @Sendable () -> [String]
    /// The ID of the last session.
    private var sessionID: String?
    /// The IDs of the nodes that do not answer this node's probes.
    var silentNodes: [String] = []
    /// The IDs of the nodes that answer only its small probes.
    var nodesLosingLargePackets: [String] = []
    /// Wakes the loop that reports them.
    var pathChanges = Signal()
    let probeNodes: @Sendable ([String: IPv4Address]) async -> [String]
    /// The leader's last request for probes, until it is taken up.
    var probeRequest: (nodes: [String: IPv4Address], nanoseconds: Int64)?
    /// Wakes the loop that sends them.
    private var probeRequests = Signal()
    private let onConnection: @Sendable (Signal) async -> Void

    private var known: ManagerList
    /// All managers as last heard; tried first next time.
    public var managers: [ManagerEndpoint] { known.endpoints }
    private var sequence: UInt64?
    /// Whether the refusal of a leader's version has been logged since the last session.
    private var hasLoggedOldLeader: Bool = false
    /// Revision of the network state that the manager was told of last.
    private var acknowledged: UInt64?
    /// The networks at the registration, until the first assignments have come.
    private var registeredNetworks: NetworkState?
    private var heartbeatPeriod: Duration = DispatchLimits.heartbeatPeriod
    private var lastHeard: Duration
    /// A message is being carried out; what came after it waits in the socket.
    private var isHandling = false
    /// Ends the present connection so that the node registers anew.
    private var moves = Signal()
    /// Wakes the loop that registers again over the present connection.
    private(set) var changes = Signal()
    /// Why the session is about to end; nil while it is not.
    var ending: Ending?
    /// Statuses have been taken from the worker and may not have been sent yet.
    var isReporting = false
    private let logs: LogSubscriptions
    /// Connections that are open for managers' requests about containers.
    private var containerCalls = 0
    /// To the manager that has this node registered.
    private var connection: (any DispatcherConnection)?
    /// Whether a manager has this node registered at present.
    public private(set) var isConnected = false

    /// - Parameters:
    ///   - volumes: those of the node, to report; nil reports none.
    ///   - proxy: that of the node; nil runs none.
    ///   - floating: nil on a node that never holds the floating address.
    ///   - onSites: told the map of the sites, before the networks that need it.
    ///   - onManagers: told all managers whenever they are others than before, so that the node finds them after a restart.
    ///   - onRenewal: told that a manager wants the node to ask for a certificate.
    ///   - onCopy: told the address of another machine that is running as this node.
    ///   - machineMarks: see `MachineMarks`. Without any, the node starts no task before it has reached a manager.
    ///   - onConnection: given a signal for each connection, to wake when the registration is to be sent again.
    ///   - probeNodes: probes the hosts at these data path addresses, and returns the IDs of the nodes that answer.
    ///   - jitter: a factor for pauses, so that nodes do not speak together.
    ///   - registration: what the node says of itself; asked anew for every connection, statuses left to the session.
    public init(
        worker: Worker, connector: any DispatcherConnector, managers: [ManagerEndpoint] = [],
        volumes: (any NodeVolumes)? = nil, proxy: NodeProxy? = nil, floating: FloatingHolder? = nil,
        onSites: @escaping @Sendable (SiteMap) async -> Void = { _ in },
        onManagers: @escaping @Sendable ([ManagerEndpoint]) async -> Void = { _ in },
        onRenewal: @escaping @Sendable () -> Void = {}, onCopy: @escaping @Sendable (String) -> Void = { _ in },
        machineMarks: @escaping @Sendable () -> [String] = { [] },
        onConnection: @escaping @Sendable (Signal) async -> Void = { _ in },
        probeNodes: @escaping @Sendable ([String: IPv4Address]) async -> [String] = { _ in [] },
        jitter: @escaping @Sendable () -> Double = { Double.random(in: 1.0...1.1) },
        registration: @escaping @Sendable () async -> Registration
    ) {
        self.worker = worker
        lastHeard = worker.loop.time.monotonic
        logs = LogSubscriptions(worker: worker)
        self.connector = connector
        (self.volumes, self.proxy) = (volumes, proxy)
        self.floating = floating
        self.onSites = onSites
        known = ManagerList(managers)
        self.onManagers = onManagers
        self.onRenewal = onRenewal
        self.onCopy = onCopy
        self.machineMarks = machineMarks
        self.onConnection = onConnection
        self.probeNodes = probeNodes
        self.registration = registration
        self.jitter = jitter
    }

    /// Why `run` has returned.
    public enum Outcome: Sendable { case cancelled, removed, copy }

    /// Runs until the task is cancelled, or the cluster says that this machine is none of its nodes.
    @discardableResult
    public func run() async -> Outcome {
        defer { connector.close() }
        async let _: Void = worker.restartTasksWhileAlone(on: machineMarks(), volumes?.work)
        var attempt = 0
        var outcome = Outcome.cancelled
        while !Task.isCancelled {
            do {
                let connection = try await connector.connect(
                    to: managers, turn: DispatchLimits.turn(heartbeat: heartbeatPeriod))
                defer { connection.close() }
                try await serve(connection) { attempt = 0 }
            } catch let refusal as RefusedRegistration {
                log.error("this node was removed from the cluster", ["reason": refusal.reason])
                await worker.noteRefusal()
                await worker.stopAll()
                outcome = .removed
                break
            } catch End.copy(let original) {
                await worker.stopAll()
                onCopy(original)
                outcome = .copy
                break
            } catch {
                // Nothing failed: the node stops or leaves.
                if Task.isCancelled { break }
                log.info("not connected to a manager", ["error": String(describing: error)])
                if isConnected, !Self.isRedirect(error) { known.tryFirstLast() }
            }
            await worker.endContact(wasRegistered: isConnected)
            isConnected = false
            await logs.endAll()
            let delay =
                attempt < Self.electionAttempts
                ? Self.duringElection.pause(after: attempt)
                : Self.afterElection.pause(after: attempt - Self.electionAttempts)
            attempt += 1
            try? await time.pause(for: delay * jitter())
        }
        isConnected = false
        await logs.endAll()
        return outcome
    }

    /// Registers anew from the node's new address. A connection from a former one is of no use.
    public func announce() { moves.wake() }

    private func serve(_ connection: any DispatcherConnection, onRegistered: () -> Void) async throws {
        let (changes, moves) = (Signal(), Signal())
        (self.changes, self.moves) = (changes, moves)
        await onConnection(changes)
        var message = await describe()
        message.statuses = await worker.beginContact()
        message.formerSession = sessionID
        let held = await worker.networkState
        message.endpoints = held.endpointDigests
        message.volumes = await volumes?.report()
        let proxyReports = await ProxyReporter(of: proxy)
        let floatingChanges = await floating?.connect()
        message.runsProxy = await proxy?.isInUse == true ? true : nil
        try await connection.send(.register(message))
        lastHeard = time.monotonic
        (sequence, acknowledged, registeredNetworks) = (nil, nil, held)
        let session = try await register(connection)
        onRegistered()
        isConnected = true
        sessionID = session.id
        await worker.noteRegistration(on: machineMarks())
        self.connection = connection
        hasLoggedOldLeader = false
        if message.isStopping == true || message.isShuttingDown == true { confirmStop() }
        heartbeatPeriod = .nanoseconds(max(50_000_000, session.heartbeatPeriodNanoseconds))
        await remember(session.managers)
        log.info("connected to a manager", ["session": session.id])
        try await converse(over: connection, in: session, changes, moves, proxyReports, floatingChanges)
    }

    /// Runs the loops of a session, until the first of them ends.
    private func converse(
        over connection: any DispatcherConnection, in session: Session, _ changes: Signal, _ moves: Signal,
        _ proxyReports: ProxyReporter?, _ floatingChanges: Signal?
    ) async throws {
        let reporter = volumes.map {
            VolumeReporter(volumes: $0, connection: connection, time: time)
        }
        probeRequests = Signal()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [probeRequests] in try await self.answerProbeRequests(connection, probeRequests) }
            group.addTask { try await self.receive(connection) }
            group.addTask { try await self.beat(connection, session.id) }
            group.addTask { try await self.listen() }
            group.addTask { try await self.report(connection, reporter) }
            group.addTask { try await self.registerAgain(connection, changes) }
            if let images = worker.images {
                group.addTask { try await images.reportChanges(over: connection) }
            }
            if let reporter { group.addTask { try await reporter.run() } }
            if let work = volumes?.work {
                group.addTask { [time] in try await VolumeWorkReporter(work: work, time: time).run(connection) }
            }
            if let proxyReports { group.addTask { try await proxyReports.run(connection) } }
            if let floating, let floatingChanges {
                group.addTask {
                    try await floating.report(over: connection, wokenBy: floatingChanges) {
                        try await self.checkAnswers()
                    }
                }
            }
            group.addTask { try await self.reportPaths(connection) }
            group.addTask { [worker] in try await worker.requestIdentityTokens(over: connection) }
            group.addTask { [worker] in try await worker.sendReports(over: connection) }
            group.addTask { [worker, jitter] in
                var meter = UsageMeter(worker, jitter: jitter)
                try await meter.run(connection)
            }
            group.addTask {
                for await _ in moves.wakes { throw End.moved }
                throw CancellationError()
            }
            defer {
                group.cancelAll()
                connection.close()
            }
            try await group.next()
        }
    }

    /// Waits for the answer to a registration.
    private func register(_ connection: any DispatcherConnection) async throws -> Session {
        // A manager that does not answer is left: closing ends the wait for it.
        let watchdog = Task {
            try await time.sleep(
                for: connection.isInvited ? DispatchLimits.turn(heartbeat: heartbeatPeriod) : Self.registrationTimeout)
            connection.close()
        }
        defer { watchdog.cancel() }
        while let message = try await connection.receive() {
            lastHeard = time.monotonic
            switch message {
            case .registered(let session):
                try checkVersion(of: session)
                known.noteRegistration()
                return session
            case .redirect(let endpoints):
                await remember(endpoints)
                known.noteRedirect()
                throw End.redirected
            case .refused(let reason): throw RefusedRegistration(reason: reason)
            case .copy(let original): throw End.copy(of: Terminal.harmless(original))
            case .managers(let endpoints): await remember(endpoints)
            default: continue
            }
        }
        throw End.closed
    }

    /// Leaves a leader that is too old, before it sends assignments. The node's containers keep running.
    private func checkVersion(of session: Session) throws {
        guard let refusal = ProtocolVersion.refusal(of: "the leader", version: session.protocolVersion) else { return }
        if !hasLoggedOldLeader { log.error("refused the leader", ["reason": refusal]) }
        hasLoggedOldLeader = true
        throw End.closed
    }

    private func receive(_ connection: any DispatcherConnection) async throws {
        while let message = try await connection.receive() {
            isHandling = true
            defer {
                isHandling = false
                lastHeard = time.monotonic
            }
            try await handle(message, connection)
        }
        throw End.closed
    }

    private func handle(_ message: ManagerMessage, _ connection: any DispatcherConnection) async throws {
        switch message {
        case .registered(let session):
            confirmStop()
            await remember(session.managers)
        case .redirect(let endpoints):
            await remember(endpoints)
            throw End.redirected
        case .refused(let reason): throw RefusedRegistration(reason: reason)
        case .heartbeat(let nanoseconds): heartbeatPeriod = .nanoseconds(max(50_000_000, nanoseconds))
        case .files(let files): await worker.take(files)
        case .identityTokens(let tokens): await worker.take(identityTokens: tokens)
        case .renewIdentityTokens: await worker.renewIdentityTokens()
        case .assignments(let set):
            sequence = set.sequence
            await worker.apply(registeredNetworks.take().map(set.completed) ?? set)
            try await acknowledgeNetworks(connection)
        case .assignmentChanges(let changes):
            guard let sequence, changes.sequence == sequence &+ 1 else {
                throw End.gap(expected: (sequence ?? 0) &+ 1, got: changes.sequence)
            }
            self.sequence = changes.sequence
            guard await worker.apply(changes.unpacked) else { throw End.otherNetworks }
            try await acknowledgeNetworks(connection)
        case .managers(let endpoints): await remember(endpoints)
        case .logSubscribe(let subscription):
            await logs.begin(subscription, over: connection)
        case .logCancel(let id): await logs.cancel(id)
        case .logMore(let id, let bytes): await logs.allow(bytes, of: id)
        // The connector has acted on it.
        case .standBy: break
        // Only the answer to a registration.
        case .copy: break
        case .challenge(let number): try await connection.send(.present(number))
        case .probe(let nodes, let nanoseconds):
            probeRequest = nodes.count <= DispatchLimits.probedNodes ? (nodes, nanoseconds) : nil
            probeRequests.wake()
        case .renewCertificate: onRenewal()
        case .callContainers: serveContainerCalls(connection)
        case .serviceImages(let images): worker.images?.keep(images)
        case .attachmentRefused(let taskID, let reason): await worker.refuseAttachment(taskID, reason)
        case .proxy(let changes): await proxy?.take(changes)
        case .sites(let map): await onSites(map)
        case .floatingAddress(let order): await floating?.take(order)
        case .volumeOrders(let orders): await volumes?.work?.take(orders)
        case .leases(let nanoseconds, let lineages):
            await volumes?.work?.take(leases: lineages, from: .nanoseconds(nanoseconds))
        }
    }

    /// Asks the leader for a container's place on the cluster's networks. The answer goes to the worker.
    func ask(for request: AttachmentRequest) async throws {
        guard isConnected, let connection else {
            throw EngineError(
                .conflict, "this node is not connected to a manager, which gives the container its address")
        }
        try await connection.send(.attach(request))
    }

    /// Not part of the session: a command in a container goes on when another manager leads.
    private func serveContainerCalls(_ connection: any DispatcherConnection) {
        guard containerCalls < Self.maximumContainerCalls else { return }
        containerCalls += 1
        // Ends with the manager's connection.
        Task {
            do { try await connection.serveContainerCalls() } catch {
                log.info("cannot open a connection for container commands", ["error": "\(error)"])
            }
            containerCalls -= 1
        }
    }

    /// Says which network state the node holds, where that is another one than before.
    private func acknowledgeNetworks(_ connection: any DispatcherConnection) async throws {
        guard let revision = await worker.appliedNetworks,
            revision != acknowledged
        else { return }
        acknowledged = revision
        try await connection.send(.networksApplied(revision: revision))
    }

    private static func isRedirect(_ error: any Error) -> Bool {
        switch error {
        case End.redirected, End.moved: true
        default: false
        }
    }

    private func remember(_ endpoints: [ManagerEndpoint]) async {
        if known.take(endpoints) { await onManagers(endpoints) }
    }

    private func beat(_ connection: any DispatcherConnection, _ sessionID: String) async throws {
        while true {
            try await time.pause(for: heartbeatPeriod * jitter())
            try await connection.send(.heartbeat(sessionID: sessionID, clock: time.wall))
        }
    }

    /// Ends the connection to a manager that has not answered a report about the floating address.
    private func checkAnswers() throws {
        guard isHandling || time.monotonic - lastHeard < FloatingOrder.leaderSilence else { throw End.silent }
    }

    /// Ends the connection to a manager that does not answer heartbeats. Noticed late, that would cost the node its grace with the next
    /// leader.
    private func listen() async throws {
        while true {
            let (silence, step) = (time.monotonic - lastHeard, heartbeatPeriod / 4)
            let limit = heartbeatPeriod * DispatchLimits.managerSilence + step
            guard isHandling || silence < limit else { throw End.silent }
            // The manager may shorten the period with its next answer.
            try await time.pause(for: silence < limit ? min(limit - silence, heartbeatPeriod) : step)
        }
    }
}

/// The cluster does not have this node any more.
struct RefusedRegistration: Error {
    let reason: String
}
