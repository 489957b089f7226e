import Channels
import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import clusterctl

/// Three mock managers with TLS on the same port of their own loopback addresses, and a home directory with the context `prod`.
final class ContextManagers: Sendable {
    /// How a host behaves.
    struct Host: Sendable {
        var clusterID = "c1"
        var isManager = true
        var error = ""
        /// It closes the connection after it has received a request for keys.
        var dropsRequests = false
    }

    private struct State {
        var hosts = [Host](repeating: Host(), count: 3)
        var servers: [HTTPServer] = []
        var port: UInt16 = 0
        var requests: [String] = []
    }

    let home: TemporaryDirectory
    private let loop: EventLoop
    private let network = "127.\(Int.random(in: 1...254)).\(Int.random(in: 1...254))"
    private let state = Mutex(State())

    private init() throws {
        home = try TemporaryDirectory("home")
        loop = try EventLoop(name: "managers")
    }

    /// The context has the first host, and has been used once.
    static func run(_ body: (ContextManagers) async throws -> Void) async throws {
        let managers = try ContextManagers()
        defer { managers.loop.stop() }
        let authority = CertificateAuthority.make(clusterID: "c1")
        try Files.write(managers.home.file("ca.pem"), authority.root.pem)
        for index in 0..<3 { try managers.start(index, under: authority) }
        _ = await managers.ctl(
            "context", "create", "prod", "--use", "--host", managers.host(0), "--tls-ca", managers.home.file("ca.pem"))
        #expect(await managers.ctl("node", "ls").error.isEmpty)
        let result: Result<Void, any Error>
        do { result = .success(try await body(managers)) } catch { result = .failure(error) }
        for index in 0..<3 { await managers.stop(index) }
        try result.get()
    }

    func host(_ index: Int) -> String { "tcp://\(address(index)):\(state.withLock { $0.port })" }

    func change(_ index: Int, _ body: (inout Host) -> Void) { state.withLock { body(&$0.hosts[index]) } }

    func stop(_ index: Int) async { await state.withLock { $0.servers[index] }.shutdown(within: .zero) }

    /// The requests since the last call, as `INDEX METHOD`, apart from those for `/_ping`, `/info` and `/nodes`.
    func takeRequests() -> [String] { state.withLock { exchange(&$0.requests, with: []) } }

    func ctl(_ words: String...) async -> (status: Int32, output: String, error: String) {
        let recording = RecordingConsole()
        let status = await Clusterctl.run(words, environment: ["HOME": home.path], console: recording.console)
        return (status, recording.output, recording.error)
    }

    /// A connection that lasts for several requests, as that of `clusterctl dashboard`.
    func connection(_ console: Console) throws -> DaemonConnection {
        let environment = ["HOME": home.path]
        return try DaemonConnection(
            to: Destination.resolve(Arguments(path: []), environment), scope: .cluster, environment: environment,
            console: console, isInteractive: false, loop: loop)
    }

    static func node(_ name: String, address: String, label: String? = nil) -> Node {
        Node(
            id: name, createdAt: .zero, spec: NodeSpec(labels: label.map { ["martlet.ssh": $0] }, role: .manager),
            description: NodeDescription(
                hostname: name, platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
                engine: EngineDescription(engineVersion: "1")), status: NodeStatus(state: .ready, address: address),
            managerStatus: ManagerStatus(reachability: .reachable, address: address + ":2377"))
    }

    private func address(_ index: Int) -> String { "\(network).\(index + 1)" }

    private func start(_ index: Int, under authority: CertificateAuthority) throws {
        let key = PrivateKey.generate()
        let context = try TLSContext.apiServer(
            key: key, chain: [authority.issueServer(for: key, name: "h", of: "c1", places: [address(index)])],
            clientRoots: [authority.root])
        let server = HTTPServer(loop: loop) { [self] in try respond(to: $0, at: index) }
        let wanted = try #require(SocketAddress.parse("\(address(index)):\(state.withLock { $0.port })"))
        let bound = try server.listen(on: wanted) { stream in
            let secured = try await TLSStream.handshake(over: stream, context, within: .seconds(60), on: stream.loop)
            return (secured, HTTPPeer(entrance: .secured(secured.peer)))
        }
        state.withLock { state in
            state.servers.append(server)
            state.port = bound.port ?? 0
        }
    }

    private func respond(to request: HTTPRequest, at index: Int) throws -> HTTPResponse {
        let (hosts, server) = state.withLock { ($0.hosts, $0.servers[index]) }
        if request.path.hasSuffix("/_ping") { return .text("OK") }
        if request.path.hasSuffix("/info") { return try .json(info(of: hosts[index], at: index)) }
        if request.path.hasSuffix("/nodes") {
            return try .json(
                hosts.indices.filter { hosts[$0].isManager }.map { Self.node("n\($0)", address: address($0)) })
        }
        state.withLock { $0.requests.append("\(index) \(request.method)") }
        if hosts[index].dropsRequests { server.abort { _ in true } }
        return try .json(true)
    }

    private func info(of host: Host, at index: Int) -> SystemInfo {
        var swarm = SystemInfo.Swarm()
        swarm.nodeID = "n\(index)"
        swarm.localNodeState = .active
        swarm.controlAvailable = host.isManager
        swarm.error = host.error
        if host.isManager {
            swarm.cluster = Cluster(
                id: host.clusterID, createdAt: .zero, spec: ClusterSpec(), dataPathPort: 4789, defaultAddressPool: [],
                subnetSize: 24)
        }
        return SystemInfo(
            id: "", name: "", containers: 0, containersRunning: 0, containersStopped: 0, images: 0, systemTime: .zero,
            cgroupVersion: "2", kernelVersion: "", operatingSystem: "", osVersion: "", architecture: "", ncpu: 1,
            memTotal: 1, rootDirectory: "", serverVersion: "", runtime: "runc", runtimePath: "", swarm: swarm)
    }
}
