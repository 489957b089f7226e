public import Platform

/// What nodes, services, routes or places of data have used, step by step: the answer to `GET /cluster/usage/history`, and each node's part of it.
public struct UsageHistory: Codable, Sendable, Equatable {
    /// What is measured.
    public enum Figure: Int, Sendable, CaseIterable {
        case nanoCPUs, memoryBytes, diskBytes, receivedBytes, sentBytes, requests, errors
        /// Percentiles of the duration of requests, in milliseconds. The leader computes them from `Series.durations`.
        case duration50, duration95, duration99

        /// Whether its values are rates per second.
        public var isRate: Bool { [.nanoCPUs, .receivedBytes, .sentBytes, .requests, .errors].contains(self) }
    }

    /// The figures of one subject. Each has the mean of every step, or nil where nothing is known.
    public struct Series: Codable, Sendable, Equatable {
        public var id: String
        private var nanoCPUs, memoryBytes, diskBytes, receivedBytes, sentBytes, requests, errors: [Double?]?
        private var duration50, duration95, duration99: [Double?]?
        /// The durations of the requests of each step. Only in the part of a node.
        public var durations: [DurationCounts?]?

        public init(id: String) { self.id = id }

        /// Nil if the figure has no value at all.
        public subscript(figure: Figure) -> [Double?]? {
            get { self[keyPath: Self.field(of: figure)] }
            set { self[keyPath: Self.field(of: figure)] = newValue }
        }

        private static func field(of figure: Figure) -> WritableKeyPath<Series, [Double?]?> {
            switch figure {
            case .nanoCPUs: \.nanoCPUs
            case .memoryBytes: \.memoryBytes
            case .diskBytes: \.diskBytes
            case .receivedBytes: \.receivedBytes
            case .sentBytes: \.sentBytes
            case .requests: \.requests
            case .errors: \.errors
            case .duration50: \.duration50
            case .duration95: \.duration95
            case .duration99: \.duration99
            }
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case nanoCPUs = "NanoCPUs"
            case memoryBytes = "MemoryBytes"
            case diskBytes = "DiskBytes"
            case receivedBytes = "ReceivedBytes"
            case sentBytes = "SentBytes"
            case requests = "Requests"
            case errors = "Errors"
            case duration50 = "Duration50"
            case duration95 = "Duration95"
            case duration99 = "Duration99"
            case durations = "Durations"
        }
    }

    /// The leader's question to a node, which answers with an array of `Series`.
    public struct Query: Codable, Sendable, Equatable {
        public static let path = "/usage/history"
        /// The most IDs and steps of one question.
        public static let idLimit = 100
        public static let stepLimit = 288

        /// The IDs of services, of tasks or of the node itself, or what `id(ofRoute:of:)` and `id(ofPlace:)` give.
        public var ids: [String]
        /// Counted from 1970.
        public var firstMinute: Int
        public var minutesPerStep: Int
        public var steps: Int

        /// The subject of a route's figures. Another service may take the route later.
        public static func id(ofRoute routeID: String, of serviceID: String) -> String {
            "route \(serviceID) \(routeID)"
        }

        /// The subject of the size of a volume or a folder, by its `NodeVolume.shortName`.
        public static func id(ofPlace name: String) -> String { "data \(name)" }

        public init(ids: [String], firstMinute: Int, minutesPerStep: Int, steps: Int) {
            (self.ids, self.firstMinute, self.minutesPerStep, self.steps) = (ids, firstMinute, minutesPerStep, steps)
        }
    }

    /// How far back nodes keep figures.
    public static let minutes = 30 * 1_440
    /// The lengths of the steps in which nodes keep figures, the finest first, and how far back each reaches. All are minutes.
    public static let tiers = [
        (step: 1, reach: 2 * 1_440), (step: 5, reach: 8 * 1_440), (step: 60, reach: minutes + 1_440),
    ]

    public var start: Timestamp
    public var stepSeconds: Int
    public var series: [Series]
    /// The number of nodes that may have figures and did not give them; nil if there are none.
    public var missingNodes: Int?

    /// The answer to a query before any node has given its part.
    public init(for query: Query) {
        (start, stepSeconds) = (Timestamp(seconds: Int64(query.firstMinute) * 60), query.minutesPerStep * 60)
        series = query.ids.map(Series.init)
    }

    enum CodingKeys: String, CodingKey {
        case start = "Start"
        case stepSeconds = "StepSeconds"
        case series = "Series"
        case missingNodes = "MissingNodes"
    }
}
