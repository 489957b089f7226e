/// A member whose disk was put back to an earlier state.
///
/// It has forgotten entries that it had acknowledged, and perhaps votes. So it never votes or accepts entries again, and the group
/// has to replace it by a new member. It still answers heartbeats: its leader may need it to stay in office until then.
extension RaftCore {
    /// Whether a heartbeat proves that this member's disk is older than what it has told the sender.
    ///
    /// A leader announces no commit beyond the entries that the member has acknowledged in the leader's term. Before such an answer,
    /// the member has made that term and these entries durable.
    func provesLostEntries(_ message: Message) -> Bool {
        guard case .heartbeat(let heartbeat) = message.body, heartbeat.commit > 0, message.term >= term else {
            return false
        }
        return message.term > term || heartbeat.commit > log.lastIndex
    }

    /// Takes a message on a member that `isOutdated`.
    mutating func receiveAsOutdated(_ message: Message) {
        guard case .heartbeat(let heartbeat) = message.body, message.term >= term else { return }
        if message.term > term { becomeFollower(term: message.term, leader: nil) }
        guard follow(message.from) else { return }
        send(.heartbeatResponse(.init(round: heartbeat.round)), to: message.from)
        send(.appendResponse(.outdated), to: message.from)
    }

    /// On a leader: the followers that have said that they are outdated.
    var outdatedFollowers: [NodeID] { leadership?.followers.filter(\.isOutdated).map(\.id) ?? [] }

    /// On a leader: the followers that have lacked a committed entry for some seconds.
    func laggingFollowers(at now: MonotonicInstant) -> [NodeID] {
        (leadership?.followers ?? []).filter {
            $0.match < $0.goal.index && now.elapsed(since: $0.goal.since) > FollowerProgress.lagPatience
        }.map(\.id)
    }
}

extension Message.AppendResponse {
    /// The response of an outdated member.
    static let outdated = Self(rejected: true, index: 0, hintIndex: .max, hintTerm: 0)
}
