/// The latest changes of a catalog, for copies of it that follow.
struct CatalogHistory: Sendable {
    /// Changes that are kept at least, where there were so many.
    static let limit = 20_000

    private var batches: [(revision: UInt64, changes: [CatalogChange])] = []
    private var count = 0
    /// All changes after it are there.
    private(set) var start: UInt64

    init(after start: UInt64) { self.start = start }

    mutating func append(_ changes: [CatalogChange], at revision: UInt64) {
        batches.append((revision, changes))
        count += Self.weight(of: changes)
        // Many at a time, so that each is moved once.
        guard count > Self.limit * 2 else { return }
        var dropped = 0
        while count > Self.limit, dropped < batches.count {
            start = batches[dropped].revision
            count -= Self.weight(of: batches[dropped].changes)
            dropped += 1
        }
        batches.removeFirst(dropped)
    }

    /// Where only the queries have changed, there are no changes, but the revision counts.
    private static func weight(of changes: [CatalogChange]) -> Int { max(1, changes.count) }

    /// Nil if some of them are gone.
    func changes(after revision: UInt64) -> [(UInt64, [CatalogChange])]? {
        guard revision >= start else { return nil }
        let first = batches.lastIndex { $0.revision <= revision }.map { $0 + 1 } ?? 0
        return batches[first...].map { ($0.revision, $0.changes) }
    }
}
