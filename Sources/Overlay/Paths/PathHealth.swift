/// The way of overlay packets to one other node.
struct OverlayPath: Hashable, Comparable, Sendable {
    let nodeID: String
    /// Encrypted networks use another port, so their way can fail alone.
    let isEncrypted: Bool

    static func < (left: OverlayPath, right: OverlayPath) -> Bool {
        (left.nodeID, left.isEncrypted ? 1 : 0) < (right.nodeID, right.isEncrypted ? 1 : 0)
    }
}

/// Chooses the paths to probe, and decides which are broken. Pure: answers in, probes out.
///
/// It counts rounds and not time, so a node that was held up takes no path for broken.
struct PathHealth: Sendable {
    enum Limits {
        /// The probes of one round for paths that work, and as many again for those that have missed one.
        static let probes = 16
        /// A path is broken after so many probes in a row without an answer.
        static let misses = 5
    }

    private var misses: [OverlayPath: Int] = [:]
    private var awaited: [OverlayPath] = []
    /// The last path of each kind that was probed.
    private var lastWorking: OverlayPath?
    private var lastSuspect: OverlayPath?

    var broken: Set<OverlayPath> { Set(misses.filter { $0.value >= Limits.misses }.keys) }

    /// Whether the last probe of some path got no answer.
    var hasMisses: Bool { !misses.isEmpty }

    /// Ends a round, and returns the paths to probe in the next one.
    ///
    /// - Parameter used: the paths that this node uses, sorted.
    mutating func round(of used: [OverlayPath], answered: Set<OverlayPath>) -> [OverlayPath] {
        for path in awaited { misses[path] = min(misses[path, default: 0] + 1, Limits.misses) }
        for path in answered { misses[path] = nil }
        let suspects = misses.isEmpty ? [] : used.filter { misses[$0] != nil }
        if suspects.count < misses.count { misses = misses.filter { suspects.contains($0.key) } }
        let working = misses.isEmpty ? used : used.filter { misses[$0] == nil }
        awaited = Self.next(of: working, after: &lastWorking) + Self.next(of: suspects, after: &lastSuspect)
        return awaited
    }

    private static func next(of paths: [OverlayPath], after last: inout OverlayPath?) -> [OverlayPath] {
        guard paths.count > Limits.probes else { return paths }
        let start = last.flatMap { last in paths.firstIndex { $0 > last } } ?? 0
        let chosen = (0..<Limits.probes).map { paths[(start + $0) % paths.count] }
        last = chosen.last
        return chosen
    }
}
