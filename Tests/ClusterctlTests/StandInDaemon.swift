import HTTP
import Model
import Platform
import Synchronization
import TestSupport

@testable import APIClient
@testable import clusterctl

/// The Engine API's shapes over a real socket, with a cluster of two nodes whose tasks run as soon as they are made:
/// what `clusterctl` says is checked against it, not the cluster.
final class StandInDaemon: Sendable {
    struct State {
        var services: [String: Service] = [:]
        var tasks: [ClusterTask] = []
        var nodes: [Node] = []
        var networks: [Network] = []
        var secrets: [Secret] = []
        var configs: [Config] = []
        var revision: UInt64 = 10
        /// Bytes that `images/load` took.
        var loaded = 0
        /// Updates to refuse as out of sequence before one is let through.
        var staleAnswers = 0
        /// Removals of networks to refuse, as of those whose tasks still stop.
        var busyAnswers = 0
        /// Requests for tasks to refuse, as during an election.
        var leaderlessAnswers = 0
        var isManager = true
        /// Nodes become at once what they are wished to be.
        var changesRoles = true
        /// The node that is asked ceases to be a manager with the next change of a node.
        var isDemotedNext = false
        /// Answers of `/swarm` from now on that say that the root is still being changed.
        var rotationAnswers = 0
        /// The last body of `/swarm/update`.
        var swarmUpdate: JSONValue?
        var requests: [String] = []
        /// Ports that another program has, of each service from now on.
        var takenPorts: [ServiceStatus.TakenPort]?
        /// Of every service.
        var versions: [ServiceVersion] = []
        /// What every change would do.
        var plan: ServicePlan = ServicePlan(steps: [])
        /// The specs that were sent for plans.
        var planned: [ServiceSpec] = []
        /// The answer to every check of a deployment; nil if the request is too large.
        var objections: [DeploymentObjection]? = []
        /// The answer to every plan of a deployment; nil if the request is too large.
        var plans: [String: ServicePlan]? = [:]
        /// The body of the last check or plan of a deployment.
        var checked: JSONValue?
        /// What `images/NAME/json` answers, by the name.
        var images: [String: JSONValue] = [:]
        /// Calls about versions, as `rollback to=3`.
        var versionCalls: [String] = []
        /// Of the only job; each is over at once.
        var jobRuns: [JobRun] = []
        /// Requests for runs that are carried out and then answered as if the leader was lost.
        var lostRunAnswers = 0
        /// The version of Martlet that `/_ping` names, and the number of those requests.
        var version: String = EngineAPI.product
        var pings: Int = 0
        var alerts: [Alert] = []
        /// The newest release of any stack, with the time that its tasks get.
        var release: (record: StackRelease, timeout: Duration?)?
        /// The state, as `/swarm/backup` gives it and as `/swarm/restore` took it to its end.
        var backup: [UInt8] = []
        var restored: [UInt8]?
        /// What another client does after the next new secret or config, or the next update of a service.
        var otherClient: (@Sendable (inout State) -> Void)?
    }

    let state = Mutex(State())
    let address: SocketAddress
    let loop: EventLoop
    private let server: HTTPServer
    private let directory: TemporaryDirectory

    init() throws {
        let directory = try TemporaryDirectory("ctl")
        let path = directory.file("d.sock")
        self.directory = directory
        address = .unix(path)
        loop = try EventLoop(name: "stand-in")
        let router = Mutex<Router?>(nil)
        server = HTTPServer(loop: loop) { request in
            guard let router = router.withLock({ $0 }) else { throw HTTPError(.serviceUnavailable, "starting") }
            return try await router.respond(to: request)
        }
        let made = routes()
        router.withLock { $0 = made }
        try server.listen(on: address)
        state.withLock { state in
            state.nodes = [
                Self.node("node1aaaaaaaaaaaaaaaaaaaaa", "host1", leader: true),
                Self.node("node2aaaaaaaaaaaaaaaaaaaaa", "host2"),
            ]
        }
    }

    /// Runs one command line against this daemon.
    func run(_ words: String...) async -> (status: Int32, output: String, error: String) { await run(words) }

    /// - Parameter typing: what a person at a terminal answers; nil for a script.
    func run(
        _ words: [String], typing: String? = nil, environment: [String: String] = [:]
    ) async -> (status: Int32, output: String, error: String) {
        let recording = RecordingConsole()
        var console = recording.console
        console.isInteractive = typing != nil
        let status = await Clusterctl.run(
            words, environment: environment.merging(["CLUSTER_HOST": "\(address)"]) { own, _ in own }, console: console,
            input: typing.map { typed in
                Input(
                    isTerminal: true, pieces: ThreadedPieces(named: "input") { try $0(Array(typed.utf8)) },
                    size: { nil },
                    resized: { try await Task.sleep(for: .seconds(60)) },
                    signal: { signals in
                        try await Task.sleep(for: .seconds(60))
                        return signals[0]
                    })
            })
        return (status, recording.output, recording.error)
    }

    private static func node(_ id: String, _ name: String, leader: Bool = false) -> Node {
        Node(
            id: id, createdAt: Timestamp(seconds: 1_700_000_000), spec: NodeSpec(role: leader ? .manager : .worker),
            description: NodeDescription(
                hostname: name, platform: .init(architecture: "x86_64", os: "linux"),
                resources: Resources(nanoCPUs: 2_000_000_000, memoryBytes: 4 << 30),
                engine: EngineDescription(engineVersion: "0.1.0")),
            status: NodeStatus(state: .ready, address: "10.0.0.\(leader ? 1 : 2)"),
            managerStatus: leader
                ? ManagerStatus(leader: true, reachability: .reachable, address: "10.0.0.1:2377") : nil)
    }

    func letOtherClientIn() {
        state.withLock { state in
            let change = state.otherClient
            state.otherClient = nil
            change?(&state)
        }
    }

    private func info() -> SystemInfo {
        var swarm = SystemInfo.Swarm()
        let isManager = state.withLock { $0.isManager }
        swarm.nodeID = "node1aaaaaaaaaaaaaaaaaaaaa"
        swarm.nodeAddress = "10.0.0.1"
        swarm.localNodeState = .active
        swarm.controlAvailable = isManager
        swarm.nodes = isManager ? state.withLock { $0.nodes.count } : nil
        swarm.remoteManagers = [.init(nodeID: "node1aaaaaaaaaaaaaaaaaaaaa", address: "10.0.0.1:2377")]
        return SystemInfo(
            id: "engine", name: "host1", containers: 1, containersRunning: 1, containersStopped: 0, images: 1,
            systemTime: Timestamp(seconds: 1_700_000_000), cgroupVersion: "1", kernelVersion: "6.1",
            operatingSystem: "Debian",
            osVersion: "12", architecture: "x86_64", ncpu: 2, memTotal: 4 << 30, rootDirectory: "/var/lib/clusterd",
            serverVersion: "0.1.0", runtime: "runc", runtimePath: "/usr/sbin/runc", swarm: swarm)
    }

    private func refuseOnWorker() throws {
        guard state.withLock({ $0.isManager }) else {
            throw HTTPError(.serviceUnavailable, "This node is not a swarm manager. Worker nodes can't be used.")
        }
    }

    func service(_ name: String) throws -> Service {
        let services = state.withLock { Array($0.services.values) }
        if let known = services.first(where: { $0.id == name || $0.name == name }) { return known }
        let matches = services.filter { $0.id.hasPrefix(name) }
        guard matches.count <= 1 else { throw HTTPError(.badRequest, "service \(name) is ambiguous") }
        guard let match = matches.first else { throw HTTPError(.notFound, "service \(name) not found") }
        return match
    }

    private func write(_ service: Service, _ spec: ServiceSpec) {
        state.withLock { state in
            var service = service
            state.revision += 1
            service.version = ObjectVersion(index: state.revision)
            if service.spec != spec { service.previousSpec = service.spec }
            service.spec = spec
            let count = spec.mode?.replicated?.replicas ?? UInt64(state.nodes.count)
            service.serviceStatus = ServiceStatus(
                runningTasks: count, desiredTasks: count, completedTasks: 0, takenPorts: state.takenPorts)
            state.services[service.id] = service
            state.tasks.removeAll { $0.serviceID == service.id }
            for slot in 0..<Int(clamping: count) {
                var task = ClusterTask(
                    id: "task\(slot)\(service.name ?? "")aaaaaaaaaaaaaaa", createdAt: WallClock.now(),
                    spec: spec.taskTemplate,
                    serviceID: service.id, serviceName: service.name ?? "",
                    slot: spec.mode?.global == nil ? slot + 1 : nil,
                    nodeID: state.nodes[slot % state.nodes.count].id)
                let isBroken = spec.taskTemplate.containerSpec?.image == "broken:1"
                task.status = TaskStatus(
                    timestamp: WallClock.now(), state: isBroken ? .pending : .running,
                    message: isBroken ? "no suitable node (2 nodes: no such image)" : "started")
                state.tasks.append(task)
            }
        }
    }

    private func routes() -> Router {
        var router = Router(prefixes: ["/v{version}"])
        router.get("/_ping") { [unowned self] _ in
            let version = state.withLock { state in
                state.pings += 1
                return state.version
            }
            return HTTPResponse(.ok, headers: ["Server": "Martlet/\(version) (linux)"], body: HTTPBody("OK"))
        }
        router.get("/info") { [unowned self] _ in try .json(info()) }
        router.get("/version") { _ in
            try .json(EngineVersion(version: "0.1.0", gitCommit: "", architecture: "amd64", kernelVersion: "6.1"))
        }
        router.get("/nodes") { [unowned self] _ in
            try refuseOnWorker()
            return try .json(state.withLock { $0.nodes })
        }
        router.get("/nodes/{id}") { [unowned self] request in
            try refuseOnWorker()
            let name = try request.capture("id")
            let node = state.withLock { $0.nodes.first { $0.id == name || $0.displayName == name } }
            guard let node else { throw HTTPError(.notFound, "node \(name) not found") }
            return try .json(node)
        }
        router.post("/nodes/{id}/update") { [unowned self] request in
            let spec = try await request.decode(NodeSpec.self)
            let id = try request.capture("id")
            let isStale = state.withLock { state in
                if state.staleAnswers > 0 {
                    state.staleAnswers -= 1
                    return true
                }
                for index in state.nodes.indices where state.nodes[index].id == id {
                    state.nodes[index].spec = spec
                    if state.changesRoles { state.nodes[index].follow() }
                }
                if state.isDemotedNext { state.isManager = false }
                return false
            }
            if isStale { throw HTTPError(.internalServerError, "rpc error: update out of sequence") }
            return HTTPResponse(.ok)
        }
        router.post("/swarm/transfer") { [unowned self] request in
            let id = request.query["node"]
            state.withLock { state in
                for index in state.nodes.indices {
                    let isNext = state.nodes[index].id == id
                    state.nodes[index].managerStatus?.leader = isNext ? true : nil
                }
            }
            return HTTPResponse(.accepted)
        }
        addServices(&router)
        addJobs(&router)
        addSecrets(&router)
        addImages(&router)
        addNetworks(&router)
        addBackups(&router)
        addStacks(&router)
        router.get("/cluster/alerts") { [unowned self] _ in try .json(state.withLock { $0.alerts }) }
        router.get("/swarm") { [unowned self] _ in
            let left = state.withLock { state in
                defer { state.rotationAnswers = max(0, state.rotationAnswers - 1) }
                return state.rotationAnswers
            }
            let rotation = JSONValue.object([
                "Phase": .string("issuing"), "Waiting": .array([.string("node2aaaaaaaaaaaaaaaaaaaaa")]),
            ])
            return try .json(
                JSONValue.object([
                    "Version": .object(["Index": .integer(7)]),
                    "Spec": .object(["Name": .string("default"), "CAConfig": .object(["ForceRotate": .integer(3)])]),
                    "JoinTokens": .object(["Worker": .string("SWMTKN-1-a-w"), "Manager": .string("SWMTKN-1-a-m")]),
                    "TLSInfo": .object(["TrustRoot": .string("-----BEGIN CERTIFICATE-----\n")]),
                    "RootRotation": left > 0 ? rotation : .null,
                ]))
        }
        router.post("/swarm/update") { [unowned self] request in
            let body = try await request.decode(JSONValue.self)
            state.withLock { state in
                state.swarmUpdate = body
                if body["CAConfig"]?["ForceRotate"] == .integer(4) { state.rotationAnswers = 2 }
            }
            return HTTPResponse(.ok)
        }
        router.post("/swarm/init") { _ in try .json("node1aaaaaaaaaaaaaaaaaaaaa") }
        router.post("/swarm/join") { _ in HTTPResponse(.ok) }
        return router
    }

    private func addServices(_ router: inout Router) {
        addVersions(&router)
        router.get("/services") { [unowned self] _ in try .json(state.withLock { Array($0.services.values) }) }
        router.get("/services/{id}") { [unowned self] request in try .json(service(try request.capture("id"))) }
        router.post("/services/create") { [unowned self] request in
            let spec = try await request.decode(ServiceSpec.self)
            let id = "service\(spec.name ?? "")aaaaaaaaaaaaaaaa"
            var service = Service(id: id, createdAt: WallClock.now(), spec: spec)
            if spec.isJob { service.jobStatus = JobStatus() }
            write(service, spec)
            return try .json(JSONValue.object(["ID": .string(id)]), status: .created)
        }
        router.post("/services/{id}/update") { [unowned self] request in
            let known = try service(try request.capture("id"))
            guard request.query["version"] == "\(known.version.index)" else {
                throw HTTPError(.internalServerError, "update out of sequence")
            }
            let spec = try await request.decode(ServiceSpec.self)
            write(known, request.query["rollback"] == "previous" ? known.previousSpec ?? spec : spec)
            letOtherClientIn()
            return try .json(JSONValue.object(["Warnings": .null]))
        }
        router.delete("/services/{id}") { [unowned self] request in
            let known = try service(try request.capture("id"))
            state.withLock { $0.services[known.id] = nil }
            return HTTPResponse(.ok)
        }
        router.get("/tasks") { [unowned self] request in
            let isLeaderless = state.withLock { state in
                defer { state.leaderlessAnswers = max(0, state.leaderlessAnswers - 1) }
                return state.leaderlessAnswers > 0
            }
            if isLeaderless { throw HTTPError(.serviceUnavailable, "The swarm does not have a leader") }
            let filters = request.query["filters"] ?? ""
            let isAll = filters.isEmpty || filters.contains(StackLabel.name)
            return try .json(state.withLock { $0.tasks.filter { isAll || filters.contains($0.serviceID) } })
        }
        router.get("/services/{id}/logs") { [unowned self] request in
            let id = try service(try request.capture("id")).id
            let task = state.withLock { $0.tasks.first { $0.serviceID == id }?.id ?? "" }
            return HTTPResponse(
                .ok, headers: ["Content-Type": "application/vnd.docker.multiplexed-stream"],
                body: .stream { writer in
                    let line = Array("com.docker.swarm.task.id=\(task) hello from the service\n".utf8)
                    try await writer.write([1, 0, 0, 0, 0, 0, 0, UInt8(line.count)])
                    try await writer.write(line)
                })
        }
    }
}

extension Node {
    fileprivate mutating func follow() {
        let isManager = managerStatus != nil
        guard isManager != (spec.role == .manager) else { return }
        managerStatus =
            isManager ? nil : ManagerStatus(reachability: .reachable, address: "\(status.address ?? ""):2377")
        role = spec.role
    }
}
