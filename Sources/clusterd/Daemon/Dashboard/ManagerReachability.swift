import HTTP
import Model
import Platform

/// Which managers are reachable. Only the leader knows that, so a follower asks it, once for all its streams of changes.
actor ManagerReachability {
    enum Limits {
        /// How long the leader's answer is used.
        static let lifetime: Duration = .seconds(2)
        static let wait: Duration = .milliseconds(500)
    }

    private let time: any TimeSource
    /// The leader's last answer, by node ID.
    private var known: [String: ManagerStatus] = [:]
    private var askedAt: Duration?

    init(time: any TimeSource) { self.time = time }

    /// This manager's own view of the group, with the leader's knowledge. Without a leader, the reachability is `unknown`.
    func completing(_ own: [String: ManagerStatus], by authority: ClusterAuthority) async -> [String: ManagerStatus] {
        switch authority {
        case .here: return own
        case .leader(let client): await refresh(from: client)
        case .unknown: (known, askedAt) = ([:], nil)
        }
        var statuses = own
        for (id, status) in own where status.leader != true {
            statuses[id]?.reachability = known[id]?.reachability ?? .unknown
            statuses[id]?.differs = known[id]?.differs ?? status.differs
        }
        return statuses
    }

    private func refresh(from leader: HTTPClient) async {
        if let askedAt, time.monotonic - askedAt < Limits.lifetime { return }
        askedAt = time.monotonic
        let request = HTTPRequest(.get, "/nodes", query: [("filters", #"{"role":["manager"]}"#)])
        // After a failure the last answer stays: a leader that is gone is noticed by the election.
        let nodes = try? await withTimeLimit(Limits.wait, on: time) {
            try await leader.send(request).decode([Node].self)
        }
        guard let nodes else { return }
        known = nodes.reduce(into: [:]) { $0[$1.id] = $1.managerStatus }
    }
}
