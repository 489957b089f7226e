import Glibc
import Platform

/// Answers the containers of a node's sandboxes. Lives on one event loop, with all sockets on it.
actor ResolverServer {
    enum Limit {
        static let sandboxes = 8_192
        /// Queries that wait for upstream servers, of all sandboxes and of one.
        static let forwarding = 2_048
        static let forwardingPerSandbox = 256
        /// Streams that containers have open, of all sandboxes and of one.
        static let streams = 1_024
        static let streamsPerSandbox = 64
        /// Datagrams taken from one sandbox before the others have their turn.
        static let datagramsPerTurn = 64
        /// How long a stream may be silent (RFC 7766, 6.2.3).
        static let streamIdle = Duration.seconds(10)
        /// Between two looks at whether the namespaces of the sandboxes are still there.
        static let sweep = Duration.seconds(15)
    }

    nonisolated let loop: EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    private let log = Logger("resolver")
    private let nameFiles: [NameSource: Coalescer<NameState>]
    private let sandboxFile: Coalescer<[SandboxStatus]>
    private var upstreams: UpstreamSource
    /// Of the host's own servers.
    private let silent = SilentServers()
    private var domainFile: FollowedFile
    private var knownDomain: ServiceDomain?
    private var table: NameTable
    private var names: [NameSource: NameState]
    /// The session of each source; none while the names are a former resolver's.
    private var sessions: [NameSource: String] = [:]
    private var sandboxes: [String: Sandbox] = [:]
    /// Sandboxes that are being changed, and who waits for that.
    private var changing: [String: [CheckedContinuation<Void, Never>]] = [:]
    private var random = FastRandom(seed: .random(in: 0 ... .max))
    private var forwarding = 0
    private var streams = 0
    private var counts = ResolverStatus(pid: getpid(), revision: 0, sandboxes: 0)

    /// - Parameter runDirectory: where the state of a former resolver is, and where this one keeps its own.
    init(runDirectory: String, upstreams: UpstreamSource, loop: EventLoop) {
        self.loop = loop
        self.upstreams = upstreams
        domainFile = ServiceDomain.file(in: runDirectory)
        let sandboxes = StateFile<[SandboxStatus]>(path: "\(runDirectory)/\(ResolverProcess.sandboxFile)")
        let files = Dictionary(
            uniqueKeysWithValues: NameSource.allCases.map {
                ($0, StateFile<PackedNames>(path: "\(runDirectory)/\($0.fileName)"))
            })
        nameFiles = files.mapValues { file in
            Coalescer(loop: loop) { content in
                try await runOnThread(named: "resolver-names") { try file.save(PackedNames(content)) }
            }
        }
        sandboxFile = Coalescer(loop: loop) { content in
            try await runOnThread(named: "resolver-state") { try sandboxes.save(content) }
        }
        names = files.compactMapValues { $0.load()?.state }
        table = Self.table(of: names)
    }

    /// Opens the sandboxes that a former resolver served again, on the same ports. Those whose namespace is gone are let go.
    func resume(_ former: [SandboxStatus]) async {
        for status in former.prefix(Limit.sandboxes) {
            do {
                let ports = try await open(status.registration, wanted: status.ports)
                if ports != status.ports {
                    log.warning("the ports of a sandbox are in use", ["sandbox": status.registration.id])
                }
            } catch {
                log.warning("a sandbox is gone", ["sandbox": status.registration.id, "reason": "\(error)"])
            }
        }
        try? await saveSandboxes()
        scheduleSweep()
    }

    // MARK: Requests of the daemon

    /// Takes the names in, unless they are older than what the same session has said before. Another session is another
    /// daemon, maybe of another cluster, whose revisions say nothing of those before.
    func setNames(_ names: NameState, session: String, of source: NameSource = .tasks) async throws {
        let known = self.names[source]?.revision ?? 0
        guard session != sessions[source] || names.revision >= known else {
            throw ResolverError(.refused, "revision \(names.revision) is older than \(known)")
        }
        sessions[source] = session
        self.names[source] = names
        table = Self.table(of: self.names)
        for sandbox in sandboxes.values {
            sandbox.view = table.view(of: sandbox.registration.networkIDs)
        }
        try await nameFiles[source]?.submit(names)
    }

    /// Of all sources, with the revision of the tasks' names.
    private static func table(of names: [NameSource: NameState]) -> NameTable {
        NameTable(
            NameState(
                revision: names[.tasks]?.revision ?? 0,
                networks: NameSource.allCases.flatMap { names[$0]?.networks ?? [] }))
    }

    /// Serves the sandbox, or one that is served already on other networks. The ports are kept before they are told.
    func addSandbox(_ registration: SandboxRegistration) async throws -> ResolverPorts {
        let id = registration.id
        await beginChanging(id)
        defer { endChanging(id) }
        if let sandbox = sandboxes[id], sandbox.isIn(registration.namespacePath) {
            sandbox.registration = registration
            sandbox.view = table.view(of: registration.networkIDs)
        } else {
            guard sandboxes.count < Limit.sandboxes else {
                throw ResolverError(.tooMany, "sandboxes on one node: \(sandboxes.count)")
            }
            _ = try await open(registration, wanted: nil)
        }
        try await saveSandboxes()
        guard let sandbox = sandboxes[id] else {
            throw ResolverError(.refused, "the namespace of sandbox \(id) is gone")
        }
        return sandbox.sockets.ports
    }

    func removeSandbox(id: String) async throws {
        await beginChanging(id)
        defer { endChanging(id) }
        guard let sandbox = sandboxes.removeValue(forKey: id) else { return }
        sandbox.close()
        try await saveSandboxes()
    }

    /// Waits until nobody else changes the sandbox: opening sockets takes a while, in which more requests may come.
    private func beginChanging(_ id: String) async {
        while changing[id] != nil {
            await withCheckedContinuation { continuation in
                // It may have ended between the look and the wait.
                if changing[id] == nil { continuation.resume() } else { changing[id]?.append(continuation) }
            }
        }
        changing[id] = []
    }

    private func endChanging(_ id: String) {
        for waiter in changing.removeValue(forKey: id) ?? [] {
            waiter.resume()
        }
    }

    func listSandboxes() -> [SandboxStatus] {
        sandboxes.values.map(\.status).sorted { $0.registration.id < $1.registration.id }
    }

    func status() -> ResolverStatus {
        var status = counts
        status.revision = table.revision
        status.sandboxes = sandboxes.count
        return status
    }

    private func saveSandboxes() async throws {
        try await sandboxFile.submit(listSandboxes())
    }

    // MARK: Sockets

    private func scheduleSweep() {
        loop.schedule(after: Limit.sweep) { [weak self] in
            self?.assumeIsolated {
                $0.sweep()
                $0.scheduleSweep()
            }
        }
    }

    /// Lets go of sandboxes whose namespace is gone without anybody having said so: our sockets would keep it alive.
    func sweep() {
        let gone = sandboxes.values.filter {
            changing[$0.registration.id] == nil && !$0.isIn($0.registration.namespacePath)
        }
        guard !gone.isEmpty else { return }
        for sandbox in gone {
            log.info("a sandbox's namespace is gone", ["sandbox": sandbox.registration.id])
            sandboxes[sandbox.registration.id] = nil
            sandbox.close()
        }
        // Nobody waits for it: a former list only makes a resolver that is started anew look for them once more.
        Task { try? await self.saveSandboxes() }
    }

    private func open(_ registration: SandboxRegistration, wanted: ResolverPorts?) async throws -> ResolverPorts {
        let id = registration.id
        let sockets = try await SandboxSockets.open(in: registration.namespacePath, wanted: wanted, loop: loop) {
            [weak self] stream in
            self?.assumeIsolated { $0.accept(stream, sandboxID: id) }
        }
        sandboxes[id]?.close()
        let sandbox = Sandbox(registration, sockets: sockets, view: table.view(of: registration.networkIDs))
        sandbox.watch = try loop.watch(sockets.udp.rawValue, for: .readable) { [weak self] _ in
            self?.assumeIsolated { $0.receive(sandboxID: id) }
        }
        sandboxes[id] = sandbox
        return sockets.ports
    }

    private func receive(sandboxID: String) {
        guard let sandbox = sandboxes[sandboxID] else { return }
        let domain = domain(for: sandbox)
        for _ in 0..<Limit.datagramsPerTurn {
            guard let datagram = sandbox.sockets.receive() else { return }
            let action = QueryResponder.respond(
                to: datagram.bytes, over: .udp, view: sandbox.view, domain: domain, using: &random)
            switch action {
            case .ignore: continue
            case .reply(let bytes):
                counts.answered &+= 1
                sandbox.sockets.send(bytes, to: datagram.sender)
            case .forward(let query):
                guard beginForwarding(sandbox) else {
                    sandbox.sockets.send(
                        QueryResponder.failure(of: query, .serverFailure, over: .udp), to: datagram.sender)
                    continue
                }
                // Bounded by the limits on forwarding, and by the time that upstream servers are given.
                Task {
                    let answer = await self.forward(query, datagram.bytes, over: .udp, of: sandbox)
                    sandbox.sockets.send(answer, to: datagram.sender)
                }
            }
        }
    }

    /// The domain of services, unless the sandbox has name servers of its own.
    private func domain(for sandbox: Sandbox) -> ServiceDomain? {
        switch domainFile.news() {
        case .none: break
        case .text(let text): knownDomain = ServiceDomain(text)
        case .missing: knownDomain = nil
        }
        return sandbox.registration.nameServers == nil ? knownDomain : nil
    }

    // MARK: Forwarding

    private func beginForwarding(_ sandbox: Sandbox) -> Bool {
        guard forwarding < Limit.forwarding, sandbox.forwarding < Limit.forwardingPerSandbox else {
            counts.overloaded &+= 1
            return false
        }
        forwarding += 1
        sandbox.forwarding += 1
        counts.forwarded &+= 1
        return true
    }

    private func forward(
        _ query: DNSMessage, _ bytes: [UInt8], over transport: QueryResponder.Transport, of sandbox: Sandbox
    ) async -> [UInt8] {
        var host = upstreams.current()
        var registration = sandbox.registration
        if let domain = domain(for: sandbox), query.questions.first.map({ domain.contains($0.name) }) == true {
            host = UpstreamServers([domain.server])
        } else if registration.isInternal == true, registration.nameServers == nil {
            // The resolver does not forward to itself.
            registration.nameServers = ["\(SandboxSockets.address)"]
        }
        let forwarder = UpstreamForwarder(
            loop: loop, upstreams: registration.nameServers.map { host.replacing($0) } ?? host,
            namespace: registration.nameServers == nil ? nil : registration.namespacePath,
            silent: registration.nameServers == nil ? silent : nil)
        let answer = await forwarder.answer(query, bytes: bytes, over: transport)
        forwarding -= 1
        sandbox.forwarding -= 1
        return answer
    }

    // MARK: Streams

    private func accept(_ stream: SocketStream, sandboxID: String) {
        guard let sandbox = sandboxes[sandboxID], streams < Limit.streams,
            sandbox.streams < Limit.streamsPerSandbox
        else {
            counts.overloaded &+= 1
            stream.close()
            return
        }
        streams += 1
        sandbox.streams += 1
        // Bounded by the limits on streams, and by the time that a stream may be silent.
        Task {
            // A stream that fails ends; its client connects again.
            try? await self.serve(stream, sandbox)
            stream.close()
            self.streams -= 1
            sandbox.streams -= 1
        }
    }

    private func serve(_ stream: SocketStream, _ sandbox: Sandbox) async throws {
        var messages = DNSStream(stream)
        while true {
            var timer = loop.schedule(after: Limit.streamIdle) { stream.close() }
            defer { timer.cancel() }
            guard let bytes = try await messages.next() else { return }
            let action = QueryResponder.respond(
                to: bytes, over: .tcp, view: sandbox.view, domain: domain(for: sandbox), using: &random)
            switch action {
            case .ignore: return
            case .reply(let answer):
                counts.answered &+= 1
                try await messages.send(answer)
            case .forward(let query):
                // Upstream servers have a limit of their own, which is longer.
                timer.cancel()
                let answer =
                    beginForwarding(sandbox)
                    ? await forward(query, bytes, over: .tcp, of: sandbox)
                    : QueryResponder.failure(of: query, .serverFailure, over: .tcp)
                timer = loop.schedule(after: Limit.streamIdle) { stream.close() }
                try await messages.send(answer)
            }
        }
    }
}
