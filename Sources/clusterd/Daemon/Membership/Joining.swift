import Channels
import FoundationEssentials
import HTTP
import Model
import Overlay
import Platform

/// The joining node's end of a join: finds a manager under the root that its token names, shows it the token, and becomes what
/// the certificate that it gets says.
struct Joining: Sendable {
    private let client: JoinClient
    private let request: JoinRequest
    private let key: PrivateKey
    /// Nil on a node that cannot have tunnels.
    private let site: JoiningSite?
    private let loop: EventLoop

    enum Limits {
        /// For the word that this node counts, which waits for other changes of the managers.
        static let confirmation: Duration = .seconds(45)
    }

    /// - Throws: `HTTPError` 400 for a token or an address that does not parse.
    init(_ swarmRequest: SwarmJoinRequest, _ configuration: DaemonConfiguration, loop: EventLoop) async throws {
        client = try JoinClient(swarmRequest, loop: loop)
        if let nodeID = client.token.rejoiningNodeID {
            throw HTTPError(
                .badRequest,
                "this is a rejoin token for the node \(nodeID), but this host is not in a cluster. To join it as a new node, run "
                    + "'clusterctl manager token worker' on a manager")
        }
        let targets = client.remotes.compactMap(SocketAddress.parse)
        let addresses = try NodeAddresses(
            configuration: configuration, advertise: swarmRequest.advertiseAddress,
            dataPath: swarmRequest.dataPathAddress,
            dataPathPort: nil, towards: targets.first { NodeAddresses.source(towards: $0) != nil } ?? targets.last)
        try HostNetwork.check(configuration.gatewaySubnets)
        key = PrivateKey.generate()
        site = await JoiningSite(at: addresses, configuration)
        var request = JoinRequest(
            token: client.token.description, certificateRequest: Data(CertificateRequest(signedBy: key).der),
            description: HostFacts.current.nodeDescription(configuration),
            advertiseAddress: "\(addresses.advertise)", dataPathAddress: "\(addresses.dataPath)",
            availability: swarmRequest.availability ?? .active)
        request.hostAddresses = HostAddresses.current.interfaces.prefix(HostNetwork.addressLimit).map(\.address)
        request.description.siteEnd = site?.end
        self.request = request
        self.loop = loop
    }

    /// Asks the managers one after the other. `accepted` makes the node a member, between the answer and, on a manager,
    /// its first vote.
    func run(_ accepted: (NodeIdentity) async throws -> Membership) async throws -> Membership {
        let (channel, address, answer) = try await client.send(.request(request))
        defer { channel.close() }
        let membership: Membership
        do {
            var identity = try identity(answer)
            try await site?.settle(&identity, in: answer.sites, asked: (channel.peer.nodeID, address), loop: loop)
            membership = try await accepted(identity)
        } catch {
            try? await channel.closing(after: JoinClient.Limits.answer, loop) {
                try await channel.send(json: JoinerMessage.gaveUp("\(error)"))
                // Until it is heard.
                _ = try await channel.receiveBytes()
            }
            throw HTTPError(
                .internalServerError,
                "the cluster accepted this node, but it failed to start: \(HTTPError(describing: error).message)")
        }
        do {
            try await channel.closing(after: Limits.confirmation, loop) {
                try await channel.send(json: JoinerMessage.ready)
                try await confirm(channel)
            }
        } catch let refusal as HTTPError where refusal.status == .forbidden {
            do { try await membership.leave(force: true) } catch {
                throw HTTPError(
                    .internalServerError, "\(refusal.message). This node cannot forget the cluster: \(error)")
            }
            throw refusal
        } catch {
            // Whether this node votes already is not known: a member it is, and one that votes must stay.
            Logger("join").warning("the manager disconnected before the join was complete", ["error": "\(error)"])
        }
        return membership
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
            try answer.credentials(key: key, token: client.token, client.authentication),
            advertiseAddress: request.advertiseAddress, dataPathAddress: request.dataPathAddress,
            dataPathPort: answer.dataPathPort, managers: answer.managers)
    }
}
