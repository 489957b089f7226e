import Agent
import Channels
import HTTP
import Manager
import Model
import Platform
import Raft
import Store

/// A manager's end of a join channel: admits a node that shows a token, and gives it the certificate that it asks for.
struct JoinHost: Sendable {
    private let manager: ManagerRole
    private let loop: EventLoop
    private let log = Logger("join")

    enum Limits {
        /// From the handshake to the node's request.
        static let request: Duration = .seconds(10)
        /// From there to the end, the node's own beginning included.
        static let join: Duration = .seconds(60)
    }

    init(manager: ManagerRole, loop: EventLoop) {
        self.manager = manager
        self.loop = loop
    }

    func serve(_ channel: Channel) async {
        do {
            let first = try await channel.closing(after: Limits.request, loop) {
                try await channel.receive(json: JoinerMessage.self)
            }
            let timer = loop.schedule(after: Limits.join) { channel.close() }
            defer { timer.cancel() }
            switch first {
            case .request(let request): try await admit(request, from: channel)
            case .rejoin(let request): try await readmit(request, from: channel)
            case .ready, .gaveUp, nil: throw HTTPError(.badRequest, "expected a join request")
            }
        } catch {
            log.warning("rejected a joining node", ["error": "\(error)"])
            let refusal = HTTPError(describing: error)
            try? await channel.send(
                json: JoinHostMessage.refused(refusal.message, isFinal: refusal.status == .forbidden))
        }
    }

    private func admit(_ given: JoinRequest, from channel: Channel) async throws {
        var request = given
        if channel.peer.role != .manager {
            request.neighbour = request.isFromNeighbour(at: channel.origin) ? manager.identity.nodeID : nil
        }
        if let leader = try await otherLeader() {
            let hasSites = await manager.siteMap() != nil
            if request.neighbour == nil || hasSites, channel.peer.role != .manager {
                return try await relay(.request(request), from: channel, to: leader)
            }
            try await channel.send(json: JoinHostMessage.redirect(leader))
            return
        }
        // The id is drawn here and the role is that of the token, never what the node says of itself.
        let (node, answer) = try await manager.admit(request)
        let address = manager.store.snapshot.get(Node.self, node.nodeID)?.clusterAddress ?? request.advertiseAddress
        try await channel.send(json: JoinHostMessage.admitted(answer))
        switch try await channel.receive(json: JoinerMessage.self) {
        case .ready: break
        case .gaveUp(let reason):
            try await manager.giveBack(node)
            return log.warning(
                "a node failed to start after it was accepted",
                ["node": node.nodeID, "error": Terminal.harmless(String(reason.prefix(500)))])
        case .request, .rejoin, nil:
            // It may have written down who it is: where it never registers, it is forgotten (`RoleLoop`).
            throw HTTPError(.badRequest, "the joining node disconnected before it was ready")
        }
        if node.role == .manager, try await !addMember(node, at: address) {
            guard await votes(node) else { return }
        }
        try await channel.send(json: JoinHostMessage.complete)
        log.info("node joined", ["node": node.nodeID, "role": node.role.word, "address": address])
    }

    /// Gives a worker with a rejoin token a new certificate. Nothing else about the node changes.
    private func readmit(_ request: RejoinRequest, from channel: Channel) async throws {
        if let leader = try await otherLeader() {
            if channel.peer.role != .manager { return try await relay(.rejoin(request), from: channel, to: leader) }
            return try await channel.send(json: JoinHostMessage.redirect(leader))
        }
        let (node, answer) = try await manager.readmit(request)
        log.warning(
            "a rejoin token was used", ["node": node.nodeID, "from": channel.origin.map { "\($0)" } ?? "unknown"])
        try await channel.send(json: JoinHostMessage.admitted(answer))
        // Until the node has stored the certificate, the state must go on saying that its last one has expired.
        guard case .ready? = try await channel.receive(json: JoinerMessage.self) else { return }
        let certificate = try Certificate(pem: Array(answer.certificate.utf8))
        try await manager.note(certificate, roots: answer.roots, of: node)
        try await channel.send(json: JoinHostMessage.complete)
    }

    /// Passes a join on to the leader, which a node of another site may not reach.
    private func relay(_ request: JoinerMessage, from channel: Channel, to leader: ManagerEndpoint) async throws {
        let onward = try await manager.links.open(.join, to: leader.address, expecting: leader.nodeID)
        defer { onward.close() }
        try await onward.closing(after: Limits.join, loop) {
            try await onward.send(json: request)
            while let answer = try await onward.receive(json: JoinHostMessage.self) {
                try await channel.send(json: answer)
                guard case .admitted = answer, let reply = try await channel.receive(json: JoinerMessage.self) else {
                    return
                }
                try await onward.send(json: reply)
            }
        }
    }

    /// The leader if it is another manager; nil if a quorum has confirmed this one. The node does not repeat a refused join, so this
    /// waits during an election or a stall of the disk.
    private func otherLeader() async throws -> ManagerEndpoint? {
        typealias Limits = ClusterForwarding.Limits
        let deadline = loop.time.monotonic + Limits.leaderWait
        while true {
            do {
                if let leader = try await manager.otherLeader() { return leader }
                // A manager that is cut off from the others may not know the newest tokens, and the node would ask no other one.
                try await manager.members.confirmLeadership()
                return nil
            } catch  where loop.time.monotonic < deadline {
                try await loop.time.pause(for: Limits.leaderPoll)
            }
        }
    }

    /// Waits until the node votes. False where that takes too long or another manager leads: the node gets its vote all the same.
    private func votes(_ node: PeerIdentity) async -> Bool {
        let members = manager.members
        var isVoter: Bool { members.raft.status.configuration.isVoter(NodeID(of: node)) }
        _ = try? await loop.time.poll(every: RaftMembers.Limits.changePause, within: Limits.join) {
            isVoter || !members.isLeading
        }
        return isVoter
    }

    /// False if it is not known yet whether the node votes: whoever leads goes on until it does (`RoleLoop`).
    private func addMember(_ node: PeerIdentity, at address: String) async throws -> Bool {
        do {
            try await manager.members.addMember(nodeID: node.nodeID, incarnation: 0, address: address)
            return true
        } catch  where Self.isOpen(after: error) {
            log.warning("it is unknown whether a node became a voter", ["node": node.nodeID, "error": "\(error)"])
            return false
        } catch {
            // It is told only once that is so: what was let in and does not come would stay for ever.
            do {
                try await manager.giveBack(node)
            } catch let failure {
                log.warning(
                    "a node is accepted although its join failed", ["node": node.nodeID, "error": "\(failure)"])
                return false
            }
            throw error
        }
    }
}

extension JoinHost {
    /// Whether a node may still get its vote, by this leader or the next, although an attempt failed.
    static func isOpen(after error: any Error) -> Bool {
        let cause = (error as? RaftError) ?? ((error as? HTTPError)?.cause as? RaftError)
        guard let cause else { return false }
        return switch cause.code {
        case .timedOut, .stopped, .notLeader, .droppedByNewLeader, .changeInProgress: true
        default: false
        }
    }
}
