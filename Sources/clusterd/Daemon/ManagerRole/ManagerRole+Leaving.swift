import ControlAPI
import Dispatcher
import DockerAPI
import HTTP
import Model
import Platform
import Raft
import Store

/// How a manager ceases to be one by itself, and what it says of the cluster meanwhile.
extension ManagerRole {
    /// Why a manager does not leave without force, as Docker words it.
    func leavingNeedsForce() -> HTTPError {
        // A manager that was promoted a moment ago may not be in its own configuration yet.
        let others = raft.status.configuration.voters.count { $0.id != raft.id }
        var text =
            "You are attempting to leave the swarm on a node that is participating as a manager. "
        if isAlone {
            text +=
                "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message."
        } else {
            text +=
                "Removing this node leaves \(max(others, 1)) managers out of \(max(others, 1) + 1). Demote it first, or use `--force` to "
                + "suppress this message: it is then demoted where the others keep their quorum."
        }
        return HTTPError(.serviceUnavailable, text, reason: ErrorReason.managerLeaves)
    }

    /// Whether this is the only manager. One that still reads the log of the others is not, though it may know of none yet.
    nonisolated var isAlone: Bool { raft.status.configuration.voters.map(\.id) == [raft.id] }

    /// Asks the leader, which may be this one, to make this node a worker. It tries again while there is no leader, or while the node
    /// changes between reading and writing: a voter that leaves without its demotion counts against the quorum.
    ///
    /// - Throws: `HTTPError` if the leader refuses, and `CancellationError`.
    func requestDemotion() async throws {
        while true {
            do {
                return try await askForDemotion()
            } catch  where HTTPError(describing: error).status.code >= 500 {
                try await time.pause(for: Self.demotionRetry)
            }
        }
    }

    private static let demotionRetry: Duration = .milliseconds(100)

    private func askForDemotion() async throws {
        let path = "/nodes/\(identity.nodeID)"
        let node = try HTTPJSON.decode(Node.self, from: try await callLeader(HTTPRequest(.get, path)))
        var spec = node.spec
        spec.role = .worker
        _ = try await callLeader(
            HTTPRequest(
                .post, path + "/update", query: [("version", "\(node.version.index)")],
                body: HTTPBody(try JSON.encode(spec))))
    }

    private func callLeader(_ request: HTTPRequest) async throws -> [UInt8] {
        let response: HTTPResponse
        switch authority() {
        case .here(let handler): response = try await handler(request)
        case .leader(let client): response = try await client.send(request)
        case .unknown: throw HTTPError(.serviceUnavailable, "the cluster has no leader")
        }
        let body = try await response.body.collect(upTo: HTTPJSON.defaultLimit)
        guard response.status.code < 300 else {
            throw HTTPError(response.status, String(decoding: body.prefix(1024), as: UTF8.self))
        }
        return body
    }

    /// Adds what a manager knows to `/info`.
    func describe(_ info: inout SystemInfo.Swarm) {
        let snapshot = store.snapshot
        info.nodes = snapshot.all(Node.self).count
        info.managers = raft.status.configuration.voters.count
        info.cluster = snapshot.all(Cluster.self).first?.shown(
            members.consensus, snapshot.all(ClusterSecrets.self).first)
        info.remoteManagers = members.endpoints().map { .init(nodeID: $0.nodeID, address: $0.address) }
        if let advice = CertificatePolicy.rootAdvice(in: snapshot, now: time.wall) { info.error = advice }
        if raft.status.leader == nil {
            info.error = "The swarm does not have a leader. It's possible that too few managers are online."
        }
        if raft.status.isDiskFull {
            info.error = "The disk of this manager is full. It accepts no new keys until there is space."
        }
        if raft.status.isOutdated {
            info.error =
                "The disk of this manager is older than before. "
                + "It does not vote, and gets the current state once a majority of the other managers is "
                + "reachable. If they are lost for good, run 'docker swarm init --force-new-cluster' here."
        }
        if let failure = raft.status.failure { info.error = "\(failure)" }
        if let divergence = raft.status.divergence {
            info.error = "This manager's state differs from the others' (\(divergence)) and is being replaced."
        }
    }
}
