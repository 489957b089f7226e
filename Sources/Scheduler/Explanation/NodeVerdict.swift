/// Reasons for and against a node for one task.
public struct NodeVerdict: Sendable, Equatable {
    public let nodeID: String
    /// Every hard rule that the node breaks; empty if it fits.
    public let objections: [String]
    /// From 1: the order in which nodes that fit are chosen; nil for one that does not.
    public var rank: Int?
    /// What decides its rank, the most important first.
    public let merits: [String]
}
