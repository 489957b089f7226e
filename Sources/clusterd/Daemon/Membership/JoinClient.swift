import Channels
import HTTP
import Model
import Platform

/// Shows a token to the managers, without a certificate. Only a manager under the root that the token names sees it.
struct JoinClient: Sendable {
    /// A manager's acceptance, with the channel on which the exchange goes on. The caller closes that.
    typealias Acceptance = (channel: Channel, address: SocketAddress, answer: JoinAnswer)

    let token: JoinToken
    let remotes: [String]
    let authentication: StrangerAuthentication
    private let loop: EventLoop

    enum Limits {
        static let connect: Duration = .seconds(5)
        /// For a manager's answer.
        static let answer: Duration = .seconds(20)
        /// A join may be sent on to the leader this often.
        static let redirects = 4
        static let remotes = 32
    }

    /// A refusal that every manager would give.
    private struct FinalRefusal: Error {
        let error: HTTPError
    }

    /// - Throws: `HTTPError` 400 for an invalid token, and without an address.
    init(_ swarmRequest: SwarmJoinRequest, loop: EventLoop) throws {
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
        self.loop = loop
    }

    /// Sends the request to one manager after the other, until one accepts it.
    func send(_ request: JoinerMessage) async throws -> Acceptance {
        var failures: [(remote: String, error: HTTPError)] = []
        for remote in remotes {
            do {
                return try await send(request, to: remote)
            } catch let refusal as FinalRefusal {
                throw refusal.error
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

    private func send(_ request: JoinerMessage, to remote: String) async throws -> Acceptance {
        var target = remote
        for _ in 0..<Limits.redirects {
            let address = try ClusterLinks.parse(target)
            let channel = try await connect(to: address)
            var isAccepted = false
            defer { if !isAccepted { channel.close() } }
            let message = try await channel.closing(after: Limits.answer, loop) {
                try await channel.send(json: request)
                return try await channel.receive(json: JoinHostMessage.self)
            }
            switch message {
            case .redirect(let leader): target = leader.address
            case .refused(let reason, let isFinal):
                let refusal = HTTPError(.forbidden, reason)
                // The other managers need not see the token.
                if isFinal == true { throw FinalRefusal(error: refusal) }
                throw refusal
            case .admitted(let answer):
                isAccepted = true
                return (channel, address, answer)
            case .complete, nil:
                throw HTTPError(.badGateway, "the manager closed the connection before it responded")
            }
        }
        throw HTTPError(.badGateway, "the cluster has no stable leader at the moment. Try again")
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
