public import Platform

/// Keeps matching alerts from being sent for a time. They stay in the list.
public struct AlertSilence: Codable, Sendable, Equatable {
    /// The body of `POST /cluster/alerts/silences`.
    public struct Request: Codable, Sendable {
        public var match: String
        public var seconds: Int64
        public var comment: String?

        public init(match: String, seconds: Int64, comment: String?) {
            (self.match, self.seconds, self.comment) = (match, seconds, comment)
        }

        enum CodingKeys: String, CodingKey {
            case match = "Match"
            case seconds = "Seconds"
            case comment = "Comment"
        }
    }

    /// The ID of an alert, a kind, the name of an object or of a stack, or `*` for all alerts.
    public var match: String
    public var until: Timestamp
    public var comment: String?

    public init(match: String, until: Timestamp, comment: String? = nil) {
        (self.match, self.until, self.comment) = (match, until, comment)
    }

    /// Whether it is about this alert, at whatever time.
    public func matches(_ alert: Alert) -> Bool {
        ["*", alert.id, alert.kind, alert.object.name, alert.object.stack].contains(match)
    }

    enum CodingKeys: String, CodingKey {
        case match = "Match"
        case until = "Until"
        case comment = "Comment"
    }
}
