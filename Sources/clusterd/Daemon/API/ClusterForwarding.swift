import ControlAPI
import DockerAPI
import HTTP
import Model
import Platform

/// The calls about the cluster's state: answered by the leader, wherever they are asked.
///
/// Only the leader plans and validates, so a follower hands the whole call over and streams the answer back
/// (docs/design/README.md). While there is no leader a call waits for one, for at most `Limits.leaderWait`.
struct ClusterForwarding: Sendable {
    /// The error while there is no leader.
    private let noLeader: any Error
    private let leaderWait: Duration
    private let time: any TimeSource
    /// The manager that answers at this moment.
    private let authority: @Sendable () async throws -> ClusterAuthority

    init(
        noLeader: any Error = ClusterForwarding.noLeader, leaderWait: Duration = Limits.leaderWait,
        time: any TimeSource,
        authority: @escaping @Sendable () async throws -> ClusterAuthority
    ) {
        self.noLeader = noLeader
        self.leaderWait = leaderWait
        self.time = time
        self.authority = authority
    }

    /// The error of a leader that cannot confirm a read. The read goes to the next leader.
    struct Unconfirmed: Error, CustomStringConvertible {
        let description = "this manager is no longer the leader, or too few managers are online"
    }

    enum Limits {
        static let leaderWait: Duration = .seconds(5)
        static let leaderPoll: Duration = .milliseconds(20)
        /// Between two looks whether the leader that is to answer still is one.
        static let leaderWatch: Duration = .milliseconds(100)
    }

    func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        let deadline = time.monotonic + leaderWait
        while true {
            switch try await authority() {
            case .here(let handler):
                do { return try await handler(request) } catch is Unconfirmed { break }
            case .leader(let client) where request.peer.nodeID == nil:
                do {
                    return try await whileLeading(client) { try await HTTPProxy.forward(request, to: client) }
                } catch let error where Self.mayRepeat(request, after: error) && time.monotonic < deadline {
                    // The leader went away between two heartbeats: another will be known in a moment.
                    break
                } catch let error as HTTPError where Self.leavesItOpen(request, error) {
                    throw Self.leaderLost
                }
            case .leader, .unknown:
                // What a follower forwarded here while this node lost the leadership is not forwarded again.
                break
            }
            guard time.monotonic < deadline else { throw noLeader }
            try await time.pause(for: Limits.leaderPoll)
        }
    }

    /// Waits for the leader's answer for as long as it leads. The connection to a leader that is cut off stays open for minutes.
    private func whileLeading(
        _ client: HTTPClient, _ call: @escaping @Sendable () async throws -> HTTPResponse
    ) async throws -> HTTPResponse {
        try await withLimit(orThrow: Self.leaderLost, call) {
            repeat { try await time.pause(for: Limits.leaderWatch) } while try await isLeader(client)
        }
    }

    private func isLeader(_ client: HTTPClient) async throws -> Bool {
        if case .leader(let current) = try await authority() { current === client } else { false }
    }

    /// A read can be repeated. A change can be repeated only if it never reached a leader.
    private static func mayRepeat(_ request: HTTPRequest, after error: any Error) -> Bool {
        guard let error = error as? HTTPError, error.status == .badGateway || error.status == .gatewayTimeout else {
            return false
        }
        return request.method == .get || error.isUnsent
    }

    /// Whether a change reached a leader that gave no answer.
    private static func leavesItOpen(_ request: HTTPRequest, _ error: HTTPError) -> Bool {
        ![.get, .head].contains(request.method) && !error.isUnsent
            && (error.status == .badGateway || error.status == .gatewayTimeout)
    }

    private static let leaderLost = HTTPError(
        .badGateway,
        "the connection to the leader was lost, so the change may or may not have been made. Check before you try again."
    )

    /// As Docker says it.
    static let noLeader = HTTPError(
        .serviceUnavailable,
        "The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of "
            + "the managers are online, then try again.",
        reason: ErrorReason.noLeader)
}

/// The manager that answers for the cluster's state.
enum ClusterAuthority: Sendable {
    /// This node leads.
    case here(HTTPHandler)
    /// Another manager does; this client reaches its API over a cluster channel.
    case leader(HTTPClient)
    /// An election is going on, or there is no quorum.
    case unknown
}
