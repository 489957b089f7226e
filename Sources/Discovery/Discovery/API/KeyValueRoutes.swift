import HTTP
import Model
import Platform
import Store

/// `/v1/kv/:key`.
struct KeyValueRoutes {
    enum Limits {
        static let keyBytes = 4096
        static let valueBytes = 512 << 10
    }

    let cluster: any DiscoveryCluster

    static func read(_ key: String, _ query: HTTPQuery, for rights: CatalogRights) throws(HTTPError) -> DiscoveryRead {
        let bytes = Array(key.utf8)
        if query.contains("keys") {
            try checkLength(key)
            let separator = query["separator"] ?? query["seperator"] ?? ""
            return .keys(prefix: bytes, separator: Array(separator.utf8), rights: rights)
        }
        if query.contains("recurse") {
            try checkLength(key)
            return .entries(prefix: bytes, rights: rights)
        }
        try check(key)
        return .entry(bytes, isRaw: query.contains("raw"))
    }

    /// The topic of a watch of the key, or with `recurse` of all keys that begin with it.
    static func topic(_ key: String, _ query: HTTPQuery) throws(HTTPError) -> WatchTopic {
        if query.contains("recurse") {
            try checkLength(key)
            return .prefix(Array(key.utf8))
        }
        try check(key)
        return .key(Array(key.utf8))
    }

    /// A put as its path and query describe it.
    struct Put {
        private let key: String
        private let flags: UInt64
        private let expected: UInt64
        private let operation: KeyValueCommand.Operation
        /// Empty unless the put acquires or releases a lock.
        let session: String

        init(_ key: String, _ query: HTTPQuery) throws(HTTPError) {
            try KeyValueRoutes.check(key)
            self.key = key
            flags = try KeyValueRoutes.number(query, "flags") ?? 0
            expected = try KeyValueRoutes.number(query, "cas") ?? 0
            let conditions = query.items.isEmpty ? [] : ["cas", "acquire", "release"].filter(query.contains)
            guard conditions.count <= 1 else {
                throw HTTPError(.badRequest, "Conflicting flags: " + conditions.joined(separator: ", "))
            }
            let operation: KeyValueCommand.Operation =
                switch conditions.first {
                case "cas": .checkAndSet
                case "acquire": .acquire
                case "release": .release
                default: .set
                }
            self.operation = operation
            session = operation.namesSession ? query[conditions[0]] ?? "" : ""
        }

        /// - Parameter quota: that of the calling task; nil for other callers.
        func command(_ value: [UInt8], within quota: StackQuota?) throws(HTTPError) -> Command {
            try quota?.check([
                StackQuota.Write(key: Array(key.utf8), valueBytes: value.count, isLock: operation.namesSession)
            ])
            return KeyValueCommand.command(
                operation, key: Array(key.utf8), value: value, flags: flags, expected: expected, session: session)
        }
    }

    /// The decoded key in a path that begins with `/v1/kv`.
    static func key(in path: String) throws(HTTPError) -> String {
        var path = path
        return try PercentCoding.decode(
            path.withUTF8 {
                String(decoding: UnsafeBufferPointer(rebasing: $0.dropFirst("/v1/kv/".utf8.count)), as: UTF8.self)
            })
    }

    nonisolated(nonsending) func put(_ key: String, _ request: HTTPRequest, of task: TaskCaller?) async throws
        -> DiscoveryAnswer
    {
        let put = try Put(key, request.query)
        let value: [UInt8]
        do {
            value = try await request.body.collect(upTo: Limits.valueBytes)
        } catch let error as HTTPError where error.status == .contentTooLarge {
            throw HTTPError(.contentTooLarge, "Request body too large, max size: \(Limits.valueBytes) bytes")
        }
        let command = try put.command(value, within: StackQuota(of: task, in: cluster.store))
        return try await propose(command, session: put.session)
    }

    nonisolated(nonsending) func delete(_ key: String, _ request: HTTPRequest) async throws -> DiscoveryAnswer {
        let query = request.query
        let isTree = query.contains("recurse")
        let expected = try Self.number(query, "cas")
        if isTree, expected != nil { throw HTTPError(.badRequest, "Conflicting flags: recurse, cas") }
        if isTree { try Self.checkLength(key) } else { try Self.check(key) }
        return try await propose(
            KeyValueCommand.command(
                isTree ? .deleteTree : expected == nil ? .delete : .checkAndDelete, key: Array(key.utf8),
                expected: expected ?? 0))
    }

    private nonisolated(nonsending) func propose(
        _ command: Command, session: String = ""
    ) async throws -> DiscoveryAnswer {
        try Self.answer(to: try await cluster.proposer.propose(command.encoded), session: session)
    }

    /// The answer to a put or a deletion, from the encoded result of its command.
    static func answer(to result: [UInt8], session: String) throws -> DiscoveryAnswer {
        let (revision, output) = try CommandResult(decoding: result).get()
        switch output.first.flatMap(KeyValueCommand.Answer.init) {
        case .done: return DiscoveryAnswer(index: revision, body: Array("true".utf8))
        case .noSession: throw HTTPError(.internalServerError, "invalid session \"\(session)\"")
        case .refused, nil: return DiscoveryAnswer(index: revision, body: Array("false".utf8))
        }
    }

    static func check(_ key: String) throws(HTTPError) {
        guard !key.isEmpty else { throw HTTPError(.badRequest, "Missing key name") }
        try checkLength(key)
        // Few keys have two dots to look at closely.
        if key.utf8.contains(UInt8(ascii: ".")), key.split(byte: "/").contains("..") {
            throw HTTPError(.badRequest, "the key '\(key)' must not contain '..' as a part of its path")
        }
    }

    static func checkLength(_ key: String) throws(HTTPError) {
        guard key.utf8.count <= Limits.keyBytes else {
            throw HTTPError(.badRequest, "the key is longer than \(Limits.keyBytes) bytes")
        }
    }

    static func number(_ query: HTTPQuery, _ name: String) throws(HTTPError) -> UInt64? {
        guard let text = query[name] else { return nil }
        guard let number = UInt64(text) else {
            throw HTTPError(.badRequest, "query parameter '\(name)' must be a whole number, not '\(text)'")
        }
        return number
    }
}
