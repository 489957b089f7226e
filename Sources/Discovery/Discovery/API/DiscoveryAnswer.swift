import HTTP

/// A route's answer, before the headers that all answers have.
struct DiscoveryAnswer: Sendable {
    var status = HTTPStatus.ok
    /// Of what was read, deletions included.
    var index: UInt64 = 1
    var contentType = "application/json"
    var body: [UInt8] = []
    /// Whether the body is what somebody has put here, which no browser must run.
    var isForeign = false
    /// Whether the leader may know more.
    var mayBeStale = false
    /// Whether something was left out that the client may not read.
    var hasGaps = false
    /// Whether the client wanted an answer from its agent's cache.
    var isCached = false
    /// How a read was answered; nil on routes where Consul does not say it.
    var consistency: ReadOptions.Consistency?
    /// Where many get this answer. Only the three members above are changed then.
    private(set) var latest: LatestResponse?

    /// The header that says so of `hasGaps`.
    static let gapsField = "X-Consul-Results-Filtered-By-ACLs"

    /// Longer bodies are not kept a second time.
    private static let sharedBytes = 64 << 10

    /// What headers say beside the answer's own.
    struct Circumstances: Equatable {
        let knowsLeader: Bool
        /// Since when the leader was not heard of, in milliseconds.
        let lastContact: Int64
        let isCached: Bool
        let consistency: ReadOptions.Consistency?
    }

    /// The same answer; thousands to whom it is sent at once share its head and body.
    func forMany() -> DiscoveryAnswer {
        guard body.count <= Self.sharedBytes else { return self }
        var answer = self
        answer.latest = LatestResponse()
        return answer
    }

    func response(knowing leader: any LeaderContact) -> HTTPResponse {
        let circumstances = Circumstances(
            knowsLeader: leader.knowsLeader,
            lastContact: mayBeStale ? Self.milliseconds(leader.lastContact) : 0, isCached: isCached,
            consistency: consistency)
        return latest?.response(circumstances) { response(circumstances) } ?? response(circumstances)
    }

    private func response(_ circumstances: Circumstances) -> HTTPResponse {
        var headers = Self.headers(
            index: index, knowsLeader: circumstances.knowsLeader,
            lastContact: .milliseconds(circumstances.lastContact))
        if let consistency = circumstances.consistency {
            headers.add("X-Consul-Effective-Consistency", consistency.rawValue)
        }
        if circumstances.isCached {
            headers.add("X-Cache", "HIT")
            headers.add("Age", "0")
        }
        if hasGaps { headers.add(Self.gapsField, "true") }
        if !body.isEmpty { headers.add("Content-Type", contentType) }
        if isForeign {
            headers.add("X-Content-Type-Options", "nosniff")
            headers.add("Content-Security-Policy", "sandbox")
        }
        return HTTPResponse(status, headers: headers, body: HTTPBody(body))
    }

    static func headers(index: UInt64, knowsLeader: Bool, lastContact: Duration = .zero) -> HTTPHeaders {
        var headers = HTTPHeaders()
        // Most answers add their content type.
        headers.reserve(4)
        headers.add("X-Consul-Index", String(max(1, index)))
        headers.add("X-Consul-LastContact", String(milliseconds(lastContact)))
        headers.add("X-Consul-KnownLeader", knowsLeader ? "true" : "false")
        return headers
    }

    private static func milliseconds(_ duration: Duration) -> Int64 {
        let (seconds, attoseconds) = duration.components
        return max(0, seconds * 1_000 + attoseconds / 1_000_000_000_000_000)
    }
}
