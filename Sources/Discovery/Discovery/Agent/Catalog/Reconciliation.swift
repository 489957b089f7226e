import Platform

/// Which entries of this node the catalog does not show as they are, and when that is to be written. Pure: what is registered, the
/// catalog and the time are passed in.
///
/// Only entries of this node are touched, and none that the cluster itself keeps.
struct Reconciliation: Sendable {
    enum Limits {
        /// Between two comparisons of everything, which find what others have changed. Up to a quarter more, by chance.
        static let comparison = Duration.seconds(60)
        /// Between two writes of output without a change of status.
        static let output = Duration.seconds(300)
        /// So long this node's copy of the catalog may not show what was written.
        static let settling = Duration.seconds(10)
        /// Between two looks while the catalog does not have this node.
        static let absence = Duration.seconds(1)
        /// Changes in one write.
        static let changes = 256
        static let retry = Backoff(from: .seconds(1), to: .seconds(60))
        /// Refusals in a row after which the next write waits a moment. Fewer are enough to find one service among those of a write.
        static let quickRefusals = 10
    }

    /// One change of the catalog, and what it is about.
    struct Step: Sendable, Equatable {
        var entry: CatalogEntry
        var change: CatalogChange
    }

    /// To be compared with the catalog. With `true` it was changed here, not perhaps there.
    private var marked: [CatalogEntry: Bool] = [:]
    /// Entries to be marked later.
    private var waiting: [CatalogEntry: Duration] = [:]
    private var written: [CatalogEntry: Duration] = [:]
    /// When output was last written.
    private var outputs: [CatalogEntry: Duration] = [:]
    private var refused = RefusedServices()
    /// Writes that were refused, in a row.
    private var refusals = 0
    /// Writes that failed for another reason, in a row.
    private(set) var failures = 0
    private var comparison = Duration.zero
    private var retry: Duration?
    private var isAbsent = false
    /// Which node this was, by ID and name.
    private var own: [String] = []

    /// Whether something is to be compared at once.
    var hasMarks: Bool { !marked.isEmpty }

    /// The entry was changed here.
    mutating func mark(_ entry: CatalogEntry) {
        marked[entry] = true
        refused.reconsider(entry.service)
    }

    /// A check has another output, and the same status.
    mutating func markOutput(_ entry: CatalogEntry, at now: Duration) {
        if let last = outputs[entry], now < last + Limits.output {
            waiting[entry] = last + Limits.output
        } else if marked[entry] == nil {
            // The first one counts as a change, so that it shows at once.
            marked[entry] = outputs[entry] == nil
        }
    }

    /// When to plan next.
    func next(at now: Duration) -> Duration {
        if let retry { return retry }
        if isAbsent { return now + Limits.absence }
        if marked.contains(where: { !refused.isWaiting($0.key.service, at: now) }) { return now }
        return [comparison, waiting.values.min(), refused.next(at: now)].compactMap { $0 }.min() ?? comparison
    }

    /// The next changes to write, in a bounded number; none if the catalog is right.
    ///
    /// - Parameters:
    ///   - node: this node. One without an ID is in no cluster, and puts itself into the catalog.
    ///   - chance: from 0 to 1.
    mutating func plan(
        _ registry: LocalRegistry, node: CatalogNode, _ catalog: Catalog, at now: Duration, chance: Double
    ) -> [Step] {
        let known = catalog.node(named: node.name)
        isAbsent = known == nil && !node.id.isEmpty
        if known == nil || own != [node.id, node.name] {
            // Another catalog, or another place in it: all is compared, and nothing was written there.
            (comparison, written, refused) = (.zero, [:], RefusedServices())
            own = [node.id, node.name]
        }
        if isAbsent || now < retry ?? .zero { return [] }
        retry = nil
        let steps = plan(registry, node: node.name, catalog, at: now, chance: chance)
        guard node.id.isEmpty, known != node, !registry.isEmpty else { return steps }
        return [Step(entry: CatalogEntry(service: LocalRegistry.node), change: .put(.node(node)))] + steps
    }

    private mutating func plan(
        _ registry: LocalRegistry, node: String, _ catalog: Catalog, at now: Duration, chance: Double
    ) -> [Step] {
        if now >= comparison {
            comparison = now + Limits.comparison + Limits.comparison / 4 * chance
            compareAll(registry, catalog.entries(ofNode: node), at: now)
        }
        for (entry, time) in waiting where time <= now {
            waiting[entry] = nil
            if marked[entry] == nil { marked[entry] = false }
        }
        var groups: [CatalogName: [Step]] = [:]
        for (entry, isOurs) in marked where !refused.isWaiting(entry.service, at: now) {
            let change =
                catalog.isDerived(entry, node: node)
                ? nil : change(of: entry, isOurs, registry, node, catalog, at: now)
            if let change {
                groups[entry.service, default: []].append(Step(entry: entry, change: change))
            } else {
                marked[entry] = nil
            }
        }
        refused.forget(besides: Set(marked.keys.map(\.service)))
        return batch(groups)
    }

    private mutating func compareAll(_ registry: LocalRegistry, _ theirs: [CatalogEntry], at now: Duration) {
        var entries = Set(theirs)
        for id in registry.services.keys { entries.insert(CatalogEntry(service: id)) }
        for (id, check) in registry.checks {
            entries.insert(CatalogEntry(service: CatalogName(exactly: check.definition.serviceID), check: id))
        }
        for entry in entries where marked[entry] == nil && waiting[entry] == nil { marked[entry] = false }
        written = written.filter { now < $0.value + Limits.settling }
        outputs = outputs.filter { entries.contains($0.key) }
    }

    /// Nil if the catalog shows the entry as it is to be, or it has to wait.
    private mutating func change(
        of entry: CatalogEntry, _ isOurs: Bool, _ registry: LocalRegistry, _ node: String, _ catalog: Catalog,
        at now: Duration
    ) -> CatalogChange? {
        let wanted = registry.record(of: entry, node: node)
        // A service that goes takes its checks along.
        if entry.check != nil, entry.service != LocalRegistry.node, registry.services[entry.service] == nil {
            return nil
        }
        if let last = [written[entry], written[entry.owner]].compactMap({ $0 }).max(), now < last + Limits.settling {
            // The copy may be older than what was written: it is no measure.
            if isOurs { return Self.change(to: wanted, of: entry, node: node) }
            waiting[entry] = last + Limits.settling
            return nil
        }
        let known = catalog.record(of: entry, node: node)
        guard var wanted else { return known == nil ? nil : Self.change(to: nil, of: entry, node: node) }
        if !isOurs, case .service(var service) = wanted, case .service(let there)? = known, service.enableTagOverride {
            service.tags = there.tags
            wanted = .service(service)
        }
        if let known, Self.isSame(known, wanted) { return nil }
        if case .check(let check) = wanted, case .check(var there)? = known, !there.output.isEmpty {
            there.output = check.output
            if Self.isSame(.check(there), wanted) {
                // Without a word on when it was written, it was now: this program has started since.
                let last = outputs[entry] ?? now
                outputs[entry] = last
                if now < last + Limits.output {
                    waiting[entry] = last + Limits.output
                    return nil
                }
            }
        }
        return .put(wanted)
    }

    private static func change(to record: CatalogRecord?, of entry: CatalogEntry, node: String) -> CatalogChange {
        if let record { return .put(record) }
        return entry.check.map { .removeCheck(node: node, id: $0.text) }
            ?? .removeService(node: node, id: entry.service.text)
    }

    /// But for what the catalog fills in by itself.
    private static func isSame(_ known: CatalogRecord, _ wanted: CatalogRecord) -> Bool {
        switch (known, wanted) {
        case (.service(var known), .service(let wanted)):
            known.node = wanted.node
            return known == wanted
        case (.check(var known), .check(let wanted)):
            (known.node, known.serviceName, known.serviceTags) = (wanted.node, wanted.serviceName, wanted.serviceTags)
            return known == wanted
        default: return false
        }
    }

    /// A service is written with its checks, so that it is never seen without them.
    private mutating func batch(_ groups: [CatalogName: [Step]]) -> [Step] {
        var steps: [Step] = []
        for service in refused.choose(from: groups.keys.sorted()) {
            let group = groups[service] ?? []
            guard steps.isEmpty || steps.count + group.count <= Limits.changes else { break }
            for step in group { marked[step.entry] = nil }
            steps += group.sorted { Self.rank($0.change) < Self.rank($1.change) }
        }
        return steps
    }

    /// The order of changes: each comes after those that it needs.
    private static func rank(_ change: CatalogChange) -> Int {
        switch change {
        case .removeCheck: 0
        case .removeService, .removeNode: 1
        case .put(.node): 2
        case .put(.service): 3
        case .put(.check): 4
        }
    }

    // MARK: Results

    /// Notes that planned changes are in the catalog.
    mutating func succeed(_ steps: [Step], at now: Duration) {
        (failures, refusals, retry) = (0, 0, nil)
        for step in steps {
            written[step.entry] = now
            if case .put(.check(let check)) = step.change, !check.output.isEmpty { outputs[step.entry] = now }
        }
    }

    /// Notes that it is unknown whether the changes were written: they are planned again after a while.
    ///
    /// - Parameter chance: from 0 to 1.
    mutating func fail(_ steps: [Step], at now: Duration, chance: Double) {
        failures += 1
        let pause = Self.pause(after: failures)
        retry = now + pause / 2 + pause / 2 * chance
        takeBack(steps, at: now)
    }

    /// Notes that the catalog refused the changes, maybe for one of them: the others are planned again at once.
    ///
    /// - Returns: the service that was refused, once it is known.
    mutating func refuse(_ steps: [Step], at now: Duration) -> CatalogName? {
        refusals += 1
        if refusals > Limits.quickRefusals { retry = now + Limits.retry.present }
        takeBack(steps, at: now)
        let services = steps.reduce(into: [CatalogName]()) { services, step in
            if services.last != step.entry.service { services.append(step.entry.service) }
        }
        return refused.refuse(services, at: now)
    }

    private mutating func takeBack(_ steps: [Step], at now: Duration) {
        for step in steps {
            marked[step.entry] = true
            written[step.entry] = now
        }
    }

    /// Before the next attempt, after so many that failed.
    static func pause(after failures: Int) -> Duration { Limits.retry.pause(after: failures - 1) }

    /// Whether the catalog shows an entry that was changed here, whatever a check says.
    static func shows(_ entry: CatalogEntry, _ registry: LocalRegistry, node: String, _ catalog: Catalog) -> Bool {
        let wanted = registry.record(of: entry, node: node)
        switch (catalog.record(of: entry, node: node), wanted) {
        case (nil, nil): return true
        case (.check(var known)?, .check(let check)?):
            known.output = check.output
            return isSame(.check(known), .check(check))
        case (let known?, let wanted?): return isSame(known, wanted)
        default: return false
        }
    }
}
