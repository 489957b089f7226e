import Glibc
public import Platform

/// The daemon's side: starts the node's resolver where none runs, and tells it what to answer.
///
/// Each request has a connection of its own, so requests may be made at the same time. A request that finds nobody listening
/// starts the resolver again, once `ensureRunning` has said how.
public actor ResolverClient {
    /// How long a resolver may take to come up, on a host that is busy with its own start. One that fails ends the wait at once.
    private static let startTimeout = Duration.seconds(60)
    private static let requestTimeout = Duration.seconds(10)
    /// Requests under way; others wait for their turn.
    private static let maximumRequests = 16
    /// Bytes of the log file beyond which a new resolver begins it anew.
    private static let maximumLog = 4 << 20

    /// How the resolver is started.
    public struct Launch: Sendable {
        /// Path of the program; its first argument will be `resolver`.
        public var executable: String
        /// Arguments after `resolver --run-dir DIR`.
        public var arguments: [String]
        /// The control group that it gets, because it outlives the daemon; nil is the daemon's own.
        public var cgroup: String?

        public init(executable: String, arguments: [String] = [], cgroup: String? = nil) {
            self.executable = executable
            self.arguments = arguments
            self.cgroup = cgroup
        }
    }

    private let runDirectory: String
    private let loop: EventLoop
    private let log = Logger("resolver-client")
    private lazy var names = Coalescer<NameState>(loop: loop) { [weak self] names in
        guard let self else { return }
        _ = try await self.request(.setPackedNames(PackedNames(names), session: self.session))
    }
    private lazy var containerNames = Coalescer<NameState>(loop: loop) { [weak self] names in
        guard let self else { return }
        _ = try await self.request(.setContainerNames(PackedNames(names), session: self.session))
    }
    /// Tells this client's names from those of one before.
    private var session = Identifier.random()
    private var launch: Launch?
    private var starting: Task<Void, any Error>?
    private let turns = Gate(width: maximumRequests)

    public init(runDirectory: String, loop: EventLoop) {
        self.runDirectory = runDirectory
        self.loop = loop
    }

    private var address: SocketAddress { .unix("\(runDirectory)/\(ResolverProcess.socketName)") }

    /// Adopts the resolver that runs, or starts one: in a session of its own, so that it outlives this process. One that speaks
    /// another major or a lower minor version of the protocol is replaced by a new one,
    /// which takes over its sandboxes on the same ports.
    public func ensureRunning(_ launch: Launch) async throws {
        self.launch = launch
        try await ensureRunning()
    }

    /// Keeps the resolver running until the task is cancelled: holds a connection to it, and starts it again when that breaks.
    public func supervise() async {
        var retry = Backoff(from: .milliseconds(10), to: .seconds(5))
        while !Task.isCancelled {
            do {
                try await ensureRunning()
                let (stream, _) = try await connect()
                defer { stream.close() }
                let beginning = loop.time.monotonic
                _ = try await stream.read(upTo: 1)
                if loop.time.monotonic - beginning > .seconds(10) { retry.reset() }
                log.warning("the resolver exited, starting it again")
            } catch {
                if Task.isCancelled { return }
                log.warning("the resolver is not running", ["reason": "\(error)"])
            }
            try? await loop.time.pause(for: retry.next())
        }
    }

    // MARK: Requests

    /// Replaces all names; returns when the resolver answers from these or later ones. Of several that are set while the resolver
    /// takes in others, only the last is sent. Refused for a revision below the one that the resolver has.
    public func setNames(_ names: NameState) async throws {
        try await self.names.submit(names)
    }

    /// The same for the names of containers that are no tasks. Their revisions are their own.
    public func setContainerNames(_ names: NameState) async throws {
        try await containerNames.submit(names)
    }

    /// Has the next names count whatever their revision.
    public func beginAnew() { session = Identifier.random() }

    /// Serves a sandbox, or puts one that is served on other networks; where it answers in the sandbox.
    public func addSandbox(_ registration: SandboxRegistration) async throws -> ResolverPorts {
        guard case .ports(let ports) = try await request(.addSandbox(registration)) else { throw unexpected() }
        return ports
    }

    /// Ends serving a sandbox; content with one that is not known.
    public func removeSandbox(id: String) async throws {
        _ = try await request(.removeSandbox(id: id))
    }

    /// All sandboxes served, by id.
    public func sandboxes() async throws -> [SandboxStatus] {
        guard case .sandboxes(let sandboxes) = try await request(.listSandboxes) else { throw unexpected() }
        return sandboxes
    }

    /// The status of the resolver process.
    public func status() async throws -> ResolverStatus {
        guard case .status(let status) = try await request(.status) else { throw unexpected() }
        return status
    }

    /// Forgets the names and sandboxes of tasks, for a node that leaves its cluster. A resolver that serves nobody else ends.
    public func removeTasks() async throws {
        let served = try await sandboxes().map(\.registration)
        guard served.contains(where: { $0.containerID != nil }) else { return try await stop() }
        beginAnew()
        try await setNames(NameState())
        for registration in served where registration.containerID == nil {
            try await removeSandbox(id: registration.id)
        }
    }

    /// Ends the resolver, which forgets its names and sandboxes; content if none runs.
    public func stop() async throws {
        let group = launch?.cgroup
        launch = nil
        do {
            let (stream, reader) = try await connect()
            var frames = reader
            let timer = loop.schedule(after: ResolverClient.requestTimeout) { stream.close() }
            defer {
                timer.cancel()
                stream.close()
            }
            try await stream.write(try ResolverProtocol.frame(ResolverRequest.stop))
            _ = try await frames.next()
            // The stream ends with the process.
            _ = try? await stream.read(upTo: 1)
            // Its files are closed before it leaves its group, which may take a while on a busy machine.
            if let group {
                _ = try await runOnThread(named: "resolver") {
                    (0..<10).contains { _ in Cgroups.system.removeOnceEmpty(group) }
                }
            }
        } catch let error as SystemError where ResolverClient.meansNoListener(error) {
            return
        }
    }

    private func request(_ request: ResolverRequest) async throws -> ResolverReply {
        do {
            return try await exchange(request)
        } catch let error as SystemError where ResolverClient.meansNoListener(error) && launch != nil {
            try await ensureRunning()
            return try await exchange(request)
        }
    }

    private func exchange(_ request: ResolverRequest) async throws -> ResolverReply {
        await turns.enter()
        defer { turns.leave() }
        let (stream, reader) = try await connect()
        var frames = reader
        let timer = loop.schedule(after: ResolverClient.requestTimeout) { stream.close() }
        defer {
            timer.cancel()
            stream.close()
        }
        try await stream.write(try ResolverProtocol.frame(request))
        guard let json = try await frames.next() else {
            throw ResolverError(.notRunning, "it exited before it responded")
        }
        let reply = try ResolverProtocol.decode(ResolverReply.self, from: json)
        if case .failed(let message) = reply { throw ResolverError(.refused, message) }
        return reply
    }

    /// A connection to a resolver that speaks our protocol.
    private func connect() async throws -> (SocketStream, ResolverProtocol.FrameReader) {
        let (stream, reader, peer) = try await greet()
        guard peer.major == ResolverProtocol.major else {
            stream.close()
            throw ResolverError(.protocolViolation, "the resolver speaks version \(peer.major)")
        }
        return (stream, reader)
    }

    private func greet() async throws -> (SocketStream, ResolverProtocol.FrameReader, ResolverProtocol.Peer) {
        let stream = try await SocketStream.connect(to: address, loop: loop, timeout: .seconds(5))
        let timer = loop.schedule(after: ResolverClient.requestTimeout) { stream.close() }
        defer { timer.cancel() }
        do {
            try await stream.write(ResolverProtocol.preface(pid: getpid()))
            var frames = ResolverProtocol.FrameReader(stream)
            let peer = try await ResolverProtocol.readPreface(&frames)
            return (stream, frames, peer)
        } catch {
            stream.close()
            throw error
        }
    }

    private func unexpected() -> ResolverError { ResolverError(.protocolViolation, "an unexpected response") }

    private static func meansNoListener(_ error: SystemError) -> Bool {
        error.errno == ENOENT || error.errno == ECONNREFUSED
    }

    // MARK: Starting

    private func ensureRunning() async throws {
        if let starting { return try await starting.value }
        // Unstructured, so that all who ask meanwhile wait for the same start, whoever of them is cancelled.
        let task = Task { try await self.start() }
        starting = task
        defer { starting = nil }
        try await task.value
    }

    private func start() async throws {
        do {
            let (stream, reader, peer) = try await greet()
            defer { stream.close() }
            if isFit(peer) { return }
            log.info("replacing a resolver of another version", ["version": peer.major, "pid": peer.pid])
            guard peer.pid > 1, kill(peer.pid, SIGTERM) == 0 else { throw SystemError.last("kill", "\(peer.pid)") }
            _ = reader
            // The stream ends with the process. One that hangs has its sandboxes in a file all the same.
            let timer = loop.schedule(after: ResolverClient.requestTimeout) { _ = kill(peer.pid, SIGKILL) }
            defer { timer.cancel() }
            _ = try? await stream.read(upTo: 1)
        } catch let error as SystemError where ResolverClient.meansNoListener(error) {
            // Nobody listens: one is started below.
        }
        guard let launch else { throw ResolverError(.notRunning, "no command to start it is known") }
        let child = try spawn(launch)
        let deadline = loop.time.monotonic + ResolverClient.startTimeout
        while loop.time.monotonic < deadline {
            if let (stream, _, peer) = try? await greet() {
                stream.close()
                if isFit(peer) { return }
            }
            if let status = child.status {
                throw ResolverError(.notRunning, "it exited with \(status); see \(logPath)")
            }
            try await loop.time.pause(for: .milliseconds(5))
        }
        throw ResolverError(.notRunning, "it did not start within \(ResolverClient.startTimeout); see \(logPath)")
    }

    private func isFit(_ peer: ResolverProtocol.Peer) -> Bool {
        peer.major == ResolverProtocol.major && peer.minor >= ResolverProtocol.minor
    }

    private var logPath: String { "\(runDirectory)/resolver.log" }

    private func spawn(_ launch: Launch) throws -> ChildProcess {
        try Files.createDirectories(runDirectory, mode: 0o711)
        let isLong = ((try? Files.size(logPath)) ?? 0) > ResolverClient.maximumLog
        let file = try Files.open(logPath, O_WRONLY | O_CREAT | O_APPEND | (isLong ? O_TRUNC : 0), mode: 0o600)
        var command = ChildProcess.Command(
            launch.executable, ["resolver", "--run-dir", runDirectory] + launch.arguments, workingDirectory: "/")
        command.isSessionLeader = true
        command.descriptors = [1: file.rawValue, 2: file.rawValue]
        // In systemd's eyes, what is left in the group of a service that ended was forgotten there.
        if let group = launch.cgroup { command.cgroups = try Cgroups.system.makeAccountingGroups(group) }
        return try ChildProcess.spawn(command, loop: loop)
    }
}
