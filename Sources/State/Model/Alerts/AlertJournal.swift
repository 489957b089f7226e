public import Platform

/// Which alerts have begun, and which receivers know of them. The next leader continues from it. There is at most one.
public struct AlertJournal: ClusterObject {
    /// An alert that has begun. It stays after its end until all receivers have been told. News has ended from the start.
    public struct Entry: Codable, Sendable, Equatable {
        /// As it was when it began, or when it became critical.
        public var alert: Alert
        public var endedAt: Timestamp?
        /// Whether each receiver of this alert has accepted the message about its present state, by the receiver's name.
        public var isDelivered: [String: Bool] = [:]

        public init(_ alert: Alert) { self.alert = alert }

        enum CodingKeys: String, CodingKey {
            case alert = "Alert"
            case endedAt = "EndedAt"
            case isDelivered = "Delivered"
        }
    }

    public static let table = "alert-journal"
    /// The ID of the only one.
    public static let onlyID = "alerts"

    public var id = AlertJournal.onlyID
    public var version = ObjectVersion()
    public var createdAt = Timestamp.zero
    public var updatedAt = Timestamp.zero
    /// In the order in which they were added.
    public var entries: [Entry] = []
    /// The first error of each failing receiver since its last success, by the receiver's name.
    public var failures: [String: String] = [:]

    public var name: String? { nil }

    public init() {}

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case entries = "Entries"
        case failures = "Failures"
    }
}
