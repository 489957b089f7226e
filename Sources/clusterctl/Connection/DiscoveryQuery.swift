import APIClient
import HTTP
import Platform

/// A read of Consul's API that can be waited for: its answer has an index, which goes up when the answer changes.
struct DiscoveryQuery: Sendable {
    enum Limits {
        /// How long one request waits for a change.
        static let wait = 60
        /// The same with what the daemon adds to it, and the way.
        static let request = Duration.seconds(80)
    }

    var path: [String]
    var parameters: [(String, String?)] = []
    /// The answer where there is nothing.
    var absent = "[]"

    struct Answer: Sendable, Equatable {
        var index: UInt64
        /// JSON on one line.
        var body: [UInt8]
    }

    /// - Parameter index: that of the last answer; 0 answers at once.
    /// - Throws: `EngineError` or `Failure`.
    func answer(after index: UInt64 = 0, from engine: EngineClient) async throws -> Answer {
        var query = parameters
        if index > 0 { query += [("index", "\(index)"), ("wait", "\(Limits.wait)s")] }
        do {
            return try await withTimeLimit(Limits.request) { [query] in
                let response = try await engine.open(
                    .get, path, query: query, api: KeyValueStore.api, accepting: [404])
                let body = try await response.body.collect(upTo: EngineClient.answerLimit)
                let index = response.headers["X-Consul-Index"].flatMap { UInt64($0) } ?? 0
                guard response.status == .notFound else { return Answer(index: index, body: body) }
                // An empty answer says that there is nothing, a text that there is no such path.
                guard body.isEmpty else {
                    let text = String(decoding: body.prefix(1000), as: UTF8.self)
                    throw EngineError(status: 404, message: Terminal.harmless(text))
                }
                return Answer(index: index, body: Array(absent.utf8))
            }
        } catch is TimeLimitPassed {
            throw Failure("\(engine.peer) does not respond", exitStatus: Failure.Exit.unreachable)
        }
    }
}

extension DiscoveryQuery {
    static func key(_ key: String) -> Self { Self(path: ["kv", key]) }
    static func keys(_ prefix: String) -> Self { Self(path: ["kv", prefix], parameters: [("recurse", nil)]) }
    static let services = Self(path: ["catalog", "services"], absent: "{}")
    static let nodes = Self(path: ["catalog", "nodes"])

    /// A node with its services as of now; null if there is none of that name.
    static func node(_ name: String) -> Self {
        Self(path: ["catalog", "node", name], parameters: [("consistent", nil)], absent: "null")
    }

    /// The instances of a service, with their nodes and checks.
    static func service(_ name: String, tag: String? = nil, isPassing: Bool = false) -> Self {
        var parameters: [(String, String?)] = tag.map { [("tag", $0)] } ?? []
        if isPassing { parameters.append(("passing", nil)) }
        return Self(path: ["health", "service", name], parameters: parameters)
    }
}

/// Follows the answer to a query through lost connections and changes of leaders.
struct QueryFollower {
    private enum Limits {
        static let retry = Backoff(from: .seconds(1), to: .seconds(15))
        /// Between two answers that say the same.
        static let sameAnswer = Duration.milliseconds(100)
    }

    let query: DiscoveryQuery
    private let engine: EngineClient
    /// Is told of a connection that is lost, once, and of its return.
    private let warn: @Sendable (String) -> Void
    /// Whether already the first request is tried again.
    private let isPatient: Bool
    private var index: UInt64 = 0
    private var last: [UInt8]?

    init(
        _ query: DiscoveryQuery, engine: EngineClient, isPatient: Bool = false,
        warn: @escaping @Sendable (String) -> Void
    ) {
        self.isPatient = isPatient
        self.query = query
        self.engine = engine
        self.warn = warn
    }

    /// The first answer, then each that differs from the one before.
    ///
    /// - Throws: what the first request met, and later what trying again does not mend.
    mutating func next() async throws -> DiscoveryQuery.Answer {
        var retry = Limits.retry
        while true {
            do {
                let answer = try await query.answer(after: index, from: engine)
                if retry.count > 0 { warn("The daemon responds again.") }
                retry.reset()
                index = Self.next(after: index, answer.index)
                if answer.body != last {
                    last = answer.body
                    return answer
                }
                try await Task.sleep(for: Limits.sameAnswer)
            } catch {
                try Task.checkCancellation()
                guard last != nil || isPatient, Self.isTemporary(error) else { throw error }
                if retry.count == 0 { warn("\(error)\nTrying again until it responds.") }
                try await Task.sleep(for: retry.next())
            }
        }
    }

    /// The index to wait for next. After a restore the index may be lower: then all is read anew.
    static func next(after index: UInt64, _ answered: UInt64) -> UInt64 { answered < index ? 0 : answered }

    private static func isTemporary(_ error: any Error) -> Bool {
        guard let error = error as? EngineError else { return true }
        return error.status >= 500 || error.status == 429
    }
}
