import Access
import ControlAPI
import DockerAPI
import HTTP
import Model
import Platform
import Store

/// `GET /cluster/timeline`.
struct TimelineRoutes: Sendable {
    private enum Limits {
        /// A new leader answers calls a moment before its loops run.
        static let termWait: Duration = .seconds(4)
        static let termPoll: Duration = .milliseconds(50)
    }

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        // Each entry has its own audience.
        leader.get("/cluster/timeline", .open) { try .json(await Self(api: $0).listing($1)) }
    }

    /// The leader's records, and a warning if it could not complete them with those of other managers.
    func history() async throws -> (history: TimelineHistory, warnings: [String]) {
        try await api.clock.poll(every: Limits.termPoll, within: Limits.termWait) {
            api.feature(MonitoringFeature.self).timeline != nil
        }
        guard let merge = api.feature(MonitoringFeature.self).timeline else { throw HTTPError.notLeading }
        let warning = try await merge.awaitFirstExchange()
        return (try await merge.timeline.present(), warning.map { [$0] } ?? [])
    }

    /// A query for all entries that the caller of a request may see.
    func query(for request: HTTPRequest) throws -> TimelineQuery {
        TimelineQuery(view: try api.view(for: request))
    }

    private func listing(_ request: HTTPRequest) async throws -> TimelineListing {
        let given = { (name: String) in request.query[name].flatMap { $0.isEmpty ? nil : $0 } }
        var query = try query(for: request)
        query.since = try LogAnswer.instant(given("since"), "since")
        query.until = try LogAnswer.instant(given("until"), "until")
        query.stack = given("stack")
        query.service = given("service")
        query.kinds = request.query.values(of: "kind").flatMap { $0.split(byte: ",").map(String.init) }
        query.limit = try request.query.integer("limit") ?? query.limit
        guard (1...TimelineListing.entryLimit).contains(query.limit) else {
            throw HTTPError(.badRequest, "'limit' must be from 1 to \(TimelineListing.entryLimit)")
        }
        if let unknown = query.kinds.first(where: { TimelineEntry.Kind(rawValue: $0) == nil }) {
            let kinds = TimelineEntry.Kind.allCases.map(\.rawValue).joined(separator: ", ")
            throw HTTPError(.badRequest, "'kind' must be one of \(kinds), not '\(unknown.prefix(60))'")
        }
        let (history, warnings) = try await history()
        return try query.listing(of: history, warnings: warnings)
    }
}
