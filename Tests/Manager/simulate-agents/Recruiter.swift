import Channels
import Daemon
import FoundationEssentials
import HTTP
import Model
import Platform
import Synchronization

/// Has simulated nodes join as real ones do: by a token, with a certificate for a key of their own.
final class Recruiter: Sendable {
    struct Member: Sendable {
        let credentials: NodeCredentials
        let registration: Registration
        let managers: [ManagerEndpoint]
    }

    private let token: JoinToken
    /// The leader, as far as known.
    private let manager: Mutex<SocketAddress>
    private let loop: EventLoop

    init(token: String, manager: String, loop: EventLoop) throws {
        guard let token = JoinToken(token), let manager = SocketAddress.parse(manager) else {
            throw HTTPError(.badRequest, "no join token, or no manager's address")
        }
        self.token = token
        self.manager = Mutex(manager)
        self.loop = loop
    }

    /// Throws if the manager does not lead. The next attempt goes to the leader.
    func join(as number: Int) async throws -> Member {
        let key = PrivateKey.generate()
        // Of the networks for benchmarks (RFC 2544): nobody is there.
        let address = IPv4Address(198, 18, 0, 1).advanced(by: number).description
        let description = NodeDescription(
            hostname: "agent\(number + 1)", platform: .init(architecture: "x86_64", os: "linux"),
            resources: Resources(nanoCPUs: 64_000_000_000, memoryBytes: 256 << 30),
            engine: EngineDescription(engineVersion: "simulated"), protocolVersion: ProtocolVersion.current)
        let request = JoinRequest(
            token: token.description, certificateRequest: Data(CertificateRequest(signedBy: key).der),
            description: description, advertiseAddress: "\(address):2377", dataPathAddress: address,
            availability: .active)
        let digest = token.clusterDigest
        let authentication = StrangerAuthentication { Digest.base36($0) == digest }
        let channel = try await Channel.connect(
            to: manager.withLock { $0 }, purpose: .join, authentication: authentication,
            loop: loop, timeout: .seconds(30))
        defer { channel.close() }
        try await channel.send(json: JoinerMessage.request(request))
        let reply = try await channel.receive(json: JoinHostMessage.self)
        if case .redirect(let leader)? = reply, let address = SocketAddress.parse(leader.address) {
            manager.withLock { $0 = address }
        }
        guard case .admitted(let answer)? = reply else {
            throw HTTPError(.forbidden, "the manager did not let agent \(number + 1) in")
        }
        try await channel.send(json: JoinerMessage.ready)
        _ = try await channel.receive(json: JoinHostMessage.self)
        return Member(
            credentials: try answer.credentials(key: key, token: token, authentication),
            registration: Registration(
                description: description, dataPathAddress: address, clusterAddress: "\(address):2377", statuses: []),
            managers: answer.managers)
    }
}
