import Model

/// The leader's next steps so that every node gets the role that is wished. Pure: nodes of the state and the group in,
/// steps out. A new leader continues from the same.
///
/// A manager that is to be a worker first leaves the group, then counts as a worker, then gets a certificate that says so and
/// with it stops managing. A worker that is to be a manager first gets its certificate, with which it begins to listen, then a
/// place in the group.
struct RolePlan: Equatable {
    enum Step: Equatable {
        /// The node is to ask for the certificate of what it is.
        case ask(nodeID: String)
        /// The node has a manager's certificate and is not in the group, or only a learner.
        case admit(nodeID: String, incarnation: UInt32, address: String)
        /// The node votes and has another address than the group knows.
        case move(nodeID: String, incarnation: UInt32, address: String)
        /// This manager is to be a worker: another one leads first.
        case handOver(to: String)
        /// The member is not to be in the group; with its node if the state has one.
        case expel(place: UInt64, nodeID: String?)
        /// The member is outdated. It leaves the group, and its node begins another life as a manager.
        case renew(place: UInt64, nodeID: String, incarnation: UInt32)
        /// The node has left the group: from now on it counts as a worker.
        case retire(nodeID: String)
        /// Has to wait, and for what.
        case wait(nodeID: String, reason: String)
    }

    var steps: [Step] = []
    /// Nodes that were let in and not heard of since, by id.
    var silent: [String] = []

    private let group: [GroupMember]

    /// - Parameter nodes: at least those that are in the group, and those that have a role to plan.
    init(_ nodes: [Node], _ group: [GroupMember]) {
        self.group = group
        for node in nodes { plan(node, wished: nodes) }
        // Places without a node: it was removed, or has begun a new life since.
        for member in group where !nodes.contains(where: { member.isLife(of: $0) }) && !member.isLeader {
            expel(member, for: member.nodeID)
        }
        silent = nodes.filter { node in
            // The leader is here, even where its agent does not reach its own advertise address.
            node.status.state != .ready && node.status.reason == .joined
                && !group.contains { $0.isLeader && $0.isLife(of: node) }
        }.map(\.id)
    }

    private mutating func plan(_ node: Node, wished nodes: [Node]) {
        let member = group.first { $0.isLife(of: node) }
        if node.spec.role == .worker, node.currentRole == .manager {
            guard let member else { return steps.append(.retire(nodeID: node.id)) }
            if member.isLeader { handOver(from: node, nodes) } else { expel(member, for: node.id) }
        } else if let member, member.isOutdated {
            let step = Step.renew(place: member.place, nodeID: node.id, incarnation: member.incarnation)
            remove(member, of: node.id, by: step)
        } else if !node.hasItsCertificate {
            steps.append(.ask(nodeID: node.id))
        } else if node.spec.role == .manager, member?.isVoter != true {
            steps.append(.admit(nodeID: node.id, incarnation: node.incarnation ?? 0, address: node.addressForManagers))
        } else if node.spec.role == .manager, node.status.state == .ready, let member,
            let address = node.clusterAddress,
            member.address != address
        {
            steps.append(.move(nodeID: node.id, incarnation: node.incarnation ?? 0, address: address))
        }
    }

    private mutating func handOver(from node: Node, _ nodes: [Node]) {
        let successor = group.first { member in
            member.isVoter && member.isReachable && !member.isLeader
                && nodes.contains { member.isLife(of: $0) && $0.spec.role == .manager }
        }
        if let id = successor?.nodeID {
            steps.append(.handOver(to: id))
        } else {
            steps.append(.wait(nodeID: node.id, reason: "there is no other manager that could be the leader"))
        }
    }

    private mutating func expel(_ member: GroupMember, for nodeID: String?) {
        remove(member, of: nodeID, by: .expel(place: member.place, nodeID: nodeID))
    }

    /// Takes the step if the other voters keep their quorum.
    private mutating func remove(_ member: GroupMember, of nodeID: String?, by step: Step) {
        if member.isVoter, let loss = Quorum.loss(leaving: group.filter { $0.isVoter && $0.place != member.place }) {
            steps.append(.wait(nodeID: nodeID ?? "at \(member.address)", reason: "the quorum would be lost: \(loss)"))
        } else {
            steps.append(step)
        }
    }
}

extension GroupMember {
    fileprivate func isLife(of node: Node) -> Bool { nodeID == node.id && incarnation == node.incarnation ?? 0 }
}

extension Node {
    /// Where its cluster port is; the usual port where that was never said.
    var addressForManagers: String { clusterAddress ?? "\(status.address ?? ""):2377" }
}
