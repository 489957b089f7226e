internal import Platform

/// The signals of loops that watch tables or parts of the state.
struct TableWatchers: Sendable {
    private var watchers: [(number: Int, names: Set<String>, signal: Signal)] = []
    private var lastNumber = 0

    /// - Returns: the number by which the watcher is removed.
    mutating func add(_ signal: Signal, for names: Set<String>) -> Int {
        lastNumber += 1
        watchers.append((lastNumber, names, signal))
        return lastNumber
    }

    mutating func remove(_ number: Int) { watchers.removeAll { $0.number == number } }

    /// - Parameter changed: the names of tables and parts; nil if the whole state was replaced.
    func wake(for changed: [String]?) {
        for watcher in watchers where changed?.contains(where: watcher.names.contains) ?? true { watcher.signal.wake() }
    }
}
