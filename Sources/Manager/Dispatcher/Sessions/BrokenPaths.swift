import Model

/// The overlay paths that agents report as broken, in a leader's term. Pure.
package struct BrokenPaths: Sendable {
    /// A path is listed once it has been reported for so long. A host that has failed counts as down by then.
    static let patience: Duration = .seconds(10)

    /// When each silent node was first reported, by the IDs of the reporting node and the silent one.
    private var since: [String: [String: Duration]] = [:]

    package init() {}

    /// Replaces the report of a node.
    mutating func note(silent nodeIDs: [String], from nodeID: String, at now: Duration) {
        let entries = nodeIDs.prefix(DispatchLimits.silentNodes).map { ($0, since[nodeID]?[$0] ?? now) }
        since[nodeID] = entries.isEmpty ? nil : Dictionary(entries) { first, _ in first }
    }

    /// The other ends of each node's broken paths, by node ID. A path stands under both of its ends.
    package func peers(at now: Duration) -> [String: Set<String>] {
        var peers: [String: Set<String>] = [:]
        for (reporter, silent) in since {
            for (nodeID, begin) in silent where now - begin >= Self.patience && nodeID != reporter {
                peers[reporter, default: []].insert(nodeID)
                peers[nodeID, default: []].insert(reporter)
            }
        }
        return peers
    }
}
