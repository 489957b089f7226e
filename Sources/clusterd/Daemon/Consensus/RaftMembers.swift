import Channels
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Raft
import Store

/// The managers of the cluster as the Raft group sees them.
struct RaftMembers: MemberGroup {
    let raft: RaftNode
    let store: Store
    let links: ClusterLinks
    var whereabouts = Whereabouts()

    enum Limits {
        /// Tries to change the members while another change is under way.
        static let changes = 100
        static let changePause: Duration = .milliseconds(100)
        /// How long a member may be stuck before it sends its agents away. A slow disk does not always cost it the leadership.
        static let stall: Duration = .seconds(2)
    }

    func managerStatuses() async -> [String: ManagerStatus] {
        let status = raft.status
        var statuses: [String: ManagerStatus] = [:]
        // A promotion is complete once a quorum has it. Before that, the loss of the leader may take it back.
        for (node, member) in named(
            status.configuration.voters.filter {
                status.committedConfiguration.isVoter($0.id) || $0.id == status.leader
            })
        {
            let isLeader = member.id == status.leader
            let isOutdated = status.outdated.contains(member.id)
            let isReachable = status.reachable.contains(member.id) && !isOutdated
            var shown = ManagerStatus(
                leader: isLeader ? true : nil, reachability: isLeader || isReachable ? .reachable : .unreachable,
                address: member.address, differs: status.differing.contains(member.id) || status.isTied ? true : nil)
            shown.isOutdated = isOutdated ? true : nil
            if isReachable, status.lagging.contains(member.id) {
                shown.lag = status.followers.first { $0.id == member.id }.map {
                    status.commitIndex - min($0.match, status.commitIndex)
                }
            }
            statuses[node.id] = shown
        }
        return statuses
    }

    func managers() async -> [ManagerEndpoint] { endpoints() }

    var knowsLeader: Bool { raft.knowsLeader }
    var isLeading: Bool { raft.leadingTerm != nil }
    var isStalled: Bool { raft.stuckTime > Limits.stall && raft.status.configuration.voters.count > 2 }

    func confirmLeadership() async throws {
        let term = raft.leadingTerm
        do { _ = try await raft.readIndex() } catch let error as RaftError {
            throw HTTPError(
                .serviceUnavailable,
                "this manager is no longer the leader, or too few managers are online (\(error.message)). Try again")
        }
        guard term != nil, raft.leadingTerm == term else {
            throw HTTPError(.serviceUnavailable, "this manager is no longer the leader")
        }
    }

    func members() async -> [GroupMember] {
        let status = raft.status
        let nodes = store.snapshot.managers
        let all = Set(status.configuration.voters + status.configuration.outgoing + status.configuration.learners)
        return all.sorted { ($0.id, $0.address) < ($1.id, $1.address) }.map { member in
            let owner = nodes.lazy.compactMap { node in
                member.id.incarnation(of: node.id).map { (node.id, $0) }
            }.first
            let isOutdated = status.outdated.contains(member.id)
            return GroupMember(
                place: member.id.value, nodeID: owner?.0, incarnation: owner?.1 ?? 0, address: member.address,
                isVoter: status.configuration.isVoter(member.id),
                isReachable: member.id == raft.id || status.reachable.contains(member.id) && !isOutdated,
                hasAnswered: member.id == raft.id || status.followers.contains { $0.id == member.id && $0.match > 0 },
                isLeader: member.id == raft.id && status.role == .leader, isOutdated: isOutdated)
        }
    }

    var consensus: ConsensusSettings {
        let settings = raft.settings
        return ConsensusSettings(
            snapshotInterval: settings.snapshotAfterEntries, keepOldSnapshots: 0,
            logEntriesForSlowFollowers: settings.trailingEntries,
            electionTick: Int(settings.shortestElectionTimeout / settings.heartbeatInterval), heartbeatTick: 1)
    }

    // MARK: Changes

    /// A voter that is not there could cost the quorum, so it must answer first.
    func addMember(nodeID: String, incarnation: UInt32, address: String) async throws {
        do {
            let channel = try await links.open(.raft, to: address, expecting: nodeID)
            defer { channel.close() }
            guard channel.peer.incarnation == incarnation else {
                throw ChannelError.wrongPeer(expected: "incarnation \(incarnation)", found: "\(channel.peer)")
            }
        } catch {
            throw HTTPError(
                .badRequest,
                "the new manager does not respond at its advertise address \(address) (\(error)). Use --advertise-addr with an "
                    + "address at which the other managers can reach it")
        }
        let member = Member(id: NodeID(of: nodeID, incarnation: incarnation), address: address)
        try await change {
            do {
                try await raft.addVoter(member)
            } catch  where raft.status.configuration.voters.contains(member) {
                // Somebody else asked for the same.
            }
        }
    }

    func removeMember(place: UInt64) async throws {
        let id = NodeID(place)
        try await change {
            guard raft.status.configuration.contains(id) else { return }
            do {
                try await raft.removeVoter(id)
            } catch let error as RaftError where error.code == .invalidChange {
                guard raft.status.configuration.contains(id) else { return }
                throw error
            }
        }
    }

    func transferLeadership(to nodeID: String?) async throws {
        let target = try nodeID.map { wanted in
            guard let member = named(raft.status.configuration.voters).first(where: { $0.node.id == wanted }) else {
                throw HTTPError(.badRequest, "node \(wanted) is a worker. Only a manager can be the leader")
            }
            return member.member.id
        }
        try await raft.transferLeadership(to: target)
    }

    /// Waits out other changes of the members.
    private func change(_ body: () async throws -> Void) async throws {
        try await Self.change(by: links.loop.time, body)
    }

    /// - Throws: what `body` throws, and `HTTPError` 503 because of `RaftError.Code.changeInProgress` where that lasts.
    static func change(by time: any TimeSource, _ body: () async throws -> Void) async throws {
        var cause: RaftError?
        for _ in 0..<Limits.changes {
            do {
                return try await body()
            } catch let error as RaftError where error.code == .changeInProgress {
                cause = error
                try await time.sleep(for: Limits.changePause)
            }
        }
        throw HTTPError(
            .serviceUnavailable, "another change of the managers is still in progress. Try again later", cause: cause)
    }

    // MARK: Nodes of members

    /// All managers, the leader first. This one is last while its disk hangs.
    func endpoints() -> [ManagerEndpoint] {
        let status = raft.status
        let all = named(status.configuration.voters)
        let last = isStalled ? raft.id : nil
        let rank = { (member: Member) in member.id == status.leader ? 0 : member.id == last ? 2 : 1 }
        return whereabouts.corrected(
            all.sorted { rank($0.member) < rank($1.member) }
                .map { ManagerEndpoint(nodeID: $0.node.id, address: $0.member.address) })
    }

    /// The manager that leads, as far as this one knows.
    func leader() -> ManagerEndpoint? {
        guard let leader = raft.status.leaderMember, let (node, member) = named([leader]).first else { return nil }
        return ManagerEndpoint(nodeID: node.id, address: member.address)
    }

    /// Members with the nodes that they are. A member may be ahead of what this state knows of its node.
    private func named(_ members: [Member]) -> [(node: Node, member: Member)] {
        let nodes = store.snapshot.managers
        return members.compactMap { member in
            nodes.first { member.id.incarnation(of: $0.id) != nil }.map { ($0, member) }
        }
    }
}
