import APIClient
import ControlAPI
import Dispatcher
import Model
import Platform
import Store

/// Finds nodes that answer heartbeats and do not work: broken paths, second machines of a node, and managers with an older disk.
struct MemberFindings {
    private static let namedPeers = 5

    let snapshot: Snapshot

    func all(_ reports: ClusterSurvey.Reports) -> [Finding] {
        let limits = AlertLimits(snapshot)
        let broken = paths(reports.brokenPaths.peers(at: reports.now)) { node, peers in
            Alert(
                .pathBroken, .critical, about: node.alertObject,
                reason: "containers on \(node.displayName) cannot reach those on \(peers)",
                advice: ("Find the closed port or the missing route", "clusterctl doctor"))
        }
        let narrow = paths(reports.narrowPaths.peers(at: reports.now)) { node, peers in
            Alert(
                .pathBroken, .critical, about: node.alertObject, key: "large-packets",
                reason: "large packets between containers on \(node.displayName) and those on \(peers) are lost, so "
                    + "connections open and then hang",
                advice: (
                    "Lower the MTU of these hosts' interfaces. This command finds a working size", "clusterctl doctor"
                ))
        }
        let ofNodes = broken + narrow + reports.members.compactMap(outdated)
        return ofNodes.compactMap { node, alert in
            limits.with(node.spec.labels).applied(to: Finding(alert, of: node, snapshot))
        } + reports.excluded.compactMap { limits.applied(to: finding(of: $0)) }
    }

    /// One alert for all paths of a node. The node with the most broken paths comes first, because its firewall is the likely cause.
    ///
    /// - Parameter alert: makes the alert from a node and the names of its peers.
    private func paths(_ reported: [String: Set<String>], alert: (Node, String) -> Alert) -> [(Node, Alert)] {
        var nodes: [String: Node] = [:]
        for id in reported.keys {
            // Other alerts are about nodes that are down, and nothing is wrong with one that reboots.
            guard let node = snapshot.get(Node.self, id), node.status.state != .down, node.isShuttingDown != true
            else { continue }
            nodes[id] = node
        }
        let ranked = nodes.values.sorted {
            (reported[$1.id]?.count ?? 0, $0.displayName, $0.id) < (reported[$0.id]?.count ?? 0, $1.displayName, $1.id)
        }
        return ranked.compactMap { node in
            nodes[node.id] = nil
            let peers = (reported[node.id] ?? []).compactMap { nodes[$0]?.displayName }.sorted()
            guard !peers.isEmpty else { return nil }
            let rest = peers.count - Self.namedPeers
            let names = peers.prefix(Self.namedPeers).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
            return (node, alert(node, names))
        }
    }

    private func outdated(_ member: GroupMember) -> (Node, Alert)? {
        guard member.isOutdated, let node = member.nodeID.flatMap({ snapshot.get(Node.self, $0) }) else { return nil }
        let alert = Alert(
            .nodeProblem, .critical, about: node.alertObject, key: "outdated",
            reason:
                "the manager \(node.displayName) has an older disk than before, and does not vote. "
                + "It gets the current state automatically once a majority of the other managers is reachable",
            advice: ("Bring those managers back", "clusterctl manager ls"))
        return (node, alert)
    }

    private func finding(of machine: ExcludedMachine) -> Finding {
        let advice = "To make it a separate node, run 'clusterctl leave --force' there, and join it again"
        guard let node = snapshot.get(Node.self, machine.nodeID) else {
            let reason = "the machine at \(machine.address) is a former manager, and starts nothing. \(advice)"
            return Finding(Alert(.nodeProblem, about: .cluster, key: reason, reason: reason), for: .node)
        }
        let reason = "the machine at \(machine.address) is a copy of \(node.displayName), and starts nothing. \(advice)"
        return Finding(Alert(.nodeProblem, about: node.alertObject, key: reason, reason: reason), of: node, snapshot)
    }
}
