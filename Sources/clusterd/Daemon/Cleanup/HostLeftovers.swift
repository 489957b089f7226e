import Agent
import DNS
import Engine
import Glibc
import Overlay
import Platform
import Proxy

/// An engine's objects on the host besides its data directory, and their removal. All calls block.
///
/// A run directory serves one data directory at a time. Everything is found by names that lead there: the monitors' command
/// lines, the namespaces pinned in the run directory, and the control groups named after the engine. So nothing of another
/// engine on the same machine is touched.
struct HostLeftovers: Sendable {
    let dataDirectory: String
    let runDirectory: String
    /// Unix sockets of the API, which a killed daemon leaves behind.
    let sockets: [String]
    /// Where Docker's clients look by default.
    private let dockerSocket: String
    private let proxy: NodeProxy.Places
    private let log = Logger("cleanup")

    init(_ configuration: DaemonConfiguration) {
        dataDirectory = configuration.dataDirectory
        runDirectory = configuration.runDirectory
        proxy = configuration.proxyPlaces
        // The unit's flags are not those of `clusterd cleanup`; the link says whose it is.
        dockerSocket = configuration.dockerSocket ?? DockerSocket.standardPath
        sockets = (configuration.hosts + [configuration.controlSocket]).compactMap {
            if case .unix(let path) = $0 { path } else { nil }
        }
    }

    private enum Limits {
        /// For the resolver to end after SIGTERM, in steps of 20 ms.
        static let resolverSteps = 100
    }

    /// Removes everything of this engine. Containers that still run are killed.
    ///
    /// - Returns: what could not be removed; it is logged as well.
    func removeAll() -> [String] {
        var engines = Set(MonitoredEngine.all(in: runDirectory).filter { !$0.ownsItsData }.map(\.id))
        if let id = EngineID.existing(in: dataDirectory) { engines.insert(id) }
        return remove(engines, dataDirectories: [dataDirectory])
    }

    /// Removes what is left of an engine whose data directory was deleted, and of nodes that this host no longer is.
    ///
    /// Called at each start of the daemon, before it makes anything.
    ///
    /// - Throws: `ConfigurationError` where the run directory is in use by another data directory.
    func removeOrphans() throws {
        let current = EngineID.existing(in: dataDirectory)
        let others = MonitoredEngine.all(in: runDirectory).filter { $0.id != current }
        if let other = others.first(where: \.ownsItsData) {
            throw ConfigurationError(
                "containers of \(other.dataDirectory) use \(runDirectory): choose another --run-dir, or stop them by "
                    + "'clusterd cleanup --data-dir \(other.dataDirectory) --run-dir \(runDirectory)'")
        }
        if !others.isEmpty {
            log.warning(
                "removing containers whose data directory is gone",
                ["directory": others.map(\.dataDirectory).joined(separator: ", ")])
            _ = remove(Set(others.map(\.id)), dataDirectories: others.map(\.dataDirectory))
        }
        for engine in try BridgeConfiguration.engines(in: runDirectory) where engine != current {
            attempt("the networks of engine \(engine)") { try bridges(of: engine).removeAll() }
        }
        try removeFormerNodes()
    }

    /// A daemon that was killed while it left its cluster, or lost its data, left networks of a node that is no more.
    private func removeFormerNodes() throws {
        let own: String?
        do { own = try IdentityFile(dataDirectory: dataDirectory).load()?.nodeID } catch let locked
            as IdentityFile.Locked
        {
            own = locked.identity.identity.nodeID
        }
        let former = try NodeNetworkConfiguration.nodes(in: runDirectory).filter { $0 != own }
        if own == nil || !former.isEmpty { attempt("the proxy") { try proxy.removeProxy() } }
        for node in former {
            log.warning("removing the networks of a node that this host no longer is", ["node": node])
            attempt("the networks of node \(node)") { try network(of: node).removeNetwork() }
        }
        attempt("the tasks of previous nodes") { try NodeAgent.forgetTasks(in: dataDirectory) { $0 != own } }
        // It may serve containers that are no tasks.
        if own == nil, try !BridgeConfiguration.hasSandboxes(in: runDirectory) { endResolver() }
    }

    private func remove(_ engines: Set<String>, dataDirectories: [String]) -> [String] {
        var problems: [String] = []
        func attempt(_ what: String, _ body: () throws -> Void) {
            if let problem = self.attempt(what, body) { problems.append(problem) }
        }
        for engine in engines.sorted() {
            attempt("the containers of engine \(engine)") {
                let left = Cgroups.system.kill(below: "\(NodeEngine.cgroupRoot)/\(engine)")
                guard left.isEmpty else { throw ConfigurationError("processes \(left) do not exit") }
            }
        }
        endResolver()
        attempt("the proxy") { try proxy.removeProxy() }
        attempt("the networks") {
            for node in try NodeNetworkConfiguration.nodes(in: runDirectory) { try network(of: node).removeNetwork() }
            for engine in try BridgeConfiguration.engines(in: runDirectory) { try bridges(of: engine).removeAll() }
        }
        attempt("the secrets") { try eraseSecrets() }
        attempt("the mounts") {
            for directory in [runDirectory] + dataDirectories.map({ $0 + "/containers" }) {
                for path in try Mounts.below(directory) { try Mounts.detach(path) }
            }
            for pool in dataDirectories.map({ $0 + "/pool" }) where Files.exists(pool + ".img") {
                try Mounts.detach(pool)
            }
        }
        for engine in engines { Cgroups.system.removeEmpty(below: "\(NodeEngine.cgroupRoot)/\(engine)") }
        Cgroups.system.remove(NodeEngine.cgroupRoot)
        // Another engine may have containers.
        if Cgroups.system.processes(below: NodeEngine.cgroupRoot).isEmpty {
            attempt("the AppArmor profile") { try AppArmor.unload() }
        }
        attempt("the files in \(runDirectory)") { try removeFiles() }
        return problems
    }

    @discardableResult
    private func attempt(_ what: String, _ body: () throws -> Void) -> String? {
        do {
            try body()
            return nil
        } catch {
            log.error("\(what) could not be removed", ["reason": "\(error)"])
            return "\(what): \(error)"
        }
    }

    /// Names are derived from the node alone, so the addresses do not matter.
    private func network(of node: String) -> NodeNetworkConfiguration {
        NodeNetworkConfiguration(nodeID: node, runDirectory: runDirectory, dataPathAddress: .any)
    }

    private func bridges(of engine: String) -> BridgeConfiguration {
        BridgeConfiguration(engineID: engine, runDirectory: runDirectory)
    }

    private func endResolver() {
        let resolvers = RunningProcess.all().filter {
            $0.arguments.dropFirst().first == "resolver" && $0.value(of: "--run-dir") == runDirectory && $0.sharesMounts
        }
        for signal in [SIGTERM, SIGKILL] {
            let left = resolvers.filter { RunningProcess(pid: $0.pid)?.arguments == $0.arguments }
            for resolver in left { kill(resolver.pid, signal) }
            for _ in 0..<Limits.resolverSteps where left.contains(where: { kill($0.pid, 0) == 0 }) { usleep(20_000) }
        }
        for name in (try? Files.list(runDirectory)) ?? [] where name.hasPrefix("resolver") {
            try? Files.unlink("\(runDirectory)/\(name)")
        }
    }

    /// A mount that something still holds must not keep them.
    private func eraseSecrets() throws {
        let root = "\(runDirectory)/files"
        for container in (try? Files.list(root)) ?? [] {
            for name in try Files.list("\(root)/\(container)") {
                truncate("\(root)/\(container)/\(name)", 0)
                try Files.unlink("\(root)/\(container)/\(name)")
            }
        }
    }

    /// By name: nothing keeps a user from choosing a run directory that holds other things too.
    private func removeFiles() throws {
        for name in [
            "runtime", "exits", "persist", "attach", "pids", "files", "execs", "netns", "bridges", "leases",
            "glusterfs", "rsyncd.conf", "rsync-sender.conf",
        ] {
            try Files.remove("\(runDirectory)/\(name)")
        }
        try ServiceDomain.publish(nil, in: runDirectory)
        for socket in sockets {
            try DockerSocket(path: dockerSocket, target: socket).release()
            try Files.unlink(socket)
        }
        rmdir(runDirectory)
    }
}
