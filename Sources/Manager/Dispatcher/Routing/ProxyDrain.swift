/// Tasks with routes that are to stop and are not told so yet. First no proxy may send them new requests, then the running ones end. Pure.
struct ProxyDrain {
    /// How long proxies may take to follow. Agents find a new leader within 16 s, and a daemon restarts within that.
    static let patience: Duration = .seconds(20)

    private enum Stage {
        /// Until all proxies follow the table of this revision.
        case spreading(revision: UInt64, end: Duration)
        /// Until no proxy has a request at the task.
        case finishing(end: Duration)
        case over

        var end: Duration? {
            switch self {
            case .spreading(_, let end), .finishing(let end): end
            case .over: nil
            }
        }
    }

    private var stages: [String: Stage] = [:]
    private(set) var held: Set<String> = []

    /// - Parameters:
    ///   - leaving: all such tasks that still run, with their grace periods. The table of `revision` has none of them.
    ///   - isFollowed: whether all proxies on nodes that are not down follow the table of a revision.
    ///   - isBusy: whether a proxy has a request at a task.
    /// - Returns: when to call again at the latest; nil if no task is held.
    mutating func update(
        _ leaving: [String: Duration], revision: UInt64, at now: Duration, isFollowed: (UInt64) -> Bool,
        isBusy: (String) -> Bool
    ) -> Duration? {
        var known: [UInt64: Bool] = [:]
        stages = leaving.reduce(into: [:]) { result, task in
            var stage = stages[task.key] ?? .spreading(revision: revision, end: now + Self.patience)
            if case .spreading(let revision, let end) = stage {
                known[revision] = known[revision] ?? isFollowed(revision)
                if known[revision] == true || now >= end { stage = .finishing(end: now + task.value) }
            }
            if case .finishing(let end) = stage, now >= end || !isBusy(task.key) { stage = .over }
            result[task.key] = stage
        }
        held = Set(stages.filter { $0.value.end != nil }.keys)
        return stages.values.compactMap(\.end).min().map { $0 - now }
    }
}
