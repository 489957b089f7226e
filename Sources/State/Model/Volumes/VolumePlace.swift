public import Platform

/// The node that has the data of a slot whose tasks are gone: the next one returns there.
public struct VolumePlace: Codable, Sendable, Equatable {
    public var slot: Int
    public var nodeID: String
    /// When the last task that ran there was made: what a younger one left elsewhere is newer.
    public var createdAt: Timestamp

    public init(slot: Int, nodeID: String, createdAt: Timestamp) {
        self.slot = slot
        self.nodeID = nodeID
        self.createdAt = createdAt
    }

    enum CodingKeys: String, CodingKey {
        case slot = "Slot"
        case nodeID = "NodeID"
        case createdAt = "CreatedAt"
    }
}
