import Platform

/// Services of this node that the catalog refuses, and those that it may refuse. Pure.
///
/// A write is refused as a whole. Its halves are written next, one after the other, until the service is found that was meant. From then
/// on that one is written alone, and the others as always.
struct RefusedServices: Sendable {
    private struct Refusal {
        var count: Int
        /// When the service is written again.
        var next: Duration
    }

    /// Of writes that were refused, the next one first.
    private var halves: [[CatalogName]] = []
    private var alone: [CatalogName: Refusal] = [:]

    private var isEmpty: Bool { halves.isEmpty && alone.isEmpty }

    /// Whether the service was refused a moment ago.
    func isWaiting(_ service: CatalogName, at now: Duration) -> Bool { alone[service].map { now < $0.next } ?? false }

    /// When the first of those that wait is written again.
    func next(at now: Duration) -> Duration? { alone.values.map(\.next).filter { now < $0 }.min() }

    /// The service is another one now, which the catalog may take.
    mutating func reconsider(_ service: CatalogName) { alone[service]?.next = .zero }

    /// The catalog has the service, or does not need it any more.
    mutating func forget(besides services: Set<CatalogName>) {
        if !isEmpty { alone = alone.filter { services.contains($0.key) } }
    }

    /// Those that may go into the next write, of all that are to be written.
    mutating func choose(from services: [CatalogName]) -> [CatalogName] {
        if isEmpty { return services }
        let open = Set(services)
        halves = halves.map { $0.filter(open.contains) }.filter { !$0.isEmpty }
        let suspected = Set(halves.joined())
        let others = services.filter { alone[$0] == nil && !suspected.contains($0) }
        return others.isEmpty ? halves.first ?? Array(services.prefix(1)) : others
    }

    /// Notes that the catalog refused a write of these services.
    ///
    /// - Returns: the service that it refuses, where there was only one.
    mutating func refuse(_ services: [CatalogName], at now: Duration) -> CatalogName? {
        halves = halves.map { half in half.filter { !services.contains($0) } }
        guard services.count == 1, let service = services.first else {
            let middle = services.count / 2
            halves = [Array(services[..<middle]), Array(services[middle...])] + halves
            return nil
        }
        let count = (alone[service]?.count ?? 0) + 1
        alone[service] = Refusal(count: count, next: now + Reconciliation.pause(after: count))
        return service
    }
}
