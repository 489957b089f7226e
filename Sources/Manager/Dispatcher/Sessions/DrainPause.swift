/// Tasks that are to stop and are not told so yet: the nodes that send them traffic take them out of the balance first. Pure.
struct DrainPause {
    /// From the last node's acknowledgement to the word to the task's own node: what is on its way arrives and is answered.
    static let length: Duration = .milliseconds(250)
    /// How long nodes may take to acknowledge.
    static let patience: Duration = .seconds(3)

    private enum Stage {
        /// Until all nodes have applied the state of this revision.
        case spreading(revision: UInt64, end: Duration)
        case resting(end: Duration)
        case over

        var end: Duration? {
            switch self {
            case .spreading(_, let end), .resting(let end): end
            case .over: nil
            }
        }
    }

    private var stages: [String: Stage] = [:]
    private(set) var held: Set<String> = []

    /// Whether an acknowledgement is awaited.
    var isSpreading: Bool {
        stages.values.contains { if case .spreading = $0 { true } else { false } }
    }

    /// - Parameters:
    ///   - leaving: all tasks that are to stop and are still running, as of `revision`.
    ///   - isApplied: whether all nodes have taken in the state of a revision.
    /// - Returns: when to look again at the latest; nil if no task is held.
    mutating func update(
        _ leaving: Set<String>, revision: UInt64, at now: Duration, isApplied: (UInt64) -> Bool
    ) -> Duration? {
        stages = stages.filter { leaving.contains($0.key) }
        for id in leaving where stages[id] == nil {
            stages[id] = .spreading(revision: revision, end: now + Self.patience)
        }
        var known: [UInt64: Bool] = [:]
        for (id, stage) in stages {
            if case .spreading(let revision, let end) = stage {
                let isDone = known[revision] ?? isApplied(revision)
                known[revision] = isDone
                if isDone { stages[id] = .resting(end: now + Self.length) } else if now >= end { stages[id] = .over }
            } else if case .resting(let end) = stage, now >= end {
                stages[id] = .over
            }
        }
        held = Set(stages.filter { $0.value.end != nil }.keys)
        return stages.values.compactMap(\.end).min().map { $0 - now }
    }
}
