import HTTP
import Platform

/// How a read is to be answered: by whom, and when.
struct ReadOptions {
    enum Consistency: String, Sendable {
        /// By the leader, as long as it holds its lease; where it holds none, as `consistent`.
        case leader
        /// By the leader, once a majority has said that it still is one.
        case consistent
        /// By whoever is asked.
        case stale
    }

    enum Limits {
        static let defaultWait = Duration.seconds(300)
        static let maximumWait = Duration.seconds(600)
        /// Up to a sixteenth is added, so that those who began together do not come back together.
        static let jitterDivisor = 16
    }

    var consistency = Consistency.leader
    /// Answered at once where it is nil, else when what is read has a higher one.
    var index: UInt64?
    var wait = Limits.defaultWait

    /// - Parameters:
    ///   - unsaid: how the read is answered if the client does not say it.
    ///   - lastContact: since the asked node heard of the leader.
    /// - Throws: `HTTPError` 400.
    init(
        _ query: HTTPQuery, unsaid: Consistency = .leader, lastContact: @autoclosure () -> Duration = Duration.zero
    ) throws(HTTPError) {
        consistency = try Consistency(query, unsaid: unsaid, lastContact: lastContact())
        if let text = query["index"], !text.isEmpty {
            guard let index = UInt64(text) else { throw HTTPError(.badRequest, "Invalid index: '\(text)'") }
            if index > 0 { self.index = index }
        }
        if let text = query["wait"], !text.isEmpty {
            guard let wait = QueryDuration.parse(text) else {
                throw HTTPError(.badRequest, "Invalid wait time '\(text)': it must be a duration such as 30s or 5m")
            }
            self.wait = wait == .zero ? Limits.defaultWait : min(wait, Limits.maximumWait)
        }
    }

    /// The wait with its random part.
    var waitWithJitter: Duration {
        wait + .nanoseconds(Int64.random(in: 0...max(1, (wait / Limits.jitterDivisor).nanoseconds)))
    }
}

extension ReadOptions.Consistency {
    /// - Throws: `HTTPError` 400.
    init(_ query: HTTPQuery, unsaid: Self, lastContact: @autoclosure () -> Duration) throws(HTTPError) {
        let longest = try Self.longestStaleness(query)
        let isStale = query.contains("stale") || longest != nil
        if query.contains("consistent") {
            for (name, isThere) in [("stale", isStale), ("cached", query.contains("cached"))] where isThere {
                throw HTTPError(.badRequest, "Cannot specify ?\(name) with ?consistent, conflicting semantics.")
            }
            self = .consistent
        } else if let longest {
            self = lastContact() > longest ? .leader : .stale
        } else {
            self = isStale ? .stale : query.contains("leader") ? .leader : unsaid
        }
    }

    /// `max_stale`; nil if it is missing or zero, which says nothing.
    private static func longestStaleness(_ query: HTTPQuery) throws(HTTPError) -> Duration? {
        guard let text = query["max_stale"], !text.isEmpty else { return nil }
        guard let duration = QueryDuration.parse(text) else {
            throw HTTPError(.badRequest, "Invalid max_stale value \"\(text.prefix(100))\"")
        }
        return duration == .zero ? nil : duration
    }
}
