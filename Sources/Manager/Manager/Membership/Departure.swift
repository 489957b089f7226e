public import Model
internal import Platform
internal import Store

extension NodeStatus {
    /// Whether the node runs no tasks any more and does not come back.
    public var hasLeft: Bool { state == .down && reason == .left }
}

extension Manager {
    /// Notes that a node leaves: its tasks are replaced at once, not after missing heartbeats. It stays in the list of nodes
    /// until somebody removes it.
    public func note(leaving nodeID: String) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            guard var node = transaction.get(Node.self, nodeID) else { return }
            node.status.state = .down
            node.status.note(.left)
            try transaction.put(node)
        }
    }
}
