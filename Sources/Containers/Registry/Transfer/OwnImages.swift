import HTTP
import Platform
import Synchronization

/// Serves this node's images to other members on its cluster port. Asks the leader whether the caller is still a member, because a
/// certificate stays valid after its node is removed.
final class OwnImages: Sendable {
    private enum Limits {
        /// How long the leader's confirmation of a member is cached.
        static let membership: Duration = .seconds(60)
        static let members = 10_000
    }

    private let routes: DistributionRoutes
    private let nodes: any ImageNodes
    private let time: any TimeSource
    /// Members by ID, with the time up to which they count as such.
    private let members = Mutex<[String: Duration]>([:])

    init(_ routes: DistributionRoutes, nodes: any ImageNodes, time: any TimeSource) {
        self.routes = routes
        self.nodes = nodes
        self.time = time
    }

    /// Answers `GET` and `HEAD` below `/v2/`.
    ///
    /// - Throws: `HTTPError` 403 for a node that was removed from the cluster.
    func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        guard let nodeID = request.peer.nodeID, try await isMember(nodeID) else {
            throw HTTPError(.forbidden, "only members of the cluster can read images here")
        }
        return try await routes.respond(to: request)
    }

    private func isMember(_ nodeID: String) async throws -> Bool {
        if let end = members.withLock({ $0[nodeID] }), time.monotonic < end { return true }
        let path = ImageRelay.membersPath + PercentCoding.encode(nodeID)
        let answer = try await nodes.askLeader(HTTPRequest(.get, path))
        switch answer.status {
        case .noContent: break
        case .notFound: return false
        default: throw HTTPError(.serviceUnavailable, "the leader did not return the list of members. Try again")
        }
        members.withLock { members in
            if members.count >= Limits.members { members = [:] }
            members[nodeID] = time.monotonic + Limits.membership
        }
        return true
    }
}
