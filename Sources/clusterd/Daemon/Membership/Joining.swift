import Channels
import FoundationEssentials
import HTTP
import Model
import Overlay
import Platform

/// The joining node's end of a join: finds a manager under the root that its token names, shows it the token, and becomes what
/// the certificate that it gets says.
struct Joining: Sendable {
    private let token: JoinToken
    private let remotes: [String]
    private let request: JoinRequest
    private let key: PrivateKey
    private let authentication: StrangerAuthentication
    /// Nil on a node that cannot have tunnels.
    private let site: JoiningSite?
    private let loop: EventLoop

    enum Limits {
        static let connect: Duration = .seconds(5)
        /// For a manager's answer.
        static let answer: Duration = .seconds(20)
        /// For the word that this node counts, which waits for other changes of the managers.
        static let confirmation: Duration = .seconds(45)
        /// A join may be sent on to the leader this often.
        static let redirects = 4
        static let remotes = 32
    }

    /// - Throws: `HTTPError` 400 for a token or an address that does not parse.
    init(_ swarmRequest: SwarmJoinRequest, _ configuration: DaemonConfiguration, loop: EventLoop) async throws {
        guard let token = JoinToken(swarmRequest.joinToken) else {
            throw HTTPError(
                .badRequest,
                "invalid join token. Run 'clusterctl manager token worker' on a manager and copy the whole token")
        }
        guard !swarmRequest.remoteAddresses.isEmpty, swarmRequest.remoteAddresses.count <= Limits.remotes else {
            throw HTTPError(.badRequest, "missing address of a manager to join, such as 192.0.2.1:2377")
        }
        self.token = token
        authentication = StrangerAuthentication { Digest.base36($0) == token.clusterDigest }
        remotes = swarmRequest.remoteAddresses.map {
            IPv6Address($0) != nil ? "[\($0)]:2377" : $0.contains(byte: ":") ? $0 : $0 + ":2377"
        }
        let targets = remotes.compactMap(SocketAddress.parse)
        let addresses = try NodeAddresses(
            configuration: configuration, advertise: swarmRequest.advertiseAddress,
            dataPath: swarmRequest.dataPathAddress,
            dataPathPort: nil, towards: targets.first { NodeAddresses.source(towards: $0) != nil } ?? targets.last)
        try HostNetwork.check(configuration.gatewaySubnets)
        key = PrivateKey.generate()
        site = await JoiningSite(at: addresses, configuration)
        var request = JoinRequest(
            token: token.description, certificateRequest: Data(CertificateRequest(signedBy: key).der),
            description: HostFacts.current.nodeDescription(name: configuration.name),
            advertiseAddress: "\(addresses.advertise)", dataPathAddress: "\(addresses.dataPath)",
            availability: swarmRequest.availability ?? .active)
        request.hostAddresses = HostAddresses.current.interfaces.prefix(HostNetwork.addressLimit).map(\.address)
        request.description.siteEnd = site?.end
        self.request = request
        self.loop = loop
    }

    /// Why no other manager need be asked.
    private struct End: Error {
        let error: HTTPError
    }

    /// Asks the managers one after the other. `accepted` makes the node a member, between the answer and, on a manager,
    /// its first vote.
    func run(_ accepted: (NodeIdentity) async throws -> Membership) async throws -> Membership {
        var failures: [(remote: String, error: HTTPError)] = []
        for remote in remotes {
            do {
                return try await join(at: remote, accepted)
            } catch let end as End {
                throw end.error
            } catch {
                // A refusal too: a manager that is cut off from the others takes in nobody.
                failures.append((remote, HTTPError(describing: error)))
            }
        }
        throw Self.summary(of: failures)
    }

    /// What the managers said, once if they agree.
    private static func summary(of failures: [(remote: String, error: HTTPError)]) -> HTTPError {
        let isRefused = failures.allSatisfy { $0.error.status == .forbidden }
        if isRefused, Set(failures.map { $0.error.message }).count == 1 { return failures[0].error }
        let reasons = failures.map { "\($0.remote): \($0.error.message)" }.joined(separator: "; ")
        return HTTPError(
            isRefused ? .forbidden : .serviceUnavailable, "could not join the cluster through \(reasons)")
    }

    private func join(
        at remote: String, _ accepted: (NodeIdentity) async throws -> Membership
    ) async throws -> Membership {
        var target = remote
        for _ in 0..<Limits.redirects {
            let address = try ClusterLinks.parse(target)
            let channel = try await connect(to: address)
            defer { channel.close() }
            let answer = try await channel.closing(after: Limits.answer, loop) {
                try await channel.send(json: JoinerMessage.request(request))
                return try await channel.receive(json: JoinHostMessage.self)
            }
            switch answer {
            case .redirect(let leader): target = leader.address
            case .refused(let reason, let isFinal):
                let refusal = HTTPError(.forbidden, reason)
                // The other managers would say the same. They need not see the token.
                if isFinal ?? ReleasedSentences.isInvalidJoinToken(reason) { throw End(error: refusal) }
                throw refusal
            case .admitted(let answer):
                let membership: Membership
                do {
                    var identity = try identity(answer)
                    try await site?.settle(
                        &identity, in: answer.sites, asked: (channel.peer.nodeID, address), loop: loop)
                    membership = try await accepted(identity)
                } catch {
                    try? await channel.closing(after: Limits.answer, loop) {
                        try await channel.send(json: JoinerMessage.gaveUp("\(error)"))
                        // Until it is heard.
                        _ = try await channel.receiveBytes()
                    }
                    throw End(
                        error: HTTPError(
                            .internalServerError,
                            "the cluster accepted this node, but it failed to start: \(HTTPError(describing: error).message)"
                        ))
                }
                do {
                    try await channel.closing(after: Limits.confirmation, loop) {
                        try await channel.send(json: JoinerMessage.ready)
                        try await confirm(channel)
                    }
                } catch let refusal as HTTPError where refusal.status == .forbidden {
                    do { try await membership.leave(force: true) } catch {
                        let what = "\(refusal.message). This node cannot forget the cluster: \(error)"
                        throw End(error: HTTPError(.internalServerError, what))
                    }
                    throw End(error: refusal)
                } catch {
                    // Whether this node votes already is not known: a member it is, and one that votes must stay.
                    Logger("join").warning(
                        "the manager disconnected before the join was complete", ["error": "\(error)"])
                }
                return membership
            case .complete, nil:
                throw HTTPError(.badGateway, "the manager closed the connection before it answered")
            }
        }
        throw HTTPError(.badGateway, "the cluster has no stable leader at the moment. Try again")
    }

    private func confirm(_ channel: Channel) async throws {
        switch try await channel.receive(json: JoinHostMessage.self) {
        case .complete: return
        case .refused(let reason, _): throw HTTPError(.forbidden, reason)
        case .admitted, .redirect, nil:
            throw ChannelError.truncated
        }
    }

    /// The node's new identity, after checking that the answer is for its key and of the token's root.
    private func identity(_ answer: JoinAnswer) throws -> NodeIdentity {
        NodeIdentity(
            try answer.credentials(key: key, token: token, authentication),
            advertiseAddress: request.advertiseAddress, dataPathAddress: request.dataPathAddress,
            dataPathPort: answer.dataPathPort, managers: answer.managers)
    }

    /// Connects to the manager. One with another root is told nothing, not even the token.
    private func connect(to remote: SocketAddress) async throws -> Channel {
        do {
            return try await Channel.connect(
                to: remote, purpose: .join, authentication: authentication, loop: loop, timeout: Limits.connect)
        } catch TLSError.untrusted(let reason) {
            throw HTTPError(
                .forbidden,
                "the manager at \(remote) does not belong to the cluster of the token (\(reason)). Run 'clusterctl manager token "
                    + "worker' on a manager of the right cluster to print its token. "
                    + "Tokens change when the root certificate is rotated")
        }
    }
}
