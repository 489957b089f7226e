import Agent
import Discovery
import Engine
import Glibc
import HTTP
import Model
import Platform
import Stacks

/// `clusterd`: one node, from start to stop.
public enum DaemonCommand {
    /// Runs until SIGTERM or SIGINT; the exit code.
    public static func run(arguments: [String]) async -> Int32 {
        let manager = ServiceManager()
        do {
            let configuration = try DaemonConfiguration(arguments: arguments)
            Logger.level = configuration.logLevel
            Logger.format = configuration.logFormat
            try await run(configuration, manager)
            return 0
        } catch {
            let text = Array("clusterd: \(error)\n".utf8)
            _ = write(STDERR_FILENO, text, text.count)
            return error is ConfigurationError ? 64 : 1
        }
    }

    private enum Limits {
        /// Time for open requests when the daemon stops.
        static let shutdown: Duration = .seconds(5)
        /// The same for the Consul API. Its open requests are blocking queries, and a node that has stopped has no news for them.
        static let discoveryShutdown: Duration = .milliseconds(100)
        /// The whole stop: beyond it something hangs (a disk), and the process ends all the same.
        static let stop: Duration = .seconds(15)
        /// The time from the signal to the exit, including the rest of a start. The unit's `TimeoutStopSec` is 5 s longer. A shutdown of
        /// the host adds the time that its containers need.
        static let end: Duration = .seconds(85)
        /// systemd forces a shutdown long before. The limit only keeps a huge grace period from overflowing the timers.
        static let containers: Duration = .seconds(86_400)
        /// Each client that waits for a change holds one.
        static let discoveryConnections = 32_768
    }

    /// The reason why a daemon ends.
    private enum End: Sendable {
        case signal(Int32)
        case failure(String)
    }

    private static func run(_ configuration: DaemonConfiguration, _ manager: ServiceManager) async throws {
        let log = Logger("clusterd")
        let loops = try Loops(time: SystemTime())
        let deadline = StopDeadline(manager: manager, loop: loops.api) { exitNow(log) }
        // One that comes before the daemon has started stops it in order as soon as it has.
        let signal = Task {
            let number = try await Signals.wait(for: [SIGTERM, SIGINT], loop: loops.api)
            deadline.set(after: Limits.end)
            return number
        }
        try await ThreadIsolation.verify()
        Metrics.shared.addProcess()
        try Files.createDurableDirectories(configuration.dataDirectory, mode: 0o711)
        try Files.createDirectories(configuration.runDirectory, mode: 0o711)
        let instance = try InstanceLock(directory: configuration.dataDirectory)
        try await runOnThread(named: "leftovers") { try HostLeftovers(configuration).removeOrphans() }
        MemoryProtection.apply()
        let node = try await LocalNode.open(configuration, loops: loops)
        let (audit, forwarding) = try AuditLog.open(configuration, loop: loops.api)
        // What is not sent by then is sent after the next start.
        defer { forwarding?.cancel() }
        let gate = EngineAPIRoutes.gate(of: node, audit: audit)
        let dashboard = TeamDashboard(gate: gate, time: loops.time) { try await node.git.respond(toWebhook: $0) }
        let server = HTTPServer(loop: loops.api) { request in
            try SystemRoutes.checkClient(of: request)
            if configuration.servesDashboard, let response = await dashboard.respond(onAPI: request) { return response }
            return try await GitLogin.respond(to: request, by: gate)
        }
        // Ends with the daemon.
        let git = Task { await node.git.run(api: { try await gate.respond(to: $0) }, state: { await node.gitState }) }
        defer { git.cancel() }
        // The API answers before the node is a member again: what takes long says so instead of not being there.
        let certificates = try APICertificates(node)
        for host in configuration.hosts.isEmpty ? [configuration.controlSocket] : configuration.hosts {
            var securing: HTTPServer.Securing?
            if case .unix = host {
            } else if !configuration.opensAPI {
                securing = { try await certificates.secure($0) }
            }
            let address = try server.listen(on: host, mode: 0o660, group: "martlet", securing: securing)
            log.info("serving the API", ["on": address, "tls": securing != nil])
        }
        let registry = try configuration.registryAddress.map {
            try RegistryHost(on: $0, of: node, certificates, audit, loop: loops.api)
        }
        let docker = configuration.dockerLink
        await docker?.take(loop: loops.api)
        await node.agent.engine.containers.remountAPISockets()
        do { try manager.tellReady() } catch {
            log.warning("systemd does not hear of this start", ["error": "\(error)"])
        }
        let metrics = try configuration.metricsAddress.map { try MetricsEndpoint(on: $0, loop: loops.api) }
        if configuration.auditsDiscovery { node.discovery.audits(to: audit) }
        var limits = HTTPLimits()
        limits.connections = Limits.discoveryConnections
        let discovery = HTTPServer(
            loop: loops.discovery, workers: loops.discoveryWorkers, limits: limits, direct: node.discovery,
            render: { DiscoveryAPI.failure($0, knowsLeader: false) },
            handler: { [node = node.discovery] in await node.respond(onPort: $0) })
        node.discovery.listens(by: discovery)
        for address in configuration.discoveryAddresses {
            let bound: SocketAddress
            do { bound = try discovery.listen(on: address) } catch {
                throw ConfigurationError(
                    "cannot serve the Consul HTTP API: \(error). Use --discovery-addr to choose another address or off")
            }
            log.info("serving the discovery API", ["on": bound])
        }
        // It ends with the process.
        let addresses = Task { await LateAddresses.report(configuration, time: loops.time) }
        defer { addresses.cancel() }
        // Likewise.
        let memory = Task { await FreedMemory.run(loops.time) }
        defer { memory.cancel() }
        await node.startServices()
        try await node.start(
            api: server, dashboard: HTTPServer(loop: loops.api) { try await dashboard.respond(behindProxy: $0) })
        let end = try await end(of: node, or: signal)
        await prepareStop(of: node, at: end, deadline, loop: loops.api, log)
        loops.api.schedule(after: Limits.stop) { exitNow(log) }
        do { try docker?.release() } catch { log.warning("cannot remove the link", ["error": "\(error)"]) }
        await node.stop()
        await server.shutdown(within: Limits.shutdown)
        await registry?.shutdown(within: Limits.shutdown)
        await discovery.shutdown(within: Limits.discoveryShutdown)
        await metrics?.stop()
        await audit?.flush()
        withExtendedLifetime(instance) {}
        if case .failure(let reason) = end { throw NodeFailure(description: reason) }
    }

    /// Stops the containers if the host shuts down, and otherwise tells the managers that they keep running.
    private static func prepareStop(
        of node: LocalNode, at end: End, _ deadline: StopDeadline, loop: EventLoop, _ log: Logger
    ) async {
        switch end {
        case .signal(let number):
            guard await HostShutdown.isUnderWay(loop: loop) else {
                log.info("stopping, containers keep running", ["signal": number])
                return await node.announceStop()
            }
            let limit = min(await node.timeToEndWithHost(), Limits.containers)
            log.info(
                "the host is shutting down, stopping all containers",
                ["signal": number, "limit": "\(limit.components.seconds)s"])
            deadline.extend(to: limit + Limits.end)
            await node.endWithHost()
        case .failure(let reason): log.error("stopping, containers keep running", ["reason": reason])
        }
    }

    private static func exitNow(_ log: Logger) -> Never {
        log.error("stopping takes too long, exiting now")
        _exit(1)
    }

    private static func end(of node: LocalNode, or signal: Task<Int32, any Error>) async throws -> End {
        try await withThrowingTaskGroup(of: End?.self) { group in
            group.addTask {
                try await withTaskCancellationHandler {
                    .signal(try await signal.value)
                } onCancel: {
                    signal.cancel()
                }
            }
            group.addTask { await node.failure().map { .failure($0) } }
            defer { group.cancelAll() }
            while let end = try await group.next() { if let end { return end } }
            throw CancellationError()
        }
    }
}

/// Why a node could not go on.
private struct NodeFailure: Error, CustomStringConvertible {
    let description: String
}

/// Prometheus metrics on an address of their own (text exposition format 0.0.4).
private struct MetricsEndpoint: Sendable {
    private let server: HTTPServer

    init(on address: SocketAddress, loop: EventLoop) throws {
        var router = Router()
        router.get("/metrics") { _ in await SystemRoutes.metrics() }
        server = HTTPServer(loop: loop, router: router)
        try server.listen(on: address)
    }

    func stop() async { await server.shutdown(within: .seconds(1)) }
}
