import APIClient
import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Store

/// Finds nodes that are down or report problems, and a quorum that tolerates no further failure.
enum NodeFindings {
    static func all(in snapshot: Snapshot, _ time: inout SurveyTime) -> [Finding] {
        let nodes = snapshot.all(Node.self)
        let oldEntries = nodes.oldEntryWarnings
        let cluster = AlertLimits(snapshot)
        return nodes.flatMap { node -> [Finding] in
            let limits = cluster.with(node.spec.labels)
            if let reason = oldEntries[node.id] {
                let alert = Alert(.nodeProblem, about: node.alertObject, reason: reason)
                return [Finding(alert, of: node, snapshot)].compactMap(limits.applied)
            }
            guard !node.status.hasLeft else { return [] }
            let isDown = node.status.state == .down
            // A node reports its shutdown as a problem.
            let isExpected = isDown || node.isShuttingDown == true
            let reported = node.reportedAlerts.compactMap {
                limits.applied(to: Finding($0, of: node, snapshot, after: isExpected ? nil : .zero))
            }
            // Whoever drains a node expects it to stay down, unless the drain is part of a reboot.
            guard isDown, node.spec.availability != .drain || node.isDrainedForReboot,
                let usual = limits.delay(of: .nodeDown)
            else { return reported }
            let advice =
                node.isDrainedForReboot
                ? (
                    "Bring it back, or cancel its reboot if it is meant to be off",
                    "clusterctl node update \(node.id) --label-rm \(Label.availabilityAfterReboot)"
                )
                : ("Bring it back, or drain it if it is meant to be off", "clusterctl node drain \(node.id)")
            if let expiry = node.lockedOutAt, !time.isRecent(expiry, within: .zero) {
                let alert = Alert(
                    .nodeDown, .critical, about: node.alertObject,
                    reason: "\(node.displayName) is down, and its certificate expired at \(expiry)",
                    advice: ("To let it return, issue a token for it", node.rejoinCommand))
                return [Finding(alert, of: node, snapshot, after: usual)] + reported
            }
            let alert = Alert(
                .nodeDown, .critical, about: node.alertObject,
                reason: "\(node.displayName) is down" + (node.status.message.map { ": \($0)" } ?? ""),
                advice: advice)
            let delay = node.isRebooting ? max(usual, limits.duration(.reboot)) : usual
            return [Finding(alert, of: node, snapshot, after: delay)] + reported
        }
    }

    /// Adds a finding if managers are unreachable and the rest is the smallest majority. It covers their being down.
    static func addQuorum(of members: [GroupMember], in snapshot: Snapshot, to findings: inout [Finding]) {
        let voters = members.filter(\.isVoter)
        let lost = voters.filter { !$0.isReachable }
        let limits = AlertLimits(snapshot)
        guard !lost.isEmpty, voters.count - lost.count <= voters.count / 2 + 1,
            let usual = limits.delay(of: .quorumAtRisk)
        else { return }
        let nodes = lost.map { $0.nodeID.flatMap { snapshot.get(Node.self, $0) } }
        let names = zip(lost, nodes).map { $1?.displayName ?? $0.address }.sorted().joined(separator: ", ")
        var alert = Alert(
            .quorumAtRisk, .critical, about: .cluster,
            reason:
                "\(voters.count - lost.count) of \(voters.count) managers are reachable, so the cluster stops taking "
                + "changes if one more fails. Unreachable: \(names)",
            advice: ("Bring them back, or replace them", "clusterctl manager ls"))
        // A silence of that node then covers it. The ID stays that of the cluster.
        if nodes.count == 1, let node = nodes[0] { alert.object = node.alertObject }
        let isPlanned = nodes.allSatisfy { $0?.isRebooting == true || $0?.status.isStopped == true }
        let isDown = nodes.contains { $0?.status.state == .down }
        let reboot = nodes.map { limits.with($0?.spec.labels).duration(.reboot) }.min() ?? .zero
        // A manager that is down is known to be lost, so only a delay that a user has set applies.
        let found = Finding(alert, for: .node, after: isDown ? .zero : usual)
        var quorum = limits.applied(to: found) ?? found
        if isPlanned { quorum.delay = max(usual, reboot) }
        for index in findings.indices where findings[index].alert.kind == Alert.Kind.nodeDown.rawValue {
            if lost.contains(where: { $0.nodeID == findings[index].alert.object.id }) { quorum.cover(&findings[index]) }
        }
        findings.append(quorum)
    }
}
