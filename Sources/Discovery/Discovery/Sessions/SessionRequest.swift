import HTTP
import Platform

/// A client's request to begin a session.
struct SessionRequest {
    enum Limits {
        static let bodyBytes = 64 << 10
        static let textBytes = 1024
        static let checks = 64
        static let checkBytes = 2_048
        static let leastTTL = Duration.seconds(10)
        static let greatestTTL = Duration.seconds(86_400)
        static let defaultLockDelay = Duration.seconds(15)
        static let greatestLockDelay = Duration.seconds(60)
        /// A lock delay that is a number below it is one of seconds, else of nanoseconds: Consul's rule.
        static let secondsBelow: Double = 1_000
    }

    /// As clients send it. What Consul does not know either is ignored.
    private struct Body: Decodable {
        /// A length of time as text, or as a number.
        enum Delay: Decodable {
            case text(String)
            case number(Double)

            init(from decoder: any Decoder) throws {
                let container = try decoder.singleValueContainer()
                if let text = try? container.decode(String.self) {
                    self = .text(text)
                } else {
                    self = .number(try container.decode(Double.self))
                }
            }
        }

        struct ServiceCheck: Decodable {
            var id: String?

            enum CodingKeys: String, CodingKey { case id = "ID" }
        }

        var name: String?
        var node: String?
        var behavior: String?
        var ttl: String?
        var lockDelay: Delay?
        var checks: [String]?
        var nodeChecks: [String]?
        var serviceChecks: [ServiceCheck]?

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case node = "Node"
            case behavior = "Behavior"
            case ttl = "TTL"
            case lockDelay = "LockDelay"
            case checks = "Checks"
            case nodeChecks = "NodeChecks"
            case serviceChecks = "ServiceChecks"
        }
    }

    /// Without an id; the node is empty if the request names none.
    private(set) var session: KeySession

    /// - Parameter body: JSON, or nothing.
    /// - Throws: `HTTPError` that says what is wrong.
    init(parsing body: [UInt8]) throws(HTTPError) {
        let body = try RequestJSON.peek(Body.self, into: body.isEmpty ? Array("{}".utf8) : body)
        session = KeySession(id: "")
        session.name = try Self.checked(body.name, "Name")
        session.node = try Self.checked(body.node, "Node")
        switch body.behavior ?? "" {
        case "", "release": session.behavior = .release
        case "delete": session.behavior = .delete
        case let other:
            throw HTTPError.refusal("Invalid Behavior setting '\(other)': it must be release or delete")
        }
        session.ttlText = try Self.checked(body.ttl, "TTL")
        session.ttl = try Self.ttl(session.ttlText)
        if session.ttl == .zero { session.ttlText = "" }
        session.lockDelay = try Self.lockDelay(body.lockDelay)
        (session.checks, session.serviceChecks) = try Self.checks(body)
    }

    private static func checked(_ text: String?, _ name: String) throws(HTTPError) -> String {
        let text = text ?? ""
        guard text.utf8.count <= Limits.textBytes else {
            throw HTTPError(.badRequest, "'\(name)' is longer than \(Limits.textBytes) bytes")
        }
        return text
    }

    private static func ttl(_ text: String) throws(HTTPError) -> Duration {
        if text.isEmpty { return .zero }
        guard let ttl = QueryDuration.parse(text) else {
            throw HTTPError.refusal("Session TTL '\(text)' invalid: it must be a duration such as 30s")
        }
        guard ttl == .zero || (Limits.leastTTL...Limits.greatestTTL).contains(ttl) else {
            throw HTTPError.refusal(
                "Invalid Session TTL '\(text)', must be between [\(QueryDuration.text(Limits.leastTTL))="
                    + "\(QueryDuration.text(Limits.greatestTTL))]")
        }
        return ttl
    }

    private static func lockDelay(_ value: Body.Delay?) throws(HTTPError) -> Duration {
        let delay: Duration? =
            switch value {
            case nil: Limits.defaultLockDelay
            case .text(let text)?: text.isEmpty ? Limits.defaultLockDelay : QueryDuration.parse(text)
            case .number(let number)?: Self.lockDelay(of: number)
            }
        guard let delay else {
            throw HTTPError(.badRequest, "Request decode failed: 'LockDelay' must be a duration such as 15s")
        }
        return min(delay, Limits.greatestLockDelay)
    }

    private static func lockDelay(of number: Double) -> Duration? {
        guard number.isFinite, number >= 0 else { return nil }
        let nanoseconds = number < Limits.secondsBelow ? number * 1e9 : number
        return .nanoseconds(Int64(min(nanoseconds, Double(Limits.greatestLockDelay.nanoseconds))))
    }

    /// `Checks` is the former name of both lists. The node's own health is among them unless one of them is empty.
    private static func checks(_ body: Body) throws(HTTPError) -> (node: [String], service: [String]) {
        let former = body.checks ?? []
        var node = body.nodeChecks ?? (body.checks?.isEmpty == true ? [] : [CatalogCheck.nodeHealth])
        node += former.filter { !node.contains($0) }
        let service = (body.serviceChecks ?? []).map { $0.id ?? "" }
        guard node.count + service.count <= Limits.checks else { throw HTTPError(.badRequest, "too many checks") }
        for check in node + service where check.isEmpty || check.utf8.count > Limits.checkBytes {
            throw HTTPError(.badRequest, "the ID of a check must have 1 to \(Limits.checkBytes) bytes")
        }
        return (node, service)
    }
}
