public import Platform

/// The leader's question to a node about the logs that it keeps. The answer has one `Part` on each line.
public struct LogSearch: Codable, Sendable, Equatable {
    public static let path = "/logs/search"
    /// The most lines of context, and the most steps of a histogram.
    public static let contextLimit = 100
    public static let stepLimit = 500

    /// A piece of a node's answer.
    public struct Part: Codable, Sendable {
        public var lines: [FoundLine] = []
        /// No later part has a hit before this time, in the order of the search. Nil in the last part.
        public var reached: Timestamp?
        /// The hits in each of `steps`; only in the last part.
        public var counts: [Int]?
        /// What the node could not search; only in the last part.
        public var warning: String?

        public init() {}
    }

    /// Empty for all lines.
    public var text = ""
    public var isRegex = false
    public var ignoresCase = false
    /// The values that a line of JSON must have, by the names of their members. Dots lead into objects.
    public var fields: [String: String] = [:]
    public var stack: String?
    /// Names or IDs; empty for all services.
    public var services: [String] = []
    public var taskID: String?
    public var since: Timestamp?
    public var until: Timestamp?
    /// The number of lines of the same task before and after each hit.
    public var context = 0
    /// The most hits; nil for all.
    public var limit: Int?
    /// Whether the newest lines come first.
    public var isReversed = false
    /// Counts the hits in so many equal steps from `since` to `until`, and sends no lines.
    public var steps: Int?

    /// Whether it is for requests to routes, and not for the output of tasks.
    public var isOfRoutes = false
    public var host: String?
    public var statuses: ClosedRange<Int>?
    /// The duration in milliseconds that a request must exceed.
    public var slowerThan: Int64?

    /// The rights of the caller; nil for one who may read everything.
    public var policy: AccessPolicy?

    public init() {}

    /// Whether the lines of an owner are searched.
    public func covers(_ owner: LogOwner) -> Bool {
        owner.isOfRoutes == isOfRoutes && (stack == nil || owner.stack == stack)
            && (services.isEmpty || services.contains(owner.serviceID) || services.contains(owner.service))
            && policy?.allows(.read, .service, labels: owner.labels) != false
    }

    /// Whether a request has the host, the status and the duration that are asked for.
    public func admits(_ request: RequestRecord) -> Bool {
        (host == nil || request.host == host) && statuses?.contains(request.status ?? 0) != false
            && request.milliseconds > slowerThan ?? -1
    }
}
