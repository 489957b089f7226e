import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Gives all managers the records that any of them has, for one term of the leader.
///
/// A manager lacks records if it has joined later, or has caught up by a snapshot.
actor TimelineMerge {
    enum Limits {
        /// Between two comparisons while the managers' nodes do not change.
        static let period: Duration = .seconds(300)
        static let answer: Duration = .seconds(10)
        static let retry = Backoff(from: .milliseconds(200), to: period)
        /// How long a reader waits for the first exchange of a term.
        static let firstExchange: Duration = .seconds(3)
        static let poll: Duration = .milliseconds(20)
    }

    nonisolated let timeline: Timeline
    private let store: Store
    private let clock: any TimeSource
    private let client: ClusterAPI.NodeClient
    /// Woken after a record that only the leader has derived.
    nonisolated let signal = Signal()
    /// Counts the requests for an exchange with all managers.
    private var generation = 0
    /// The generation and the version of each manager's node at its last exchange, and when that is repeated.
    private var exchanges: [String: (generation: Int, version: ObjectVersion, due: Duration)] = [:]
    private var retries: [String: Backoff] = [:]
    private var hasExchanged = false

    init(_ timeline: Timeline, store: Store, clock: any TimeSource, client: @escaping ClusterAPI.NodeClient) {
        self.timeline = timeline
        self.store = store
        self.clock = clock
        self.client = client
    }

    /// Runs until the term ends.
    func run() async {
        let loop = ControlLoop(
            to: "merge the timelines of the managers", on: clock, wokenBy: signal, rest: .fixed(.milliseconds(200)))
        await loop.run(watching: [Node.self], in: store) { await round() }
    }

    /// Waits a moment for the first exchange of the term, before which the leader may lack records.
    ///
    /// - Returns: a warning if there has been none.
    func awaitFirstExchange() async throws -> String? {
        let isMerged = try await clock.poll(every: Limits.poll, within: Limits.firstExchange) {
            hasExchanged || others.isEmpty
        }
        return isMerged ? nil : "No other manager has responded to the leader yet, so entries may be missing."
    }

    /// Exchanges records with the managers that are due, and returns the time until the next one is.
    func round() async -> Duration? {
        let ready = others.filter { $0.status.state == .ready }
        exchanges = exchanges.filter { id, _ in ready.contains { $0.id == id } }
        retries = retries.filter { exchanges[$0.key] != nil }
        if timeline.recorder.takeLeaderNews() { generation += 1 }
        let due = ready.filter { node in
            exchanges[node.id].map {
                ($0.generation, $0.version) != (generation, node.version) || $0.due <= clock.monotonic
            }
                ?? true
        }
        let results = await due.mapSideBySide { try await self.exchange(with: $0) }
        for (node, result) in zip(due, results) {
            var pause = Limits.period
            if case .failure = result {
                pause = retries[node.id, default: Limits.retry].next()
            } else {
                retries[node.id] = nil
            }
            exchanges[node.id] = (generation, node.version, clock.monotonic + pause)
        }
        guard !results.contains(where: { (try? $0.get()) == true }) else {
            // The other managers may lack what the leader has just got.
            generation += 1
            return .zero
        }
        return exchanges.values.map(\.due).min().map { $0 - clock.monotonic }
    }

    /// The other managers that have registered.
    private var others: [Node] {
        store.snapshot.managers.filter {
            $0.id != timeline.nodeID && $0.currentRole == .manager && !$0.status.hasLeft
                && $0.hasRegistered
        }
    }

    /// - Returns: whether the leader has got new records.
    private func exchange(with node: Node) async throws -> Bool {
        typealias Transfer = TimelineExchange.Transfer
        let own = try await timeline.present().records
        let ownIDs = own.map(\.entry.id)
        let inventory: TimelineExchange.Inventory = try await call(
            node, TimelineExchange.Comparison.path,
            TimelineExchange.Comparison(digest: TimelineExchange.digest(of: ownIDs)))
        var hasGained = false
        if let ids = inventory.ids {
            let (theirs, ours) = (Set(ids), Set(ownIDs))
            var (given, wanted) = (
                own.filter { !theirs.contains($0.entry.id) }[...], ids.filter { !ours.contains($0) }[...]
            )
            while !given.isEmpty || !wanted.isEmpty {
                let transfer = Transfer(
                    given: Array(given.prefix(Transfer.limit)), wantedIDs: Array(wanted.prefix(Transfer.limit)))
                if await timeline.add(try await call(node, Transfer.path, transfer)) { hasGained = true }
                given = given.dropFirst(Transfer.limit)
                wanted = wanted.dropFirst(Transfer.limit)
            }
        }
        hasExchanged = true
        return hasGained
    }

    private func call<Answer: Decodable & Sendable>(_ node: Node, _ path: String, _ body: some Encodable & Sendable)
        async throws -> Answer
    {
        try await withTimeLimit(Limits.answer, on: clock) { [client] in
            try await client(node.id, node.description.hostname).callNode(.post, path, json: body).decode(Answer.self)
        }
    }
}
