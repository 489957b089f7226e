import Agent
import Channels
import Engine
import FoundationEssentials
import HTTP
import Model
import Platform
import Raft
import Registry
import Store
import TestSupport
import Testing

@testable import Daemon

/// A cluster's first manager on loopback, with everything but a daemon around it.
struct TestManager: Sendable {
    let role: ManagerRole
    let store: Store
    let raft: RaftNode
    let identity: NodeIdentity
    let credentials: CurrentCredentials
    let loops: Loops
    /// Of other nodes. No time passes for them, so that they give nobody up where the machine is busy.
    let outside: EventLoop

    /// What a manager needs of its machine: it opens the folders of an agent, which asks for a runtime.
    static let canRun = Probe.isRoot && Probe.hasProgram("runc") && Probe.hasProgram("conmon")

    /// - Parameter root: of the cluster; nil for a new one.
    static func run(under root: CertificateAuthority? = nil, _ body: (TestManager) async throws -> Void) async throws {
        let folder = try TemporaryDirectory("manager")
        // No time passes for the manager either. TLS checks its certificates against the real date.
        let loops = try Loops(time: HandClock(WallClock.now()))
        let outside = try EventLoop(name: "outside", time: HandClock())
        let (identity, authority, environment) = try await founder(in: folder.path, loops, under: root)
        let credentials = try identity.openCredentials()
        let role = try await ManagerRole.open(identity, credentials, environment, isFounder: true)
        let result: Result<Void, any Error>
        do {
            var request = SwarmInitRequest()
            // No agent speaks for the nodes that join, which would count as down after a while.
            request.spec = ClusterSpec(dispatcher: .init(heartbeatPeriod: 600_000_000_000))
            try await role.initialize(request, by: authority)
            result = .success(
                try await body(
                    TestManager(
                        role: role, store: await role.store, raft: await role.raft, identity: identity,
                        credentials: credentials, loops: loops, outside: outside)))
        } catch { result = .failure(error) }
        await role.stop()
        outside.stop()
        loops.stop()
        try result.get()
    }

    /// A node that is about to found a cluster, and what its manager needs of the daemon.
    static func founder(
        in folder: String, _ loops: Loops, under root: CertificateAuthority? = nil
    ) async throws -> (identity: NodeIdentity, authority: CertificateAuthority, environment: MembershipEnvironment) {
        var configuration = DaemonConfiguration()
        configuration.dataDirectory = folder + "/data"
        configuration.runDirectory = folder + "/run"
        for path in [configuration.dataDirectory, configuration.runDirectory] { try Files.createDirectories(path) }
        let address = try freeAddress()
        configuration.listenAddress = address
        configuration.advertiseAddress = address
        let authority = root ?? .make(clusterID: "c1")
        let identity = try NodeIdentity(
            founding: NodeAddresses(
                configuration: configuration, advertise: nil, dataPath: nil, dataPathPort: nil, towards: nil),
            clusterID: "c1", by: authority)
        let engine = try await NodeEngine.open(
            .init(
                engineID: Identifier.random(), dataDirectory: configuration.dataDirectory,
                runDirectory: configuration.runDirectory), loop: loops.agent)
        let discovery = DiscoveryNode(loop: loops.discovery)
        let environment = MembershipEnvironment(
            configuration: configuration, agent: NodeAgent(engine: engine, loop: loops.agent), loops: loops,
            identityFile: IdentityFile(dataDirectory: configuration.dataDirectory),
            api: HTTPServer(loop: loops.api) { _ in HTTPResponse(.ok) },
            containers: HTTPServer(loop: loops.cluster) { _ in HTTPResponse(.ok) },
            images: ClusterImages(engine: engine, loop: loops.cluster) { _ in 0 },
            discovery: discovery, taskSockets: TaskSockets(node: discovery),
            onFailure: { _ in })
        return (identity, authority, environment)
    }

    /// On a loopback address of its own, where no other test takes the port before it is used.
    private static func freeAddress() throws -> SocketAddress {
        let loop = try EventLoop(name: "port")
        defer { loop.stop() }
        let own = IPv4Address(127, .random(in: 1...254), .random(in: 1...254), .random(in: 1...254))
        let listener = try SocketListener(on: .ipv4(own, 0), loop: loop) { _ in }
        defer { listener.close() }
        return listener.address
    }

    var address: String { identity.advertiseAddress }

    var secrets: ClusterSecrets? { store.snapshot.all(ClusterSecrets.self).first }

    func node(_ id: String) -> Node? { store.snapshot.get(Node.self, id) }

    func write(_ body: (inout Transaction) throws -> Void) async throws {
        try await store.update(through: RaftProposer(node: raft), at: WallClock.now(), body)
    }

    func change(_ id: String, _ body: (inout Node) -> Void) async throws {
        try await write { transaction in
            var node = try #require(transaction.get(Node.self, id))
            body(&node)
            try transaction.put(node)
        }
    }

    // MARK: Other nodes

    /// The manager's answer to a node that it does not admit.
    struct Refusal: Error {
        let reason: String
        var isFinal: Bool = false
    }

    struct Joined {
        let channel: Channel
        let credentials: NodeCredentials
        var id: String { credentials.node.nodeID }
    }

    /// A node that was admitted, and is to say whether it is ready.
    func admit(
        _ nodeRole: NodeRole, at address: String = "127.0.0.1:1", key: PrivateKey = .generate(),
        version: Int = ProtocolVersion.current
    ) async throws -> Joined {
        let tokens = secrets?.joinTokens
        let token = (nodeRole == .manager ? tokens?.manager : tokens?.worker) ?? ""
        let digest = JoinToken(token)?.clusterDigest
        let channel = try await Channel.connect(
            to: ClusterLinks.parse(self.address), purpose: .join,
            authentication: StrangerAuthentication { Digest.base36($0) == digest }, loop: outside)
        try await channel.send(
            json: JoinerMessage.request(
                JoinRequest(
                    token: token, certificateRequest: Data(CertificateRequest(signedBy: key).der),
                    description: NodeDescription(
                        hostname: "new", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
                        engine: EngineDescription(engineVersion: "1"), protocolVersion: version),
                    advertiseAddress: address,
                    dataPathAddress: "127.0.0.1", availability: .active)))
        let message = try await channel.receive(json: JoinHostMessage.self)
        if case .refused(let reason, let isFinal)? = message { throw Refusal(reason: reason, isFinal: isFinal == true) }
        guard case .admitted(let answer)? = message else { throw ChannelError.truncated }
        let roots = try Certificate.all(pem: [UInt8](answer.roots.utf8))
        return Joined(
            channel: channel,
            credentials: try NodeCredentials(
                key: key, certificate: Certificate(pem: [UInt8](answer.certificate.utf8)), roots: roots))
    }

    /// The next credentials of a node, as it would ask for them.
    func renew(_ current: CurrentCredentials) async throws -> NodeCredentials {
        let endpoint = ManagerEndpoint(nodeID: identity.nodeID, address: address)
        return try await CertificateRenewal(
            current, links: ClusterLinks(current, loop: outside), managers: { [endpoint] },
            keep: { current.replace(by: $0) }
        ).renew()
    }
}

extension Loops {
    func stop() { for loop in [api, cluster, peers, agent] + discoveryWorkers.loops { loop.stop() } }
}
