import Model
import Planning
import Platform
import Store

/// Decides from heartbeats and probes which nodes are up, in one leader's term. Pure.
///
/// A node that has missed one heartbeat is a suspect, and its host is probed. After three it is down, unless its host answers, or it fell
/// silent together with its site or with most nodes. Then it is unknown for up to a minute. Callers pass the machine's monotonic time;
/// all stored times are `ObservedTime`.
struct Liveness {
    /// From one node's heartbeat to that of another, on average: with more than 2,000 nodes each speaks less often than every 2 s. Both ends
    /// together work 0.4 ms for each.
    static let spacing: Duration = .milliseconds(1)

    /// For how long at most nodes that were there before the term are waited for, while others of them come back.
    static let longestReturn: Duration = .seconds(300)

    /// The grace of nodes that fall silent together. A link fails more often than many hosts do, and their tasks still run then.
    static let groupGrace: Duration = .seconds(60)

    /// Added to the grace of a node that has never registered. It has to start its agent, and while many nodes join, its connection may
    /// wait 20 s for a handshake (`HandshakeQueue`). It has no tasks that wait for a replacement.
    static let joinGrace: Duration = .seconds(30)
    /// How long a healthy node takes at most to register with a new leader, once it has noticed the loss of the previous one.
    private static let returnTime: Duration = .seconds(3)

    /// The result of one check.
    struct Findings {
        /// The nodes whose state is to change, as they were read.
        var marks: [(node: Node, mark: NodeMark)] = []
        /// The requests for probes, sorted by the node ID of the witness.
        var probes: [(witness: String, request: ManagerMessage)] = []
    }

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
        let isDaemonSilent: Bool
        let isShuttingDown: Bool
        let site: String?
    }

    private var time = ObservedTime()
    private let begin: Duration
    /// Nodes that were up at the beginning of the term and were not heard of since, and when the last one was.
    private var awaited: Set<String>
    private var lastReturn: Duration?
    private var words: [String: Word] = [:]
    /// The nodes whose hosts are probed, as of the last look.
    private var probed: Set<String> = []
    private var nextProbe: Duration
    /// When the leader requested the last probe that each of these hosts has answered.
    private var answers: [String: Duration] = [:]
    /// The nodes that fell silent together with others, until they have had time to follow those that returned.
    private var excuses: [String: (mark: NodeMark, until: Duration)] = [:]
    /// The number of registrations that the leader is storing, by node ID.
    private var registering: [String: Int] = [:]
    private var nodes = Projection<Node, Look> {
        Look(
            state: $0.status.state, hasLeft: $0.status.hasLeft, isStopped: $0.status.isStopped,
            isJoining: $0.status.reason == .joined, isDaemonSilent: $0.status.reason == .daemonSilent,
            isShuttingDown: $0.isShuttingDown == true, site: $0.site)
    }
    /// How often nodes are to speak, as of the last look.
    private(set) var period: Duration

    /// The number of nodes, as of the last look.
    var nodeCount: Int { nodes.entries.count }

    /// - Parameter begin: of the term.
    init(_ snapshot: Snapshot, begin: Duration) {
        self.begin = begin
        nextProbe = begin
        awaited = Set(snapshot.all(Node.self).lazy.filter { $0.status.state != .down }.map(\.id))
        period = Self.period(snapshot)
        // The previous leader's finding holds until witnesses have had time to find this one.
        for node in snapshot.all(Node.self, where: \.status.isDownWithLiveHost) {
            answers[node.id] = begin + DispatchLimits.leaderSearch
        }
    }

    // MARK: Messages of nodes

    mutating func heard(_ nodeID: String, at now: Duration) {
        let now = time.read(now)
        if awaited.remove(nodeID) != nil { lastReturn = now }
        excuses[nodeID] = nil
        let last = words[nodeID]
        words[nodeID] = Word(time: now, period: last?.period ?? period, next: last?.next ?? period)
    }

    /// Records a witness's report. It proves that these hosts were up at the time of the request, and no later.
    mutating func hostsAnswered(_ nodeIDs: [String], requestedAt requested: Duration, at now: Duration) {
        let requested = min(requested, time.read(now))
        for id in nodeIDs.prefix(DispatchLimits.probedNodes) where probed.contains(id) {
            answers[id] = max(answers[id] ?? requested, requested)
        }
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

    /// Notes that the node is told the current period at the start of a session. It uses no earlier one from then on.
    mutating func beginSession(of nodeID: String) {
        words[nodeID]?.period = period
        words[nodeID]?.next = period
    }

    /// Notes that the node is told the present period, in answer to a heartbeat.
    mutating func told(_ nodeID: String) {
        guard var word = words[nodeID] else { return }
        (word.period, word.next) = (word.next, period)
        words[nodeID] = word
    }

    /// Whether a node that was up at the beginning of the term has not been heard of, and may still be looking for the leader.
    mutating func isAwaitingNodes(at now: Duration) -> Bool {
        !awaited.isEmpty && time.read(now) - begin <= DispatchLimits.newLeaderGrace(heartbeat: period)
    }

    /// Whether the term is so new that even a healthy node may not have registered yet.
    mutating func isNewTerm(at now: Duration) -> Bool { time.read(now) - begin < Self.returnTime }

    func hasHeard(of nodeID: String) -> Bool { words[nodeID]?.isHeard == true }

    // MARK: Checks

    /// Finds the nodes whose state is to change, and the hosts that are to be probed.
    ///
    /// - Parameter isConnected: whether the node has a session.
    mutating func look(_ snapshot: Snapshot, at now: Duration, isConnected: (String) -> Bool) -> Findings {
        let now = time.read(now)
        period = Self.period(snapshot)
        nodes.follow(snapshot)
        if words.count > nodes.entries.count {
            let present = Set(nodes.entries.lazy.map(\.id))
            words = words.filter { present.contains($0.key) }
        }
        for node in nodes.entries where node.value.state != .down && words[node.id] == nil {
            // It was admitted during the term, and has yet to register.
            if !awaited.contains(node.id) {
                words[node.id] = Word(time: now, period: period, next: period, isHeard: false)
            }
        }
        let suspects = nodes.entries.filter { isSuspect($0.id, at: now) }.map { (id: $0.id, look: $0.value) }
        var findings = Findings()
        findings.probes = probes(of: suspects, snapshot, at: now, isConnected: isConnected)
        excuseGroups(among: suspects, at: now)
        for node in nodes.entries {
            let mark = mark(of: node.id, node.value, snapshot, at: now, isConnected: isConnected)
            if let mark, let node = snapshot.get(Node.self, node.id) { findings.marks.append((node, mark)) }
        }
        return findings
    }

    /// Returns the time from the last `look` to the next one; nil if nothing can change. A later look counts as a pause of the leader.
    mutating func scheduleLook(at now: Duration, isConnected: (String) -> Bool) -> Duration? {
        let observed = time.read(now)
        let wait = nodes.entries.compactMap { node -> Duration? in
            if node.value.state == .down, !isConnected(node.id) {
                return probed.contains(node.id) || node.value.isDaemonSilent ? period / 2 : nil
            }
            guard node.value.state == .ready, let word = words[node.id] else { return .zero }
            // The period of a node may get shorter with its next heartbeat.
            return max(.zero, word.time + period * DispatchLimits.heartbeatGrace / 2 - observed)
        }.min()
        time.expectCheck(
            at: wait.map { now + max($0, Dispatcher.Limits.sweepInterval) }, tolerance: max(period / 2, .seconds(1)))
        return wait
    }

    /// The node's new state; nil if it keeps the one that it has.
    private func mark(
        of id: String, _ node: Look, _ snapshot: Snapshot, at now: Duration, isConnected: (String) -> Bool
    ) -> NodeMark? {
        let silence = now - (words[id]?.time ?? begin)
        // A node that has announced its stop returns only by registering.
        if node.hasLeft || node.isStopped && silence <= DispatchLimits.plannedStopGrace { return nil }
        let isSilent = isSilent(id, at: now)
        // It may have registered while it was being marked.
        if !isSilent, node.state != .ready, !node.isStopped, isConnected(id) { return .ready }
        if node.state == .down {
            // It is returning.
            if hasHeard(of: id), !isSilent { return nil }
            let answers = hostAnswers(id, at: now)
            return answers == node.isDaemonSilent ? nil : .down(hostAnswers: answers)
        }
        guard isSilent, registering[id] == nil else { return nil }
        if node.isJoining, !self.isSilent(id, at: now - Self.joinGrace) { return nil }
        let answers = hostAnswers(id, at: now)
        if answers, silence <= Self.daemonGrace(of: id, in: snapshot) {
            return node.isDaemonSilent ? nil : .daemonSilent
        }
        if !answers, let excuse = excuses[id], silence < Self.groupGrace {
            return node.state == .ready ? excuse.mark : nil
        }
        return .down(hostAnswers: answers)
    }

    /// The requests that are due. A node that is down is probed while it has tasks that may get requests.
    private mutating func probes(
        of suspects: [(id: String, look: Look)], _ snapshot: Snapshot, at now: Duration, isConnected: (String) -> Bool
    ) -> [(witness: String, request: ManagerMessage)] {
        let silent = suspects.filter { !$0.look.hasLeft && !$0.look.isJoining && !$0.look.isShuttingDown }
        let down = silent.filter { id, look in
            look.state == .down
                && snapshot.taskSet(onNode: id).contains { $0.runsAsDesired || look.isDaemonSilent && $0.awaitsStop }
        }
        let ids = (silent.filter { $0.look.state != .down } + down).map(\.id)
        probed = Set(ids)
        answers = answers.filter { [probed] in probed.contains($0.key) }
        guard !ids.isEmpty, now >= nextProbe else { return [] }
        // Three attempts fit between the first and the third missed heartbeat.
        nextProbe = now + period * 0.4
        let witnesses = nodes.entries.map(\.id).filter { isConnected($0) && !isSuspect($0, at: now) }
        return ProbePlan.requests(for: ids, witnesses: witnesses, in: snapshot).sorted { $0.key < $1.key }.map {
            ($0.key, .probe(nodes: $0.value, nanoseconds: now.inNanoseconds))
        }
    }

    /// Gives more time to the nodes of a site that is silent as a whole, and to all silent nodes if they are the majority. When the first
    /// ones return, the others get the time to follow them, as Kubernetes resets its timers after a full disruption.
    private mutating func excuseGroups(among suspects: [(id: String, look: Look)], at now: Duration) {
        excuses = excuses.filter { now <= $0.value.until }
        // The answer of a host shows that the link to it works.
        let lost = suspects.filter { $0.look.state != .down && !$0.look.isJoining && !hostAnswers($0.id, at: now) }
        guard lost.count > 1, lost.contains(where: { isSilent($0.id, at: now) }) else { return }
        let up = nodes.entries.filter { $0.value.state != .down && !$0.value.isJoining }
        let sizes = Dictionary(grouping: up, by: \.value.site).mapValues(\.count)
        let lostBySite = Dictionary(grouping: lost, by: \.look.site).mapValues(\.count)
        // Nodes that a new leader has never heard have a grace of their own.
        let fallenSilent = lost.count { hasHeard(of: $0.id) && !$0.look.isStopped && !$0.look.isShuttingDown }
        let isMajority = fallenSilent > 1 && fallenSilent * 2 > up.count
        let until = now + DispatchLimits.newLeaderGrace(heartbeat: period)
        for (id, look) in lost {
            let isSite = sizes.count > 1 && sizes[look.site] != 1 && lostBySite[look.site] == sizes[look.site]
            if isSite || isMajority { excuses[id] = (isSite ? .siteSilent : .majoritySilent, until) }
        }
    }

    /// Whether the node has missed a heartbeat, or has sent none in this term.
    private func isSuspect(_ nodeID: String, at now: Duration) -> Bool {
        words[nodeID].map { now - $0.time > grace(after: $0) / 2 } ?? true
    }

    /// The grace is longer for a node that this leader has not heard of yet.
    private func isSilent(_ nodeID: String, at now: Duration) -> Bool {
        guard let word = words[nodeID] else {
            let grace = DispatchLimits.newLeaderGrace(heartbeat: period)
            return now - begin > grace && !isReturning(nodeID, at: now, pause: grace / 4)
        }
        return now - word.time > grace(after: word)
    }

    /// An answer counts like a heartbeat of the host, so a host that is lost later is down as quickly as any other.
    private func hostAnswers(_ nodeID: String, at now: Duration) -> Bool {
        answers[nodeID].map { now - $0 <= period * DispatchLimits.heartbeatGrace } ?? false
    }

    /// Three of the longest periods that the node may be using.
    private func grace(after word: Word) -> Duration {
        max(word.period, word.next, period) * DispatchLimits.heartbeatGrace
    }

    /// Thousands of nodes take longer than the grace to come to a new leader. While they do, with no long pause between two, those that
    /// are still to come are not taken for lost.
    private func isReturning(_ nodeID: String, at now: Duration, pause: Duration) -> Bool {
        guard let lastReturn, awaited.contains(nodeID) else { return false }
        return now - lastReturn <= pause && now - begin <= Self.longestReturn
    }

    /// How long a silent daemon is awaited while its host answers. A volume with a lease has lost its tasks when that has expired, and
    /// its standby copy is promoted only once the node is down.
    private static func daemonGrace(of nodeID: String, in snapshot: Snapshot) -> Duration {
        let holdsLease = snapshot.indexed(VolumeCopies.self, by: VolumeIndex.node, nodeID).contains {
            $0.primaryID == nodeID && $0.settings.failsOver
        }
        return holdsLease ? VolumeSettings.lease : DispatchLimits.plannedStopGrace
    }

    private static func period(_ snapshot: Snapshot) -> Duration {
        let wanted = snapshot.all(Cluster.self).first?.spec.dispatcher?.heartbeatPeriod ?? 0
        return max(
            wanted > 0 ? .nanoseconds(wanted) : DispatchLimits.heartbeatPeriod, spacing * snapshot.count(Node.self))
    }
}
