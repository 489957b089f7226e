/// What the failures of a slot's tasks say about the node for its next task.
public struct SlotFailures: Sendable, Hashable {
    /// If the slot keeps failing, the nodes on which it has failed, the latest last.
    public var nodeIDs: [String]
    /// If its task has failed right after a move, the node on which it worked before.
    public var originID: String?

    public init(nodeIDs: [String] = [], originID: String? = nil) {
        self.nodeIDs = nodeIDs
        self.originID = originID
    }
}
