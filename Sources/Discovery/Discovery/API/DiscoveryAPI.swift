public import HTTP
internal import Model
internal import Platform
internal import Store

/// The Consul HTTP API over the replicated state.
public struct DiscoveryAPI: Sendable {
    let cluster: any DiscoveryCluster
    /// Of the caller.
    let rights: CatalogRights

    /// - Parameter rights: those of the caller, where its policy does not allow the call as a whole.
    public init(cluster: any DiscoveryCluster, within rights: CatalogRights = .all) {
        (self.cluster, self.rights) = (cluster, rights)
    }

    /// Whether the path is one of this API's.
    public static func serves(_ path: String) -> Bool { path.utf8.starts(with: "/v1/".utf8) }

    /// The longest body of a transaction.
    public static let transactionBytes = TransactionRequest.Limits.bodyBytes

    /// The answer to `/v1/acl/...` while there is no token. The first words are Consul's, and clients look for them.
    public static let withoutTokens = HTTPError(
        .unauthorized, "ACL support disabled: there is no token yet. Create one with 'clusterctl token create'")

    /// The writes in the body of `PUT /v1/txn` as `VERB KEY`, in order; empty if it is no transaction.
    public static func writes(ofTransaction body: [UInt8]) -> [String] {
        guard let request = try? TransactionRequest(parsing: body) else { return [] }
        let keys = request.operations.filter { !$0.verb.isRead }.map { operation in
            "\(operation.verb.text) \(String(decoding: operation.key, as: UTF8.self))"
        }
        return keys
            + request.catalog.filter { !$0.verb.isRead }.map { "\($0.verb.rawValue) \($0.record.transactionName)" }
    }

    /// The answer, an error's included: text, with Consul's headers.
    public nonisolated(nonsending) func respond(to request: HTTPRequest) async -> HTTPResponse {
        await Self.respond(to: request, knowing: cluster) { try await answer($0) }
    }

    /// The same for any part of the API.
    static nonisolated(nonsending) func respond(
        to request: HTTPRequest, knowing leader: any LeaderContact,
        _ answer: nonisolated(nonsending) (HTTPRequest) async throws -> HTTPResponse
    ) async -> HTTPResponse {
        do {
            try RequestScope.check(request)
            let response = try await answer(request)
            return request.query.contains("pretty") ? try await JSONIndent.indented(response) : response
        } catch {
            return failure(error, knowsLeader: leader.knowsLeader)
        }
    }

    /// An error as Consul answers it: whatever is wrong on this side is a 500. Consul's clients try again after that one and give
    /// their locks up after any other.
    public static func failure(_ error: any Error, knowsLeader: Bool) -> HTTPResponse {
        let error = error is CancellationError ? stopping : HTTPError(describing: error)
        var headers = DiscoveryAnswer.headers(index: 1, knowsLeader: knowsLeader)
        headers.add(error.headers)
        headers.add("Content-Type", "text/plain; charset=utf-8")
        return HTTPResponse(
            error.status.code > 501 ? .internalServerError : error.status, headers: headers,
            body: HTTPBody(error.message))
    }

    private static let stopping = HTTPError(
        .internalServerError, "this node is stopping. Try again, or use another one")

    /// The only datacenter, by the name that Consul gives the first one.
    static let datacenter = "dc1"

    /// - Parameter name: what the client says, if anything.
    /// - Throws: `HTTPError` where that is another datacenter than the only one.
    static func checkDatacenter(_ name: String?, _ datacenter: @autoclosure () -> String) throws(HTTPError) {
        guard let name, !name.isEmpty else { return }
        let datacenter = datacenter()
        guard name.lowercased() != datacenter.lowercased() else { return }
        throw HTTPError(
            .internalServerError, "No path to datacenter '\(name.prefix(80))': there is only \(datacenter)")
    }

    private nonisolated(nonsending) func answer(_ request: HTTPRequest) async throws -> HTTPResponse {
        try Self.checkDatacenter(request.query["dc"], cluster.catalog?.datacenter ?? Self.datacenter)
        let path = request.path
        if path.utf8.starts(with: "/v1/kv/".utf8) || path == "/v1/kv" { return try await keys(request) }
        if !request.method.isSafe, let query = try QueryPath(path) { return try await change(query, request) }
        if CatalogAPI.hasPath(of: request) { return try await catalog(request) }
        if path.utf8.starts(with: "/v1/session/".utf8) {
            return try await session(String(path.after(bytes: "/v1/session/") ?? ""), request)
        }
        if path.utf8.starts(with: "/v1/event/".utf8) { return try await event(request) }
        if path.utf8.starts(with: "/v1/operator/".utf8) { return try await operate(request) }
        if let rest = path.after(bytes: "/v1/acl/"), TokenRoutes.areInUse(cluster.store.snapshot) {
            return try await access(String(rest), request)
        }
        switch path {
        case "/v1/txn": return try await transaction(request)
        case "/v1/snapshot":
            guard [.get, .put].contains(request.method) else { throw HTTPError.methodNotAllowed(request) }
            let routes = SnapshotRoutes(cluster: cluster)
            return try await onLeader(request) {
                request.method == .get ? try await routes.save() : try await routes.restore(request)
            }
        case LeaderRevision.path:
            // Between managers.
            let options = try ReadOptions(request.query)
            return try await onLeader(request) {
                try await confirm(options)
                let revision = cluster.store.revision
                return DiscoveryAnswer(index: revision, body: Array("\(revision)".utf8))
            }
        case "/v1/status/leader", "/v1/status/peers":
            try Self.checkReading(request)
            return status(path == "/v1/status/leader")
        default: return response(try AbsentRoutes.answer(request))
        }
    }

    private static func checkReading(_ request: HTTPRequest) throws(HTTPError) {
        guard request.method == .get || request.method == .head else {
            throw HTTPError.methodNotAllowed(request)
        }
    }

    // MARK: Parts of the API

    /// From the catalog in memory, whoever leads; a read that is to be fresh waits until it shows all that was acknowledged before.
    private nonisolated(nonsending) func catalog(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard let catalog = cluster.catalog else { throw HTTPError.unknownPath }
        // After a start it is made first: an empty one would take all targets from who asks.
        if !catalog.keeper.hasReached(1), cluster.store.revision > 0 {
            try await catalog.keeper.reach(revision: 1)
            guard catalog.keeper.hasReached(1) else { throw Self.behind }
        }
        var consistency = ReadOptions.Consistency.stale
        if request.method.isSafe {
            let options = try ReadOptions(request.query, unsaid: .stale, lastContact: cluster.lastContact)
            consistency = options.consistency
            try await freshen(options)
        } else if !rights.isAll {
            // Whose the entries are that are to be changed.
            try await freshen()
            consistency = .leader
        }
        if consistency != .stale {
            let revision = cluster.store.revision
            try await catalog.keeper.reach(revision: revision)
            guard catalog.keeper.hasReached(revision) else { throw Self.behind }
        }
        return try await catalog.answer(request, consistency: consistency, within: rights)
            .response(knowing: cluster)
    }

    private nonisolated(nonsending) func change(
        _ query: QueryPath, _ request: HTTPRequest
    ) async throws -> HTTPResponse {
        let request = try await checked(request, changing: query)
        let response = try await onLeader(request) { try await QueryRoutes(cluster: cluster).change(query, request) }
        // Whoever saves a query finds it here.
        if response.status.isSuccess, let revision = response.headers["X-Consul-Index"].flatMap({ UInt64($0) }) {
            try await cluster.catalog?.keeper.reach(revision: revision)
        }
        return response
    }

    private static let behind = HTTPError(
        .internalServerError, "the catalog of this manager is behind. Try again, or use another manager")

    private nonisolated(nonsending) func keys(_ request: HTTPRequest) async throws -> HTTPResponse {
        let key = try KeyValueRoutes.key(in: request.path)
        let routes = KeyValueRoutes(cluster: cluster)
        switch request.method {
        case .get where request.query.contains("watch"): return try watch(key, request.query)
        case .get, .head: return try await read(try KeyValueRoutes.read(key, request.query, for: rights), request)
        case .put:
            try checkUse(ofSession: request.query["acquire"] ?? request.query["release"] ?? "")
            return try await onLeader(request) { try await routes.put(key, request, of: rights.task) }
        case .delete: return try await onLeader(request) { try await routes.delete(key, request) }
        default: throw HTTPError.methodNotAllowed(request)
        }
    }

    private nonisolated(nonsending) func event(_ request: HTTPRequest) async throws -> HTTPResponse {
        let routes = EventRoutes(cluster: cluster)
        if request.path == "/v1/event/list" {
            try Self.checkReading(request)
            return try await onLeader(request) { try await routes.list(request.query) }
        }
        guard let name = request.path.after(bytes: "/v1/event/fire/") else { throw HTTPError.unknownPath }
        guard request.method == .put else { throw HTTPError.methodNotAllowed(request) }
        let decoded = try PercentCoding.decode(String(name))
        return try await onLeader(request) { try await routes.fire(decoded, request) }
    }

    private nonisolated(nonsending) func access(_ path: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        guard request.method.isSafe else {
            return try await onLeader(request) { try await TokenRoutes(cluster: cluster).change(path, request) }
        }
        return try await readNow(
            try readOptions(request), isLarge: { _ in false },
            answer: { try TokenRoutes.read(path, request, $0) })
    }

    private nonisolated(nonsending) func operate(_ request: HTTPRequest) async throws -> HTTPResponse {
        let routes = OperatorRoutes(cluster: cluster)
        switch request.path {
        case "/v1/operator/kv/compact":
            guard request.method == .put else { throw HTTPError.methodNotAllowed(request) }
            return try await onLeader(request) { try await WatchRoutes(cluster: cluster).compact(request.query) }
        case "/v1/operator/raft/configuration":
            try Self.checkReading(request)
            return response(routes.configuration())
        case "/v1/operator/autopilot/health":
            try Self.checkReading(request)
            return try await onLeader(request) { routes.health() }
        case "/v1/operator/autopilot/configuration" where request.method == .put:
            return try await onLeader(request) { try await routes.changeAutopilot(request) }
        case "/v1/operator/autopilot/configuration":
            try Self.checkReading(request)
            try await freshen(readOptions(request))
            return response(try routes.autopilot())
        case "/v1/operator/usage":
            try Self.checkReading(request)
            return response(try routes.usage())
        default:
            throw HTTPError(
                .notImplemented, "this is not supported. 'clusterctl manager' and 'clusterctl node' manage the servers")
        }
    }

    private func watch(_ key: String, _ query: HTTPQuery) throws -> HTTPResponse {
        let topic = try KeyValueRoutes.topic(key, query)
        let headers = DiscoveryAnswer.headers(
            index: cluster.store.revision, knowsLeader: cluster.knowsLeader, lastContact: cluster.lastContact)
        return try WatchRoutes(cluster: cluster).watch(topic, query, headers: headers)
    }

    private nonisolated(nonsending) func transaction(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard request.method == .put else { throw HTTPError.methodNotAllowed(request) }
        let options = try readOptions(request)
        let (body, transaction) = try await TransactionRoutes.request(request)
        if !transaction.catalog.isEmpty { try rights.checkDirectCatalogAccess() }
        for operation in transaction.operations { try checkUse(ofSession: operation.session) }
        var onward = request
        onward.body = HTTPBody(body)
        guard transaction.isReadOnly, transaction.catalog.isEmpty else {
            return try await onLeader(onward) {
                try StackQuota(of: rights.task, in: cluster.store)?.check(transaction.operations)
                return try await TransactionRoutes(cluster: cluster).run(transaction)
            }
        }
        return try await readNow(
            options, isLarge: { _ in transaction.readsTrees },
            answer: { try TransactionRoutes.read(transaction, from: $0) })
    }

    /// As far as this member knows; it needs no leader.
    private func status(_ isAboutLeader: Bool) -> HTTPResponse {
        let servers = cluster.servers
        var json = JSONWriter()
        if isAboutLeader {
            json.value(servers.first(where: \.isLeader)?.address ?? "")
        } else {
            json.list(servers.filter(\.isVoter).map(\.address).sorted())
        }
        return response(DiscoveryAnswer(index: cluster.store.revision, body: json.bytes))
    }

    private nonisolated(nonsending) func session(_ rest: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        let slash = rest.firstIndex(byte: "/") ?? rest.endIndex
        let verb = rest[..<slash]
        let name = try PercentCoding.decode(String(rest[slash...].dropFirst()))
        let routes = SessionRoutes(cluster: cluster)
        switch verb {
        case "list", "info", "node":
            try Self.checkReading(request)
            let what: DiscoveryRead =
                verb == "list" ? .sessions : verb == "info" ? .session(name) : .sessionsOnNode(nodeName(name))
            guard verb == "list" || !name.isEmpty else {
                throw HTTPError(.badRequest, "Missing \(verb == "info" ? "session" : "node name")")
            }
            return try await read(rights.isAll ? what : .readable(what, rights), request)
        case "create", "destroy", "renew":
            guard request.method == .put else { throw HTTPError.methodNotAllowed(request) }
            if verb == "create" {
                let (completed, session) = try await SessionRoutes.completed(request, node: cluster.nodeName)
                let owner: SessionOwner? = rights.task.map(SessionOwner.init)
                if owner == nil { try rights.check(.write, .session, nodeName(session.node)) }
                return try await onLeader(completed) {
                    try StackQuota(of: rights.task, in: cluster.store)?.checkNewSession()
                    return try await routes.create(session, of: owner)
                }
            }
            guard !name.isEmpty else { throw HTTPError(.badRequest, "Missing session") }
            try await checkChange(ofSession: name)
            return try await onLeader(request) {
                verb == "renew" ? try await routes.renew(name) : try await routes.destroy(name)
            }
        default: throw HTTPError.unknownPath
        }
    }

    /// The name of a node that a client names in any letter case, or by its ID.
    private func nodeName(_ given: String) -> String {
        cluster.catalog?.keeper.current.nodeName(given) ?? given
    }

    // MARK: Leader and consistency

    private func readOptions(_ request: HTTPRequest) throws(HTTPError) -> ReadOptions {
        try ReadOptions(request.query, lastContact: cluster.lastContact)
    }

    private nonisolated(nonsending) func onLeader(
        _ request: HTTPRequest, _ body: nonisolated(nonsending) () async throws -> DiscoveryAnswer
    ) async throws -> HTTPResponse {
        if cluster.isLeading { return response(try await body()) }
        // The next leader would not know the calling task.
        guard rights.task == nil else {
            throw HTTPError(.internalServerError, "No cluster leader: it has changed. Try again")
        }
        return try await cluster.forward(request)
    }

    private nonisolated(nonsending) func read(
        _ read: DiscoveryRead, _ request: HTTPRequest
    ) async throws -> HTTPResponse {
        let options = try readOptions(request)
        if let index = options.index {
            try await freshen(options)
            if let answer = try await cluster.watches.answer(to: read, after: index, within: options.waitWithJitter) {
                return response(answer, options)
            }
        }
        return try await readNow(options, isLarge: { read.isLarge(in: $0) }, answer: { read.answer(from: $0) })
    }

    /// Answers without waiting for a change.
    private nonisolated(nonsending) func readNow(
        _ options: ReadOptions, isLarge: (Snapshot) -> Bool,
        answer: @escaping @Sendable (Snapshot) throws -> DiscoveryAnswer
    ) async throws -> HTTPResponse {
        try await freshen(options)
        let snapshot = cluster.store.snapshot
        guard isLarge(snapshot) else { return response(try answer(snapshot), options) }
        return response(try await LargeReads.run { try answer(snapshot) }, options)
    }

    /// Sees to it that this member's state shows what was acknowledged before the call, as far as that is wanted.
    nonisolated(nonsending) func freshen(_ options: ReadOptions) async throws {
        if options.consistency == .stale { return }
        if cluster.isLeading {
            do { return try await confirm(options) } catch  where !cluster.isLeading {
                // Another leads by now, which it has only learnt: that one is asked.
            }
        }
        let isConsistent = options.consistency == .consistent
        let questions = isConsistent ? cluster.watches.consistentQuestions : cluster.watches.questions
        try await questions.ask { [cluster] in
            try await LeaderRevision(cluster: cluster).reach(isConsistent: isConsistent)
        }
    }

    /// On the leader: that it still is one, by its lease or by a majority's word.
    private nonisolated(nonsending) func confirm(_ options: ReadOptions) async throws {
        if options.consistency != .consistent, cluster.holdsLease { return Self.readsByLease.increment() }
        Self.readsByQuorum.increment()
        // One round for all who ask meanwhile: each is answered by one that began after it came.
        try await cluster.watches.confirmations.ask { [cluster] in try await cluster.confirmLeadership() }
    }

    static let readsByLease = Metrics.shared.counter(
        "martlet_discovery_reads_by_lease_total", "Reads that this manager served as the leader, by its lease.")
    private static let readsByQuorum = Metrics.shared.counter(
        "martlet_discovery_reads_by_quorum_total",
        "Reads that this manager served as the leader, once a majority had confirmed that it is.")

    private func response(_ answer: DiscoveryAnswer, _ options: ReadOptions? = nil) -> HTTPResponse {
        var answer = answer
        if options?.consistency == .stale { answer.mayBeStale = true }
        return answer.response(knowing: cluster)
    }
}
