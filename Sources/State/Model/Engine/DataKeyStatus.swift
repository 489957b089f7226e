/// The encryption keys of a manager's log, snapshots and database, by number (`GET /swarm/data-key`; not in Docker).
public struct DataKeyStatus: Codable, Sendable, Equatable {
    /// The key that seals.
    public var newest: UInt32
    /// Earlier keys that are kept because something may be sealed with them.
    public var former: [UInt32]

    public init(newest: UInt32, former: [UInt32]) {
        self.newest = newest
        self.former = former
    }

    enum CodingKeys: String, CodingKey {
        case newest = "Newest"
        case former = "Former"
    }
}
