import APIClient
import HTTP
import Model

/// The nodes and services of a cluster at one moment.
struct ClusterHealth: Sendable {
    var nodes: [Node]
    var services: [Service]

    /// The ways in which the cluster is worse off than `before`. What was broken then does not count, except the restarted node.
    func regressions(since before: ClusterHealth, restarted: String? = nil) -> [String] {
        let served = Set(before.nodes.filter { $0.isInService || $0.id == restarted }.map(\.id))
        let lost = nodes.filter { served.contains($0.id) && !$0.isInService }.map { node in
            "node \(node.displayName) is \(node.status.state == .ready ? "unreachable" : node.status.state.rawValue)"
        }
        let running = Dictionary(before.services.map { ($0.id, $0.serviceStatus?.runningTasks ?? 0) }) { $1 }
        return lost
            + services.compactMap { service in
                guard !service.spec.isJob, let status = service.serviceStatus else { return nil }
                let expected = min(running[service.id] ?? 0, status.desiredTasks)
                guard status.runningTasks < expected else { return nil }
                return "service \(service.name ?? service.id) runs \(status.runningTasks) of \(expected) tasks"
            }
    }

    /// Whether more than half of the managers are reachable without this node.
    func keepsQuorum(without node: Node) -> Bool {
        let managers = nodes.filter { $0.managerStatus != nil }
        return managers.count { $0.id != node.id && $0.managerStatus?.reachability == .reachable } > managers.count / 2
    }

    /// The node to restart next: those out of service, then the managers with the leader last, then the workers.
    func next(among ids: Set<String>) -> Node? {
        let rank = { (node: Node) in node.isInService ? node.managerStatus.map { $0.leader == true ? 2 : 1 } ?? 3 : 0 }
        return nodes.filter { ids.contains($0.id) }.min { (rank($0), $0.displayName) < (rank($1), $1.displayName) }
    }
}

extension Node {
    /// Whether the node is ready, and reachable if it is a manager.
    var isInService: Bool {
        status.state == .ready && (currentRole == .worker || managerStatus?.reachability == .reachable)
    }
}
