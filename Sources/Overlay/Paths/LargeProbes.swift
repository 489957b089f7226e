/// Chooses the paths that get a probe of the full packet size, and decides which of them lose such packets. Pure.
struct LargeProbes: Sendable {
    /// While all large probes are answered, only one round in so many has them, to save traffic.
    static let restingRounds = 4

    private var health = PathHealth()
    private var answered: Set<OverlayPath> = []
    private var skippedRounds = 0

    /// The paths that answer small probes, but no large ones.
    var losing: Set<OverlayPath> { health.broken }

    /// Records the response to a large probe.
    mutating func note(answerOf path: OverlayPath) { answered.insert(path) }

    /// Ends a round, and returns the paths that get a large probe in the next one.
    ///
    /// - Parameters:
    ///   - used: the paths that this node uses, sorted.
    ///   - broken: those that lose small probes too.
    mutating func round(of used: [OverlayPath], broken: Set<OverlayPath>) -> [OverlayPath] {
        skippedRounds += 1
        guard health.hasMisses || skippedRounds >= Self.restingRounds else { return [] }
        skippedRounds = 0
        return health.round(of: used.filter { !broken.contains($0) }, answered: exchange(&answered, with: []))
    }
}
