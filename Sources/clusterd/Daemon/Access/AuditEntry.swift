import Discovery
import HTTP
import Model
import Platform

/// One call that the audit log holds: who, what, from where, and what came of it. Nothing of bodies but an object's name, and the keys
/// that a transaction writes; nothing of queries and headers.
struct AuditEntry: Sendable {
    private enum Limits {
        static let pathBytes = 1_024
        static let nameBytes = 1_024
    }

    var time: Timestamp
    var caller: Caller
    var from: String
    var method: String
    var path: String
    /// The name of what was to be made, or what a transaction was to write, where only the body or the handler says it.
    var object: String?
    private(set) var status = 0
    private(set) var duration = Duration.zero

    private let clock: any TimeSource
    private let start: Duration

    /// A call that has no answer yet.
    init(_ request: HTTPRequest, by caller: Caller, clock: any TimeSource) {
        self.clock = clock
        (time, start) = (clock.wall, clock.monotonic)
        self.caller = caller
        from = request.peer.address.flatMap { if case .unix = $0 { nil } else { "\($0.unmapped)" } } ?? "unix"
        method = request.method.name
        path = request.path
    }

    /// Notes the answer and how long it took.
    mutating func end(_ status: HTTPStatus) {
        self.status = status.code
        duration = clock.monotonic - start
    }

    /// The name in the body of a call that makes something; the body is whole then.
    ///
    /// - Throws: `HTTPError` 413 for more than such a body may have.
    static func object(of request: inout HTTPRequest) async throws -> String? {
        let bytes = try await request.body.collect(upTo: HTTPJSON.defaultLimit)
        request.body = HTTPBody(bytes)
        return (try? RequestJSON.peek(Named.self, into: bytes))?.name ?? request.query["name"]
    }

    /// The verbs and keys that the body of a transaction would write; the body is whole then. Nil for another call, and
    /// for transactions that only read.
    ///
    /// - Throws: `HTTPError` 413 for more than such a body may have.
    static func object(ofTransaction request: inout HTTPRequest) async throws -> String? {
        guard request.path == "/v1/txn" else { return nil }
        let bytes = try await request.body.collect(upTo: DiscoveryAPI.transactionBytes)
        request.body = HTTPBody(bytes)
        let writes = DiscoveryAPI.writes(ofTransaction: bytes)
        return writes.isEmpty ? nil : writes.joined(separator: ", ")
    }

    private struct Named: Decodable {
        let name: String?

        enum CodingKeys: String, CodingKey { case name = "Name" }
    }

    /// One line of JSON.
    var line: [UInt8] {
        let member = { (name: String, value: String) in "\"\(name)\":\(JSON.quoted(value))" }
        var members = [
            member("time", time.description), member("who", caller.description), member("by", caller.proof),
            member("from", from), member("method", method), member("path", Self.cut(path, Limits.pathBytes)),
        ]
        if let object { members.append(member("object", Self.cut(object, Limits.nameBytes))) }
        let milliseconds = duration.components.seconds * 1000 + duration.components.attoseconds / 1_000_000_000_000_000
        members += ["\"status\":\(status)", "\"milliseconds\":\(milliseconds)"]
        return Array(("{" + members.joined(separator: ",") + "}\n").utf8)
    }

    private static func cut(_ text: String, _ limit: Int) -> String {
        text.utf8.count <= limit ? text : String(decoding: text.utf8.prefix(limit), as: UTF8.self) + "..."
    }
}

extension Caller {
    /// The caller's proof of identity.
    var proof: String {
        switch identity {
        case .local: "socket"
        case .manager: "channel"
        case .client: "certificate"
        case .token: "token"
        case .user: "login"
        case .task: "sandbox"
        case .anyone: "nothing"
        }
    }
}
