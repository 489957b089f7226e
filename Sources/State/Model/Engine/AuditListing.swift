public import Platform

/// The answer to `GET /cluster/audit`.
public struct AuditListing: Codable, Sendable {
    /// A line of a node's audit log, with the names that it has there.
    public struct Entry: Codable, Sendable {
        public var time: Timestamp
        public var who: String
        public var from: String
        public var method: String
        public var path: String
        public var object: String?
        public var status: Int
        /// The node that took the call. The leader adds it.
        public var node: String?
    }

    /// Where a node gives the leader its newest entries.
    public static let nodePath = "/node/audit"
    public static let entryLimit = 1_000

    public var entries: [Entry] = []
    /// The names of nodes that did not respond.
    public var missingNodes: [String] = []

    public init() {}

    enum CodingKeys: String, CodingKey {
        case entries = "Entries"
        case missingNodes = "MissingNodes"
    }
}
