public import HTTP
internal import Platform
internal import Store

/// Puts and reads of one key that need no task. `respond(to:)` gives the same answers, and all refusals.
extension DiscoveryAPI {
    /// Whether a request below `/v1/kv/` puts or reads one key, with no option that may wait or that changes the form of the answer.
    public static func isPlain(_ request: HTTPRequest) -> Bool {
        guard request.method == .get || request.method == .put else { return false }
        return request.query.items.allSatisfy { item in
            switch item.name {
            case "stale", "raw", "flags", "cas", "acquire", "release", "dc", "token": true
            default: false
            }
        }
    }

    /// Answers a request that `isPlain`, unless another member has to be asked.
    ///
    /// - Throws: `HTTPError` for an invalid request. Nothing was proposed then.
    public func respondDirectly(to request: HTTPRequest, body: [UInt8], reply: @escaping DirectAnswer.Reply) throws
        -> DirectAnswer
    {
        try RequestScope.check(request)
        try Self.checkDatacenter(request.query["dc"], cluster.catalog?.datacenter ?? Self.datacenter)
        let key = try KeyValueRoutes.key(in: request.path)
        if request.method == .get { return try readDirectly(key, request.query) }
        guard cluster.isLeading, body.count <= KeyValueRoutes.Limits.valueBytes else { return .declined }
        let put = try KeyValueRoutes.Put(key, request.query)
        try checkUse(ofSession: put.session)
        let command = try put.command(body, within: StackQuota(of: rights.task, in: cluster.store))
        let isProposed = cluster.proposer.tryPropose(command.encoded) {
            [cluster, session = put.session] result in
            reply {
                do {
                    return try KeyValueRoutes.answer(to: result.get(), session: session).response(knowing: cluster)
                } catch {
                    return Self.failure(error, knowsLeader: cluster.knowsLeader)
                }
            }
        }
        return isProposed ? .pending : .declined
    }

    private func readDirectly(_ key: String, _ query: HTTPQuery) throws -> DirectAnswer {
        let read = try KeyValueRoutes.read(key, query, for: rights)
        let mayBeStale = query.contains("stale")
        if !mayBeStale {
            guard cluster.isLeading, cluster.holdsLease else { return .declined }
            Self.readsByLease.increment()
        }
        var answer = read.answer(from: cluster.store.snapshot)
        answer.mayBeStale = mayBeStale
        return .response(answer.response(knowing: cluster))
    }
}
