import APIClient
import HTTP
import Model
import Platform
import Synchronization

/// The connection of a command to its daemon.
///
/// A context with an `ssh://` or `tcp://` host learns the managers of its cluster. A command about the cluster then goes to another
/// manager if that host fails, and says so. A change is sent again only if no connection was made for it.
final class DaemonConnection: Sendable {
    enum Limits {
        /// To connect to a host while there are others to try.
        static let connect: Duration = .seconds(5)
        /// For such a host to describe itself. A daemon that hangs still accepts connections.
        static let report: Duration = .seconds(15)
        /// The time for that response while ssh may be asking for a password.
        static let interactiveReport: Duration = .seconds(60)
        /// How often a command that keeps running checks its manager and updates the list.
        static let recheck: Duration = .seconds(60)
    }

    private struct Link: Sendable {
        let host: String
        let endpoint: Endpoint
        let client: HTTPClient
    }

    private struct State {
        var known: KnownManagers?
        var links: [String: Link]
        var current: Link
        /// The monotonic time until which `current` is used without a check; nil if it needs one.
        var checkedUntil: Duration?
        /// The host that has failed last. The next check tries it after the others.
        var failed: String?
        /// The hosts whose version needs no further check.
        var accepted: Set<String> = []
    }

    private let destination: Destination
    private let file: KnownManagers.File?
    private let scope: CommandScope
    private let acceptsOldDaemon: Bool
    private let token: String?
    private let console: Console
    private let isInteractive: Bool
    private let loop: EventLoop
    private let state: Mutex<State>
    /// Lets one request at a time choose the manager or check its version.
    private let choosing = NameLocks()

    /// - Parameters:
    ///   - acceptsOldDaemon: see `Command.acceptsOldDaemon`.
    ///   - isInteractive: whether a user can answer the questions of ssh.
    init(
        to destination: Destination, scope: CommandScope, acceptsOldDaemon: Bool = false, environment: [String: String],
        console: Console,
        isInteractive: Bool, loop: EventLoop
    ) throws {
        let endpoint = try Endpoint(destination.host)
        // The host name of a dashboard has the addresses of several nodes already.
        let context = endpoint.isRemote && !endpoint.isWeb ? destination.context : nil
        file = context.flatMap { KnownManagers.File(of: $0, environment) }
        let known = file?.load(for: destination.host)
        let limit = scope == .cluster && known?.others.isEmpty == false ? Limits.connect : nil
        let client = try endpoint.client(destination.tls, loop, connectTimeout: limit)
        let own = Link(host: destination.host, endpoint: endpoint, client: client)
        state = Mutex(State(known: known, links: [own.host: own], current: own))
        let variable = environment["CLUSTER_TOKEN"].flatMap { $0.isEmpty ? nil : $0 }
        token = endpoint.isWeb || destination.tls != nil ? variable ?? destination.token : nil
        self.destination = destination
        self.scope = scope
        self.acceptsOldDaemon = acceptsOldDaemon
        self.console = console
        self.isInteractive = isInteractive
        self.loop = loop
    }

    /// The daemon in use.
    var endpoint: Endpoint { state.withLock { $0.current.endpoint } }

    /// A client of the Engine API over this connection.
    var engine: EngineClient {
        EngineClient(
            peer: "\(endpoint)", headers: EngineClient.headers(token: token), transport: send, unreachable: explain)
    }

    @Sendable func send(_ request: HTTPRequest) async throws -> HTTPResponse {
        let response = try await exchange(request) { try await send(request, over: $0) }
        // The manager may have lost its leader or its role.
        if response.status == .serviceUnavailable { state.withLock { $0.checkedUntil = nil } }
        return response
    }

    /// Sends a request that asks for a raw stream.
    @Sendable func upgrade(_ request: HTTPRequest) async throws -> HTTPUpgrade {
        try await exchange(request) {
            try await $0.client.upgrade($0.endpoint.isWeb ? request.withBodyInHeader() : request)
        }
    }

    /// See `Session.forward`.
    @Sendable func forward(_ request: HTTPRequest) async throws -> HTTPResponse {
        var request = request
        if let token, !token.isEmpty { request.headers["Authorization"] = "Bearer \(token)" }
        guard request.upgradeProtocol != nil else { return try await send(request) }
        let upgrade = try await upgrade(request)
        guard let stream = upgrade.stream else { return upgrade.response }
        return .hijack(request) { await HTTPProxy.splice($0, stream) }
    }

    /// Updates the list after a command that may have changed the managers.
    func updateManagers() async {
        guard let link = state.withLock({ $0.checkedUntil == nil ? nil : $0.current }) else { return }
        await learn(from: link, try? await report(of: link))
    }

    /// TCP repeats a request to a lost host for many minutes, so a host that is slow to respond has to accept a new connection.
    /// ssh has such a check of its own.
    private func send(_ request: HTTPRequest, over link: Link) async throws -> HTTPResponse {
        guard knownAlternatives != nil, case .socket(let address) = link.endpoint.way else {
            return try await link.client.send(request)
        }
        return try await withLimit(orThrow: HTTPError(.gatewayTimeout, "its host no longer responds")) {
            try await link.client.send(request)
        } until: { [loop] in
            while true {
                try await loop.time.pause(for: Limits.connect)
                do { try await SocketStream.connect(to: address, loop: loop, timeout: Limits.connect).close() } catch {
                    return try Task.checkCancellation()
                }
            }
        }
    }

    private func exchange<Response>(_ request: HTTPRequest, _ call: (Link) async throws -> Response) async throws
        -> Response
    {
        let link = try await currentLink()
        do { return try await call(checkingVersion(of: link)) } catch let error as HTTPError
            where knownAlternatives != nil
        {
            state.withLock { if $0.current.host == link.host { ($0.checkedUntil, $0.failed) = (nil, link.host) } }
            guard error.isUnsent || request.method.isSafe && request.body.length == 0 else { throw error }
            return try await call(checkingVersion(of: currentLink()))
        }
    }

    /// Refuses a daemon that is too old, before it gets the command's first request.
    ///
    /// Daemons name their version only in `/info` and `/_ping`. A context has read the first already, and others send the second once.
    private func checkingVersion(of link: Link) async throws -> Link {
        if acceptsOldDaemon { return link }
        await choosing.enter(link.host)
        defer { choosing.leave(link.host) }
        if state.withLock({ $0.accepted.contains(link.host) }) { return link }
        let server = try await query(link) { engine in
            let response = try await engine.open(.get, ["_ping"])
            _ = try await response.body.collect(upTo: EngineClient.answerLimit)
            return response.headers["Server"] ?? ""
        }
        if let version = server?.after(bytes: "Martlet/")?.cut(byte: " ").before, EngineAPI.isTooOld(String(version)),
            let refusal = ProtocolVersion.refusal(of: "the daemon at \(link.endpoint)", version: nil)
        {
            throw Failure(refusal)
        }
        state.withLock { _ = $0.accepted.insert(link.host) }
        return link
    }

    // MARK: Choosing the manager

    /// Nil if this command has only the context's own host.
    private var knownAlternatives: KnownManagers? {
        state.withLock { scope == .cluster && $0.known?.others.isEmpty == false ? $0.known : nil }
    }

    private func currentLink() async throws -> Link {
        guard let file, scope == .cluster else { return state.withLock { $0.current } }
        await choosing.enter(file.context)
        defer { choosing.leave(file.context) }
        let (previous, checkedUntil) = state.withLock { ($0.current, $0.checkedUntil) }
        if let checkedUntil, loop.time.monotonic < checkedUntil { return previous }
        let chosen: Link
        if let known = knownAlternatives {
            chosen = try await choose(among: known, of: file.context)
        } else {
            chosen = try link(to: destination.host)
            await learn(from: chosen, try await report(of: chosen))
        }
        state.withLock { state in
            state.current = chosen
            state.checkedUntil = loop.time.monotonic + Limits.recheck
            state.failed = nil
        }
        return chosen
    }

    private func choose(among known: KnownManagers, of context: String) async throws -> Link {
        let (previous, failed) = state.withLock { ($0.current.host, $0.failed) }
        // A command stays with the manager that it has moved to.
        let rank = { (host: String) in host == failed ? 2 : host == previous && host != known.host ? 0 : 1 }
        var selection = ManagerSelection(among: known)
        var accepted: String?
        for host in known.hosts.sorted(by: { rank($0) < rank($1) }) where accepted == nil {
            let report = try await timelyReport(of: host)
            guard selection.accepts(host, reporting: report) else { continue }
            accepted = host
            await learn(from: try link(to: host), report)
        }
        guard let host = accepted ?? selection.fallback else {
            let failure = selection.failure(context: context)
            throw HTTPError(.badGateway, failure.message, cause: failure, isUnsent: true)
        }
        if host != previous {
            let reason =
                selection.objections.first { $0.host == previous }?.reason
                ?? (previous == failed
                    ? "the connection to \(previous) was lost" : "\(previous) is no longer a manager")
            console.warn(
                Terminal.harmless("Warning: \(reason)\(reason.hasSuffix(".") ? "" : ".") Using \(host) instead."))
        }
        return try link(to: host)
    }

    private func link(to host: String) throws -> Link {
        if let link = state.withLock({ $0.links[host] }) { return link }
        let endpoint = try Endpoint(host)
        let client = try endpoint.client(destination.tls, loop, connectTimeout: Limits.connect)
        let link = Link(host: host, endpoint: endpoint, client: client)
        state.withLock { $0.links[host] = link }
        return link
    }

    /// - Throws: only `CancellationError`.
    private func timelyReport(of host: String) async throws -> ManagerSelection.Report {
        do {
            let link = try link(to: host)
            let limit = isInteractive && destination.tls == nil ? Limits.interactiveReport : Limits.report
            let late = Failure("the daemon at \(host) does not respond")
            do {
                return try await withTimeLimit(limit, on: loop.time, orThrow: late) { try await self.report(of: link) }
            } catch { throw link.endpoint.unreachable(error, .get, isSecured: destination.tls != nil) }
        } catch {
            try Task.checkCancellation()
            return .unreachable(error as? Failure ?? Failure("\(error)"))
        }
    }

    private func report(of link: Link) async throws -> ManagerSelection.Report {
        guard let info = try await query(link, { try await $0.fetch(SystemInfo.self, ["info"]) }) else {
            return .undisclosed
        }
        if !EngineAPI.isTooOld(info.serverVersion) { state.withLock { _ = $0.accepted.insert(link.host) } }
        return .node(info.swarm)
    }

    /// Makes a request that precedes those of the command. Returns nil if the daemon refuses it.
    private func query<Value>(_ link: Link, _ request: (EngineClient) async throws -> Value) async throws -> Value? {
        do {
            return try await request(engine(of: link))
        } catch is EngineError, is Failure {
            return nil
        } catch let error as HTTPError {
            // The command's own request has not been sent.
            throw HTTPError(error.status, error.message, cause: error.cause, isUnsent: true)
        }
    }

    /// Saves the managers that a manager without problems lists.
    private func learn(from link: Link, _ report: ManagerSelection.Report?) async {
        guard case .node(let swarm)? = report, swarm.error.isEmpty, let clusterID = swarm.cluster?.id else { return }
        let engine = engine(of: link)
        let nodes = try? await withTimeLimit(Limits.report, on: loop.time) {
            try await engine.fetch([Node].self, ["nodes"], query: [EngineClient.filters(["role": ["manager"]])])
        }
        guard let nodes else { return }
        let previous = state.withLock { $0.known }
        let nodeID = link.host == destination.host ? swarm.nodeID : previous?.nodeID ?? ""
        var known = KnownManagers(host: destination.host, nodeID: nodeID, clusterID: clusterID)
        known.update(from: nodes)
        guard known != previous, !known.managers.isEmpty else { return }
        state.withLock { $0.known = known }
        file?.save(known)
    }

    /// A client of one host, which passes on the errors of the connection as they are.
    private func engine(of link: Link) -> EngineClient {
        EngineClient(peer: link.host, headers: EngineClient.headers(token: token)) {
            try await link.client.send($0)
        } unreachable: { error, _ in
            error
        }
    }

    // MARK: Errors

    @Sendable private func explain(_ error: any Error, _ method: HTTPMethod) -> any Error {
        var failure = endpoint.unreachable(error, method, isSecured: endpoint.isWeb || destination.tls != nil)
        let others = state.withLock { $0.known?.others } ?? []
        guard scope == .node, (error as? HTTPError)?.isUnsent == true, let file, !others.isEmpty else { return failure }
        let options = others.map { "  \($0.name): --host \($0.host)\(destination.tls.map { " \($0.options)" } ?? "")" }
        let lines =
            [failure.hint].compactMap(\.self)
            + ["This command is about one node, so it was not sent to another manager. To run it on one, use:"]
            + options + [ManagerSelection.adviceToMove(file.context)]
        failure.hint = lines.joined(separator: "\n")
        return failure
    }
}
