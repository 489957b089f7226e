public import Platform

/// When and on which node an image got a name by a build, a load or a tag. Copies of the image remember it, so that the name keeps
/// its meaning while that node is down.
public struct ImageNaming: Codable, Sendable, Hashable {
    public var nodeID: String
    public var time: Timestamp

    public init(nodeID: String, time: Timestamp) {
        self.nodeID = nodeID
        self.time = time
    }
}
