import DockerAPI
package import HTTP
public import Model
package import Store

extension Node {
    /// Makes `wanted` the node's wished role. Who was a manager until it left the group comes back as another member of it.
    package mutating func wish(_ wanted: NodeRole) {
        guard wanted != spec.role else { return }
        let current = currentRole
        spec.role = wanted
        if wanted == .manager, current == .worker {
            incarnation = (incarnation ?? 0) + 1
            role = .manager
        } else {
            role = current
        }
    }

    /// Notes the certificate that the node has registered with. One from before its last change of role is on an older disk, so the node
    /// is asked to renew it. A manager becomes a new member, because that disk lacks the log and the votes of the present one.
    mutating func note(certifiedRole: NodeRole, incarnation certified: UInt32) {
        let known = incarnation ?? 0
        guard hasItsCertificate, certificate != nil,
            certified < known || certified == known && certifiedRole == .manager && currentRole == .worker
        else { return }
        certificate?.role = certifiedRole
        certificate?.incarnation = certified
        if currentRole == .manager { incarnation = known + 1 }
    }

    /// Whether what speaks for this life of it as a manager is heard: not after it ended. One that is ahead of this state may be
    /// a manager whose making this member has not learned yet.
    public func isManager(incarnation speaker: UInt32) -> Bool {
        let known = incarnation ?? 0
        return speaker > known || (speaker == known && currentRole == .manager)
    }
}

/// Reasons against a change of a node's role, in Docker's words where it has them.
package enum NodeRoleChange {
    /// Refuses to promote a node whose version could not read the managers' state.
    package static func check(promotionOf node: Node, in snapshot: Snapshot) throws(HTTPError) {
        if let reason = snapshot.refusal(
            ofNewMember: "node \(node.description.hostname)", version: node.description.protocolVersion)
        {
            throw refusal(reason)
        }
    }

    /// Refuses the demotion of a manager that relays between the others, if they would have no majority without it.
    ///
    /// - Parameter managers: those that are to stay managers besides it.
    package static func check(demotionOf node: Node, asRelayOf managers: [Node]) throws(HTTPError) {
        func areLinked(_ first: Node, _ second: Node) -> Bool {
            first.site == second.site || first.description.siteEnd?.links?[second.id] != nil
                || second.description.siteEnd?.links?[first.id] != nil
        }
        func hasMajority(relays: [Node]) -> Bool {
            managers.contains { leader in
                let near = relays.filter { areLinked(leader, $0) }
                let reached = managers.count { other in
                    areLinked(leader, other) || near.contains { areLinked($0, other) }
                }
                return reached > managers.count / 2
            }
        }
        guard !hasMajority(relays: managers), hasMajority(relays: managers + [node]) else { return }
        throw refusal(
            "the other managers reach each other only through \(node.description.hostname), so the cluster would have no leader. "
                + "Open the site-port (UDP 4787) between them, or first promote a node that all of them reach",
            .quorumLoss)
    }

    /// - Parameter managers: those that are to stay managers besides it, as the state says.
    package static func check(demotionOf node: Node, managers: Set<String>, _ group: [GroupMember]) throws(HTTPError) {
        guard !managers.isEmpty else {
            throw refusal("attempting to demote the last manager of the swarm", .lastManager)
        }
        guard group.contains(where: { $0.nodeID == node.id && $0.isVoter }) else { return }
        let rest = group.filter { $0.isVoter && $0.nodeID.map(managers.contains) ?? false }
        if let loss = Quorum.loss(leaving: rest) {
            throw refusal(
                "can't remove member from the raft: this would result in a loss of quorum (\(loss))", .quorumLoss)
        }
    }

    private static func refusal(_ words: String, _ reason: ErrorReason? = nil) -> HTTPError {
        HTTPError(.badRequest, "rpc error: code = FailedPrecondition desc = " + words, reason: reason)
    }
}

/// Whether the group can decide.
enum Quorum {
    /// Why these voters alone could decide nothing; nil if they can.
    static func loss(leaving voters: [GroupMember]) -> String? {
        let reachable = voters.count { $0.isReachable }
        guard reachable < voters.count / 2 + 1 else { return nil }
        return "\(reachable) of the \(voters.count) remaining managers are reachable"
    }
}
