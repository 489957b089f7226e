import Channels
import Daemon
import Glibc
import HTTP
import Model
import Platform

/// One simulated node: registers with the leader, takes assignments, reports, and sends heartbeats.
actor SimulatedAgent {
    enum Limits {
        static let connect: Duration = .seconds(3)
        /// To connect when all begin at once.
        static let restart: Duration = .seconds(60)
        /// Between two attempts to read the catalog, from the first to the longest: those of `CatalogCopy`.
        static let catalogPauses: ClosedRange<Duration> = .milliseconds(100)...(.seconds(5))
        /// As real agents wait between two attempts.
        static let retries: [Duration] =
            [.milliseconds(50), .milliseconds(100)]
            + Array(repeating: .milliseconds(250), count: 6) + [.milliseconds(500), .milliseconds(500), .seconds(1)]
    }

    private let number: Int
    private let member: Recruiter.Member
    private let authentication: CertificateAuthentication
    nonisolated let standbys: StandbyChannels
    private let loop: EventLoop
    private let board: TaskBoard
    private var managers: [ManagerEndpoint]
    private var tasks = SimulatedTasks()
    private var networks = NetworkState()
    /// Applied between measurements or at the next registration, because a real node does that with its own processors.
    private var networkChanges: [NetworkStateChanges] = []
    private var heartbeat = DispatchLimits.heartbeatPeriod
    private var isSilent = false
    /// To the manager that has the node registered.
    private var dispatch: Channel?

    init(_ number: Int, _ member: Recruiter.Member, loop: EventLoop, board: TaskBoard) {
        self.number = number
        self.member = member
        self.loop = loop
        self.board = board
        managers = member.managers
        let authentication = CertificateAuthentication(CurrentCredentials(member.credentials))
        self.authentication = authentication
        standbys = StandbyChannels(time: loop.time) { manager in
            try await Channel.connect(
                to: Self.address(of: manager), purpose: .dispatch, authentication: authentication,
                expecting: manager.nodeID, loop: loop, timeout: Limits.connect)
        }
    }

    func run() async {
        var attempt = 0
        var wasTurnedAway = false
        while !isSilent {
            do {
                try await serve { (attempt, wasTurnedAway) = (0, false) }
            } catch {
                // As `ManagerConnector` pauses if a follower turns the node away, and the next manager has no time.
                if wasTurnedAway, error as? TLSError != .turnedAway, (error as? SystemError)?.errno != ECONNREFUSED {
                    let turn = DispatchLimits.turn(heartbeat: heartbeat)
                    try? await loop.sleep(for: turn / 2 * Double.random(in: 0.5...1.5))
                }
                wasTurnedAway = error as? TLSError == .turnedAway
                // Another manager may be the leader by now.
                if managers.count > 1, !(error is Redirected) { managers.append(managers.removeFirst()) }
            }
            let delay = Limits.retries[min(attempt, Limits.retries.count - 1)]
            attempt += 1
            try? await Task.sleep(for: delay * Double.random(in: 1...1.1))
        }
    }

    private struct Redirected: Error {}

    private static func address(of manager: ManagerEndpoint?) throws -> SocketAddress {
        guard let address = manager.flatMap({ SocketAddress.parse($0.address) }) else {
            throw HTTPError(.serviceUnavailable, "no manager is known")
        }
        return address
    }

    private func connect() async throws -> Channel {
        if let invitation = await standbys.takeInvitation() { return invitation.channel }
        // After the turn, real agents ask the next manager, which sends them back to the leader.
        return try await Channel.connect(
            to: Self.address(of: managers.first), purpose: .dispatch, authentication: authentication, loop: loop,
            timeout: Limits.connect, patience: DispatchLimits.turn(heartbeat: heartbeat))
    }

    private func serve(_ onRegistered: () -> Void) async throws {
        let channel = try await connect()
        dispatch = channel
        defer { channel.close() }
        var registration = member.registration
        registration.statuses = tasks.statuses
        applyNetworkChanges()
        registration.endpoints = networks.endpointDigests
        let messenger = AgentMessenger(channel)
        try await messenger.send(.register(registration))
        var beats: Task<Void, Never>?
        defer {
            if beats != nil { board.disconnect(number) }
            beats?.cancel()
        }
        while let message = try await messenger.receive() {
            // Of a host that is lost nothing is heard, but its connection stays.
            if isSilent { continue }
            standbys.note(message, on: channel)
            switch message {
            case .registered(let session):
                onRegistered()
                heartbeat = .nanoseconds(session.heartbeatPeriodNanoseconds)
                board.register(number)
                beats = Task(executorPreference: loop) { await self.beat(session.id, messenger) }
                take(session.managers)
                try await messenger.send(.images(ImageReport(isWhole: true, images: [])))
            case .redirect(let endpoints):
                take(endpoints)
                throw Redirected()
            case .heartbeat(let period): heartbeat = .nanoseconds(period)
            case .managers(let endpoints): take(endpoints)
            case .assignments(let set):
                networks = set.completed(from: networks).networkState
                try await report(tasks.replace(set, at: WallClock.now()), messenger)
            case .assignmentChanges(let changes):
                if let news = changes.unpacked.networkChanges { networkChanges.append(news) }
                try await report(
                    tasks.update(changes.updatedTasks, removing: changes.removedTasks, at: WallClock.now()), messenger)
            default: break
            }
        }
    }

    func applyNetworkChanges() {
        networks = networkChanges.reduce(networks) { $0.applying($1) ?? NetworkState() }
        networkChanges = []
    }

    private func take(_ endpoints: [ManagerEndpoint]) { if !endpoints.isEmpty { managers = endpoints } }

    private func report(_ outcome: SimulatedTasks.Outcome, _ messenger: AgentMessenger) async throws {
        for service in outcome.began { board.count(1, of: service) }
        for service in outcome.ended { board.count(-1, of: service) }
        guard !outcome.reports.isEmpty else { return }
        try await messenger.send(.taskStatuses(outcome.reports))
    }

    private func beat(_ session: String, _ messenger: AgentMessenger) async {
        while !Task.isCancelled {
            // By the loop's own timer: thousands of others would take a thread each time.
            try? await loop.sleep(for: heartbeat * Double.random(in: 1...1.1))
            guard !isSilent, !Task.isCancelled else { return }
            try? await messenger.send(.heartbeat(sessionID: session, clock: WallClock.now()))
        }
    }

    /// Begins anew: connects, and reads the whole catalog, again and again until it has it. Answers how many bytes that has, and how many
    /// attempts it took.
    func restart() async -> (bytes: Int, attempts: Int) {
        dispatch?.close()
        var (attempts, pause) = (0, Limits.catalogPauses.lowerBound)
        while true {
            attempts += 1
            if let bytes = try? await readCatalog() { return (bytes, attempts) }
            try? await Task.sleep(for: pause * Double.random(in: 0.5...1.5))
            pause = min(pause * 2, Limits.catalogPauses.upperBound)
        }
    }

    private func readCatalog() async throws -> Int {
        let channel = try await Channel.connect(
            to: Self.address(of: managers.first), purpose: .discovery, authentication: authentication, loop: loop,
            timeout: Limits.restart)
        defer { channel.close() }
        let client = HTTPClient(host: "manager", name: "manager", loop: loop) { channel.stream }
        defer { client.close() }
        let answer = try await client.send(HTTPRequest(.get, "/catalog?packed=zstd"))
        guard answer.status == .ok else { throw HTTPError(answer.status, "the manager does not send its catalog") }
        var bytes = 0
        for try await piece in answer.body { bytes += piece.count }
        return bytes
    }

    /// The host is lost: nobody hears of it any more. Answers how many tasks it ran.
    func fallSilent() -> Int {
        isSilent = true
        let lost = tasks.running
        for service in lost { board.count(-1, of: service) }
        return lost.count
    }
}
