import Model
import Planning
import Platform
import Store

/// Which nodes are heard of in a leader's term. Pure.
struct Liveness {
    /// From one node's heartbeat to that of another, on average: with more than 2,000 nodes each speaks less often than every 2 s. Both ends
    /// together work 0.4 ms for each.
    static let spacing: Duration = .milliseconds(1)

    /// For how long at most nodes that were there before the term are waited for, while others of them come back.
    static let longestReturn: Duration = .seconds(300)

    /// The grace of the nodes of a site that are all silent. The link to a site fails more often than all of its hosts do, and their tasks
    /// still run then.
    static let siteGrace: Duration = .seconds(60)

    /// Added to the grace of a node that has never registered. It has to start its agent, and while many nodes join, its connection may
    /// wait 20 s for a handshake (`HandshakeQueue`). It has no tasks that wait for a replacement.
    static let joinGrace: Duration = .seconds(30)

    private struct Word {
        let time: Duration
        /// From it to the node's next one.
        var period: Duration
        /// The period that the node was told last. It applies from its next heartbeat on, or at once if the node was slow to begin its wait.
        var next: Duration
        /// False for a node that has yet to speak.
        var isHeard = true
    }

    private struct Look: Equatable {
        let state: NodeState
        let hasLeft: Bool
        let isStopped: Bool
        let isJoining: Bool
        let site: String?
    }

    private let begin: Duration
    /// Nodes that were up at the beginning of the term and were not heard of since, and when the last one was.
    private var awaited: Set<String>
    private var lastReturn: Duration?
    private var words: [String: Word] = [:]
    /// The number of registrations that the leader is storing, by node ID.
    private var registering: [String: Int] = [:]
    private var nodes = Projection<Node, Look> {
        Look(
            state: $0.status.state, hasLeft: $0.status.hasLeft, isStopped: $0.status.isStopped,
            isJoining: $0.status.reason == .joined, site: $0.site)
    }
    /// How often nodes are to speak, as of the last look.
    private(set) var period: Duration

    /// The number of nodes, as of the last look.
    var nodeCount: Int { nodes.entries.count }

    /// - Parameter begin: of the term.
    init(_ snapshot: Snapshot, begin: Duration) {
        self.begin = begin
        awaited = Set(snapshot.all(Node.self).lazy.filter { $0.status.state != .down }.map(\.id))
        period = Self.period(snapshot)
    }

    mutating func heard(_ nodeID: String, at now: Duration) {
        if awaited.remove(nodeID) != nil { lastReturn = now }
        let last = words[nodeID]
        words[nodeID] = Word(time: now, period: last?.period ?? period, next: last?.next ?? period)
    }

    /// Suspends the node's grace: an agent sends no heartbeats until the leader has stored and confirmed its registration.
    mutating func beginRegistration(of nodeID: String, at now: Duration) {
        registering[nodeID, default: 0] += 1
        heard(nodeID, at: now)
    }

    /// Starts the node's grace again, whether or not the registration was stored.
    mutating func endRegistration(of nodeID: String, at now: Duration) {
        registering[nodeID] = registering[nodeID].flatMap { $0 > 1 ? $0 - 1 : nil }
        heard(nodeID, at: now)
    }

    /// Notes that the node is told the present period, in answer to a heartbeat.
    mutating func told(_ nodeID: String) {
        guard var word = words[nodeID] else { return }
        (word.period, word.next) = (word.next, period)
        words[nodeID] = word
    }

    /// Whether a node that was up at the beginning of the term has not been heard of, and may still be looking for the leader.
    func isAwaitingNodes(at now: Duration) -> Bool {
        !awaited.isEmpty && now - begin <= DispatchLimits.newLeaderGrace(heartbeat: period)
    }

    func hasHeard(of nodeID: String) -> Bool { words[nodeID]?.isHeard == true }

    /// The nodes that were silent for the whole grace, and those that are heard after all, say because they registered while they were
    /// being marked down, or unknown. A node that has announced its stop has a longer grace, and returns only by registering. The ready
    /// nodes of a site that is silent as a whole are cut off, and count as silent only after `siteGrace`.
    ///
    /// - Parameter isConnected: whether the node has a session.
    mutating func look(
        _ snapshot: Snapshot, at now: Duration, isConnected: (String) -> Bool
    ) -> (silent: [Node], cutOff: [Node], back: [Node]) {
        period = Self.period(snapshot)
        nodes.follow(snapshot)
        if words.count > nodes.entries.count {
            let present = Set(nodes.entries.lazy.map(\.id))
            words = words.filter { present.contains($0.key) }
        }
        var (silent, cutOff, back): ([Node], [Node], [Node]) = ([], [], [])
        var lostSites: Set<String?>?
        for node in nodes.entries {
            let (id, state) = (node.id, node.value.state)
            if node.value.isStopped, now - (words[id]?.time ?? begin) <= DispatchLimits.plannedStopGrace { continue }
            if state != .down, words[id] == nil, !awaited.contains(id) {
                // It was let in during the term, and has yet to register.
                words[id] = Word(time: now, period: period, next: period, isHeard: false)
            } else if isSilent(id, at: now) {
                if registering[id] != nil || node.value.isJoining && !isSilent(id, at: now - Self.joinGrace) {
                    continue
                }
                guard state != .down, let silentNode = snapshot.get(Node.self, id) else { continue }
                let lost = lostSites ?? silentSites(at: now)
                lostSites = lost
                if !lost.contains(node.value.site) {
                    silent.append(silentNode)
                } else if state == .ready {
                    cutOff.append(silentNode)
                }
            } else if state != .ready, !node.value.hasLeft, !node.value.isStopped, isConnected(id) {
                if let node = snapshot.get(Node.self, id) { back.append(node) }
            }
        }
        return (silent, cutOff, back)
    }

    /// The sites of several nodes that have all missed a heartbeat, for less than `siteGrace`. None in a cluster with one site.
    private func silentSites(at now: Duration) -> Set<String?> {
        let sites = Dictionary(grouping: nodes.entries.filter { $0.value.state != .down }, by: \.value.site)
        guard sites.count > 1 else { return [] }
        let silent = sites.filter { _, members in
            let silence = now - (members.compactMap { words[$0.id]?.time }.max() ?? begin)
            return members.count > 1 && silence > period * 1.5 && silence < Self.siteGrace
        }
        return Set(silent.keys)
    }

    /// The time after the last `look` until a node can be silent for its whole grace; nil if all are down and without a session.
    func timeToNextLook(at now: Duration, isConnected: (String) -> Bool) -> Duration? {
        nodes.entries.compactMap { node in
            guard node.value.state != .down || isConnected(node.id) else { return nil }
            guard node.value.state == .ready, !node.value.isStopped, let word = words[node.id] else { return .zero }
            // The period of a node may get shorter with its next heartbeat.
            return word.time + period * DispatchLimits.heartbeatGrace - now
        }.min()
    }

    /// The grace is longer for a node that this leader has not heard of yet, and for one that was asked for a word less often.
    private func isSilent(_ nodeID: String, at now: Duration) -> Bool {
        guard let word = words[nodeID] else {
            let grace = DispatchLimits.newLeaderGrace(heartbeat: period)
            return now - begin > grace && !isReturning(nodeID, at: now, pause: grace / 4)
        }
        return now - word.time > max(word.period, word.next, period) * DispatchLimits.heartbeatGrace
    }

    /// Thousands of nodes take longer than the grace to come to a new leader. While they do, with no long pause between two, those that
    /// are still to come are not taken for lost.
    private func isReturning(_ nodeID: String, at now: Duration, pause: Duration) -> Bool {
        guard let lastReturn, awaited.contains(nodeID) else { return false }
        return now - lastReturn <= pause && now - begin <= Self.longestReturn
    }

    private static func period(_ snapshot: Snapshot) -> Duration {
        let wanted = snapshot.all(Cluster.self).first?.spec.dispatcher?.heartbeatPeriod ?? 0
        return max(
            wanted > 0 ? .nanoseconds(wanted) : DispatchLimits.heartbeatPeriod, spacing * snapshot.count(Node.self))
    }
}
