import Access
import Agent
import Engine
import HTTP
import Images
import Model
import Platform

/// Information about the daemon (Engine API `/_ping`, `/version`, `/info`; Prometheus `/metrics`).
struct SystemRoutes: Sendable {
    let node: LocalNode

    func register(in routes: inout APIRoutes) {
        routes.node.get("/_ping", .open) { _ in
            let headers: HTTPHeaders = [
                "Api-Version": EngineAPI.newest, "Ostype": "linux", "Docker-Experimental": "false",
                "Builder-Version": "2", "Server": "Martlet/\(EngineAPI.product) (linux)",
                "Swarm": await node.swarmHeader(), "Cache-Control": "no-cache, no-store, must-revalidate",
                "Pragma": "no-cache", "Content-Type": "text/plain; charset=utf-8",
            ]
            return HTTPResponse(.ok, headers: headers, body: HTTPBody("OK"))
        }
        routes.node.get("/version", .open) { _ in try .json(HostFacts.current.engineVersion) }
        routes.node.get("/info", .open) { request in
            var info = await info()
            if let id = request.headers[AccessToken.callerField] {
                guard let token = node.discovery.tokens?.tokens[id] else { throw AccessTokens.unknown }
                info.show(to: token.policy)
            }
            return try .json(info)
        }
        routes.node.get("/metrics", .read(.cluster, .all)) { _ in await Self.metrics() }
    }

    /// Refuses a `clusterctl` that is too old, except for its command `version`. Other clients pass.
    static func checkClient(of request: HTTPRequest) throws(HTTPError) {
        guard let version = request.headers["User-Agent"]?.after(bytes: "clusterctl/"),
            EngineAPI.isTooOld(String(version)), !request.path.hasSuffix("/version")
        else { return }
        throw HTTPError(
            .badRequest,
            "this clusterctl is older than \(ProtocolVersion.oldestAcceptedRelease). Upgrade it to \(EngineAPI.product), "
                + "the version of the daemon")
    }

    /// Text exposition format 0.0.4.
    static func metrics() async -> HTTPResponse {
        HTTPResponse(
            .ok, headers: ["Content-Type": "text/plain; version=0.0.4; charset=utf-8"],
            body: HTTPBody(await Metrics.shared.gather()))
    }

    private func info() async -> SystemInfo {
        let host = HostFacts.current
        let containers = await node.agent.engine.containers.list()
        let running = containers.filter { $0.state == .running }.count
        let runtimes = node.agent.engine.containers.runtimeDescriptions
        var info = SystemInfo(
            id: node.agent.engine.configuration.engineID, name: node.configuration.name ?? host.hostname,
            containers: containers.count, containersRunning: running, containersStopped: containers.count - running,
            images: await node.agent.engine.images.list().count, systemTime: node.time.wall,
            cgroupVersion: Cgroups.system.isUnified ? "2" : "1", kernelVersion: host.kernelVersion,
            operatingSystem: host.operatingSystem, osVersion: host.osVersion, architecture: host.machine,
            ncpu: host.processors, memTotal: host.memoryBytes, rootDirectory: node.configuration.dataDirectory,
            serverVersion: EngineAPI.product, runtime: runtimes[0].name, runtimePath: runtimes[0].description,
            swarm: await node.swarmInfo())
        for other in runtimes.dropFirst() { info.runtimes[other.name] = .init(path: other.description) }
        info.containersPaused = containers.filter { $0.state == .paused }.count
        info.containersStopped -= info.containersPaused
        info.indexServer = "https://index.docker.io/v1/"
        info.debug = Logger.level == .debug
        info.swapLimit = node.agent.engine.containers.limitsSwap
        (info.cpuPeriodLimit, info.cpuQuotaLimit, info.cpuShares, info.cpuSet) = (true, true, true, true)
        info.outOfMemoryKillDisable = !Cgroups.system.isUnified
        // Clients warn where these are off. The networks of this node depend on neither.
        (info.bridgeFilter, info.bridgeFilterIPv6) = (true, true)
        (info.liveRestoreEnabled, info.experimentalBuild, info.labels) = (true, false, [])
        info.securityOptions = node.agent.engine.containers.securityFeatures
        let devices = await node.agent.engine.containers.discoverDevices()
        info.deviceDirectories = node.agent.engine.containers.deviceDirectories
        let discovered = devices.names.map { SystemInfo.DiscoveredDevice(source: "cdi", id: $0) }
        if !discovered.isEmpty { info.discoveredDevices = discovered }
        // A sole manager cannot store that its own disk is broken, so `status` learns it from here.
        let conditions =
            if let agent = await node.membership?.agent { await agent.conditions } else {
                await HostWatch.diskConditions(of: node.agent.engine.configuration.dataDirectory)
            }
        let problems = [await node.names.problem].compactMap(\.self) + conditions.map(\.message) + devices.problems
        if !problems.isEmpty { info.warnings = problems.map { "WARNING: \($0)" } }
        return info
    }
}
