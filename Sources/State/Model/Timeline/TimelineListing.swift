/// The answer to `GET /cluster/timeline`.
public struct TimelineListing: Codable, Sendable, Equatable {
    /// The number of entries in an answer to a request without `limit`.
    public static let defaultLimit = 500
    /// The highest `limit`.
    public static let entryLimit = 5_000

    /// The oldest first.
    public var entries: [TimelineEntry]
    /// Why entries may be missing; nil if none are.
    public var warnings: [String]?

    public init(entries: [TimelineEntry], warnings: [String]) {
        self.entries = entries
        self.warnings = warnings.isEmpty ? nil : warnings
    }

    enum CodingKeys: String, CodingKey {
        case entries = "Entries"
        case warnings = "Warnings"
    }
}
