public import HTTP
import Model
import Platform
import Synchronization

/// Answers the leader's `TimelineMerge` with the timeline of the manager that this node is.
public final class TimelineExchange: Sendable {
    /// The leader's first request.
    struct Comparison: Codable, Sendable {
        static let path = "/timeline/compare"
        /// The `digest` of the leader's IDs.
        var digest: String
    }

    /// The answer to a `Comparison`.
    struct Inventory: Codable, Sendable {
        /// The IDs of all records; nil if they are the same as the leader's.
        var ids: [String]?
    }

    /// The leader's further requests. The answer is an array of the wanted records.
    struct Transfer: Codable, Sendable {
        static let path = "/timeline/transfer"
        /// The limit of records in each direction, which keeps a message below `HTTPJSON.defaultLimit`.
        static let limit = 200
        var given: [TimelineRecord]
        var wantedIDs: [String]
    }

    private let timeline = Mutex<Timeline?>(nil)

    public init() {}

    /// - Parameter timeline: nil when the node stops being a manager.
    public func serve(_ timeline: Timeline?) { self.timeline.withLock { $0 = timeline } }

    /// Adds the routes for the leader's requests.
    public func register(in router: inout Router) {
        router.post(Comparison.path) { [self] request in
            let comparison = try await request.decode(Comparison.self)
            let ids = try await served().present().records.map(\.entry.id)
            return try .json(Inventory(ids: Self.digest(of: ids) == comparison.digest ? nil : ids))
        }
        router.post(Transfer.path) { [self] request in
            let (transfer, timeline) = (try await request.decode(Transfer.self), try served())
            let wanted = Set(transfer.wantedIDs.prefix(Transfer.limit))
            let records = try await timeline.present().records.filter { wanted.contains($0.entry.id) }
            await timeline.add(transfer.given)
            return try .json(records)
        }
    }

    /// - Parameter ids: in the order of `TimelineHistory.records`.
    static func digest(of ids: [String]) -> String { Digest.hex(Digest.sha256(ids.joined(separator: " "))) }

    private func served() throws -> Timeline {
        guard let timeline = timeline.withLock({ $0 }) else {
            throw HTTPError(.serviceUnavailable, "this node is not a manager")
        }
        return timeline
    }
}
