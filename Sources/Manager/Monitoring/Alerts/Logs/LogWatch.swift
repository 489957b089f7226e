import ControlAPI
import Model
import Platform
import Store

/// Searches the kept logs of the services that ask for an alert about a text, for one term of the leader.
actor LogWatch {
    /// Runs a search on some nodes.
    typealias Search = @Sendable (LogSearch, [Node]) async -> (lines: [FoundLine], warnings: [String])

    private enum Limits {
        static let searchesAtOnce = 4
        static let search: Duration = .seconds(30)
        static let rest: Duration = .seconds(1)
    }

    private let store: Store
    private let clock: any TimeSource
    private let search: Search
    /// When each service was last searched, by its ID.
    private var searchedAt: [String: Duration] = [:]
    /// The recent matches of each service, by its ID.
    private(set) var matches: [String: LogMatches] = [:]

    init(store: Store, clock: any TimeSource, search: @escaping Search) {
        self.store = store
        self.clock = clock
        self.search = search
    }

    /// Runs until the term ends.
    func run() async {
        let loop = ControlLoop(to: "search logs for alerts", on: clock, rest: .fixed(Limits.rest))
        await loop.run(watching: [Service.self, AlertSettings.self], in: store) { await round() }
    }

    /// - Returns: the time until the next round; nil if no service has such a label.
    func round() async -> Duration? {
        let snapshot = store.snapshot
        let cluster = AlertLimits(snapshot)
        let (interval, now) = (cluster.duration(.logInterval), clock.monotonic)
        let (former, formerTimes) = (matches, searchedAt)
        matches = [:]
        searchedAt = [:]
        var due: [String] = []
        for service in snapshot.all(Service.self, where: { LogMatches.Rule(of: $0, cluster) != nil }) {
            guard let rule = LogMatches.Rule(of: service, cluster) else { continue }
            let isSame = former[service.id]?.rule == rule
            matches[service.id] = isSame ? former[service.id] : LogMatches(rule)
            // A line must be found before it leaves a short window.
            let last = formerTimes[service.id].flatMap {
                isSame && now - $0 < min(interval, rule.window / 2) ? $0 : nil
            }
            searchedAt[service.id] = last ?? now
            if last == nil { due.append(service.id) }
        }
        await withTaskGroup(of: Void.self) { group in
            for (number, id) in due.enumerated() {
                if number >= Limits.searchesAtOnce { await group.next() }
                group.addTask { await self.read(id) }
            }
        }
        let next = matches.map { (searchedAt[$0.key] ?? now) + min(interval, $0.value.rule.window / 2) }.min()
        return next.map { max(.zero, $0 - clock.monotonic) }
    }

    /// Asks the nodes that have a task of the service, or had one lately.
    private func read(_ serviceID: String) async {
        let (snapshot, now) = (store.snapshot, clock.wall)
        guard let query = matches[serviceID]?.search(of: serviceID, at: now) else { return }
        var ids = Set<String>()
        snapshot.taskSet(ofService: serviceID).each { if let id = $0.nodeID { ids.insert(id) } }
        let nodes = ids.sorted().compactMap { snapshot.get(Node.self, $0) }.filter {
            $0.status.state != .down
        }
        let answer = try? await withTimeLimit(Limits.search, on: clock) { [search] in await search(query, nodes) }
        matches[serviceID]?.note(answer?.lines ?? [], isWhole: answer?.warnings.isEmpty == true, at: now)
    }
}
