/// The node that the leader has chosen to send a blob.
public struct ImageSender: Sendable, Equatable {
    public let nodeID: String
    /// `IP:PORT` of its cluster port; nil if that is not known.
    public let address: String?

    public init(nodeID: String, address: String?) {
        self.nodeID = nodeID
        self.address = address
    }
}
