import Channels
import Model
import Platform

/// Brings HAProxy to a table in the way that disturbs least: by commands, by a reload, or by a start.
struct ProxyDriver: Sendable {
    private enum Limits {
        /// A request that has looked up its route before the additions gets its server in this time.
        static let beforeRemovals: Duration = .milliseconds(5)
        /// Attempts in a row that HAProxy does not answer, before it is killed.
        static let silences = 3
        /// Loads of one table, each without what the one before was refused for.
        static let loads = 8
    }

    /// What the present worker has.
    private struct Loaded {
        var layout: ProxyLayout
        let worker: Int32?
        let programInode: UInt64?
    }

    let api: RuntimeAPI
    private(set) var process: HAProxyProcess?
    private var loaded: Loaded?
    /// Why the proxy serves less than its table asks for.
    private(set) var problem: String?
    /// The ports of routes for TCP that other programs have.
    private(set) var takenPorts: [UInt16] = []
    /// What HAProxy has refused. It is left out until it changes, so that the other routes are served.
    private var refusedRoutes: [String: WebRoute] = [:]
    private var refusedCertificates: [String: Base64Bytes] = [:]
    /// The visitors whose streams were left open when the streams were last checked; nil before the first check.
    private var checkedVisitors: [String: RouteVisitor]?
    private var silences = 0
    private let places: NodeProxy.Places
    private let placeholder: Base64Bytes
    private let sandbox: @Sendable () async throws -> String
    private let onExit: @Sendable () -> Void
    private let log = Logger("proxy")

    /// Blocks while it looks for a running HAProxy.
    init(
        _ places: NodeProxy.Places, loop: EventLoop, sandbox: @escaping @Sendable () async throws -> String,
        onExit: @escaping @Sendable () -> Void
    ) throws {
        (self.places, self.sandbox, self.onExit) = (places, sandbox, onExit)
        api = RuntimeAPI(directory: places.directory, loop: loop)
        process = HAProxyProcess.find(in: places.directory)
        placeholder = Base64Bytes(try SiteCredentials.placeholder(now: loop.time.wall).pem)
    }

    var isRunning: Bool { process?.isAlive == true }

    /// Nil unless this daemon has loaded the present worker.
    var layout: ProxyLayout? { loaded?.layout }

    /// Identifies the counters of the present worker.
    var worker: Int32? { loaded?.worker }

    /// - Parameter beforeReload: called while the former worker still is the present one.
    /// - Returns: whether anything changed.
    mutating func serve(
        _ wanted: ProxyTable, beforeReload: @Sendable (ProxyLayout, Int32?) async -> Void
    ) async throws -> Bool {
        problem = nil
        takenPorts = []
        var table = accepted(wanted)
        if !isRunning { (process, loaded) = (nil, nil) }
        try await followPorts(of: &table)
        try await leaveOutTakenPorts(of: &table)
        let worker = try await presentWorker()
        if var present = loaded, present.worker == worker, present.programInode == HAProxyProcess.programInode {
            if present.layout.table == table { return false }
            let former = present.layout
            if let commands = present.layout.follow(table), await run(commands) {
                loaded = present
                return true
            }
            await beforeReload(former, worker)
        }
        try await load(table)
        if process?.ports?.contains(PublicSockets.taken) == true { try await followPorts(of: &table) }
        return true
    }

    /// Closes the WebSockets and event streams of visitors who have lost a route since the last call.
    mutating func closeRevokedStreams(by table: ProxyTable) async throws {
        let visitors = table.visitors ?? [:]
        let hasLoss = checkedVisitors?.contains { $0.value.routes != visitors[$0.key]?.routes } ?? true
        if hasLoss, table.routes.values.contains(where: { $0.route.options.audience != nil }) {
            try await api.closeStreams(revokedBy: table)
            // A former worker may end at any moment.
            for worker in try await api.processes().formerWorkers {
                try? await api.closeStreams(revokedBy: table, ofFormer: worker)
            }
        }
        checkedVisitors = visitors
    }

    /// The tasks that have running requests in any worker, and are no targets any more. See `StreamCounts` for the exception.
    mutating func busyTasks(besides table: ProxyTable) async throws -> [String] {
        let targets = Set(table.routes.values.lazy.flatMap(\.targets).map(\.taskID))
        let draining = loaded?.layout.draining ?? [:]
        var rows = try await api.statistics(of: Set(draining.filter { !targets.contains($0.key) }.values.joined()))
        let formerWorkers = try await api.processes().formerWorkers
        // A former worker may end at any moment.
        for worker in formerWorkers { rows += (try? await api.statistics(ofFormer: worker)) ?? [] }
        var running: [String: Int64] = [:]
        for row in rows where row.running > 0 {
            if let taskID = row.taskID, !targets.contains(taskID) { running[taskID, default: 0] &+= row.running }
        }
        // Read last, so that a stream that ends in between cannot hide a request.
        let streams = running.isEmpty ? StreamCounts() : try await api.streams(withFormer: formerWorkers)
        let busy = streams.busyTasks(among: running, in: table)
        // A task that has lost one of its routes is asked about when it loses the last.
        loaded?.layout.draining = draining.filter { busy.contains($0.key) || targets.contains($0.key) }
        return busy.sorted()
    }

    /// Has the next `serve` start a new worker. The present one then closes each connection after its next response.
    mutating func retireWorker() { loaded = nil }

    mutating func stop() async {
        await process?.stop(time: api.loop.time)
        (process, loaded, problem) = (nil, nil, nil)
    }

    /// The table without what HAProxy has refused, and with a default certificate.
    private mutating func accepted(_ wanted: ProxyTable) -> ProxyTable {
        var table = wanted
        refusedRoutes = refusedRoutes.filter { wanted.routes[$0.key]?.route == $0.value }
        refusedCertificates = refusedCertificates.filter { wanted.certificates[$0.key] == $0.value }
        for id in refusedRoutes.keys { table.routes[id]?.route.problem = "refused" }
        for host in refusedCertificates.keys { table.certificates[host] = nil }
        if table.certificates["*"] == nil { table.certificates["*"] = placeholder }
        let refused =
            refusedRoutes.keys.map { "the route \($0)" } + refusedCertificates.keys.map { "the certificate of \($0)" }
        if !refused.isEmpty {
            problem = "HAProxy refuses \(refused.sorted().joined(separator: ", ")). The log of clusterd says why"
        }
        return table
    }

    /// Other ports need another master, as does a port that has become free. The present one stays while they are taken.
    private mutating func followPorts(of table: inout ProxyTable) async throws {
        let wanted = table.listeners.ports
        guard let held = process?.ports, held.count == 2, held != wanted else { return }
        let problems = try await PublicSockets.open(wanted.filter { !held.contains($0) }, in: places.hostNamespace)
            .problems
        guard let reason = wanted.lazy.compactMap({ problems[$0] }).first else { return await stop() }
        let kept = zip(held, wanted).map { $0 == PublicSockets.taken ? $1 : $0 }
        problem = kept == wanted ? reason : "it keeps the ports \(kept[0]) and \(kept[1]), because \(reason)"
        table.listeners.httpPort = kept[0]
        table.listeners.httpsPort = kept[1]
    }

    /// HAProxy would refuse the whole configuration for one port of a route that it cannot open.
    private mutating func leaveOutTakenPorts(of table: inout ProxyTable) async throws {
        let ports = table.tcpPorts.filter { loaded?.layout.table.tcpPorts.contains($0) != true }
        guard !ports.isEmpty else { return }
        let problems = try await PublicSockets.problems(sharing: ports, in: places.hostNamespace)
        table.routes = table.routes.filter { $0.value.route.tcpPort.flatMap { problems[$0] } == nil }
        takenPorts = ports.filter { problems[$0] != nil }
        problem = problem ?? takenPorts.first.flatMap { problems[$0] }
    }

    private mutating func presentWorker() async throws -> Int32? {
        guard process != nil else { return nil }
        do {
            // Query both, because either the master or the worker can hang.
            _ = try await api.processes()
            let worker: Int32 = try await api.activeWorker()
            silences = 0
            return worker
        } catch {
            silences += 1
            guard silences >= Limits.silences else { throw error }
            log.warning("HAProxy does not answer, starting it again", ["error": "\(error)"])
            silences = 0
            await stop()
            return nil
        }
    }

    /// False if the worker may have carried out only some of the commands.
    private func run(_ commands: ProxyLayout.Commands) async -> Bool {
        do {
            for command in commands.additions { try await api.run(command) }
            if !commands.additions.isEmpty, !commands.removals.isEmpty {
                try await api.loop.time.pause(for: Limits.beforeRemovals)
            }
            for command in commands.removals { try await api.run(command) }
            return true
        } catch {
            log.warning("a change needs a reload", ["error": "\(error)"])
            return false
        }
    }

    private mutating func load(_ wanted: ProxyTable) async throws {
        loaded = nil
        var table = wanted
        for attempt in 1...Limits.loads {
            let directory = ProxyDirectory(path: places.directory)
            let layout = ProxyLayout(table, hasIPv6: PublicSockets.hasIPv6, hostNetwork: directory.hostNetworkName)
            let inode = HAProxyProcess.programInode
            try await runOnThread(named: "proxy-files") { [places] in
                try directory.write(layout.files)
                if !layout.table.tcpPorts.isEmpty { try directory.linkHostNetwork(places.hostNamespace) }
            }
            do {
                try await startOrReload(ports: table.listeners.ports)
                loaded = Loaded(layout: layout, worker: try await api.activeWorker(), programInode: inode)
                return log.info("HAProxy has loaded its configuration", ["routes": table.routes.count])
            } catch let refusal as HAProxyProcess.Refusal {
                let (routes, hosts) = layout.culprits(in: refusal.messages)
                guard attempt < Limits.loads, !routes.isEmpty || !hosts.isEmpty else { throw refusal }
                log.error("\(refusal)", ["without": (routes + hosts).joined(separator: " ")])
                for id in routes { refusedRoutes[id] = wanted.routes[id]?.route }
                for host in hosts { refusedCertificates[host] = wanted.certificates[host] }
                table = accepted(wanted)
            }
        }
    }

    private mutating func startOrReload(ports: [UInt16]) async throws {
        if let process, process.isAlive { return try await process.reload(api) }
        process = try await HAProxyProcess.start(
            places, namespace: try await sandbox(), ports: ports, loop: api.loop, onExit: onExit)
    }
}
