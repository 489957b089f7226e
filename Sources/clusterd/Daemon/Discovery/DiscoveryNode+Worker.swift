import Access
import Discovery
import HTTP
import Model
import Platform
import Synchronization

/// The discovery API of a node that is no manager.
extension DiscoveryNode {
    private enum Limits {
        /// Kinds of calls with one token each that are remembered.
        static let admitted = 1_024
        /// Of a manager's answer.
        static let rightsBytes = 1 << 20
    }

    /// The header by which a manager says which revision its catalog had once it had carried out a call.
    static let revisionField = "X-Martlet-Catalog"

    /// - Parameter rights: those of the caller; nil if the copy's standing has to say them, or a manager.
    nonisolated(nonsending) func respondAsWorker(
        to request: HTTPRequest, within rights: CatalogRights?
    ) async throws -> HTTPResponse {
        let way = worker
        guard let reach = way.reach else {
            if let delay { throw delay }
            // What is registered here is known without a cluster.
            guard let services = way.services, Self.isLocal(request) else { throw Self.noCluster }
            return try await services.respond(to: request, within: rights ?? .all)
        }
        let known = try rights ?? admit(request, way.copy?.standing)
        if Self.isLocal(request), let services = way.services {
            guard let known else {
                return try await services.respond(to: request, within: try await admit(request, by: reach))
            }
            return try await services.respond(to: request, within: known)
        }
        if let known, request.method.isSafe, let copy = way.copy, copy.standing != nil,
            CatalogAPI.serves(request, lastContact: copy.lastContact)
        {
            return await catalogAPI.respond(to: request, knowing: copy, within: known)
        }
        return try await handOn(request, of: known?.task, by: reach)
    }

    // MARK: The copy of the catalog

    /// Begins to keep a copy: the node is a worker.
    func follow(savingTo file: CatalogFile? = nil) {
        let copy = CatalogCopy(
            in: catalog, loop: loop, file: file,
            onStanding: { [weak self] in _ = self?.review(anonymous: $0.anonymous) },
            ask: { [weak self] in
                guard let reach = self?.worker.reach else { throw ManagerReach.noLeader }
                return try await reach.send($0, as: .copy)
            })
        changeWay { way in
            guard way.following == nil else { return }
            way.copy = copy
            // Lives until `stopFollowing`.
            way.following = Task { await copy.run() }
        }
    }

    /// Stops following the catalog, which then stays as it is.
    func stopFollowing() async {
        let following = worker.following
        following?.cancel()
        await following?.value
        changeWay { ($0.following, $0.copy) = (nil, nil) }
    }

    /// The node is in no cluster any more.
    func leaveCluster() {
        changeWay { way in
            (way.reach, way.nodeID) = (nil, nil)
            way.managers = { [] }
        }
        admitted.withLock { $0 = [:] }
        review(anonymous: nil)
        catalog.replace(by: Catalog())
    }

    // MARK: Access

    /// The rights of a caller without a token, or for what is open to all; nil if only a manager can say them.
    ///
    /// - Throws: `HTTPError` 403.
    private func admit(_ request: HTTPRequest, _ standing: CatalogCopy.Standing?) throws -> CatalogRights? {
        if catalogAPI.isOpenToAll(request) { return .all }
        guard let standing, AccessTokens.word(of: request) == nil else { return nil }
        guard let policy = standing.anonymous else { return .all }
        return try Caller(anonymous: policy).catalogRights(for: request)
    }

    /// Has a manager say what the caller's token allows of the call: only this node knows which services it is about. Where none
    /// answers, what was allowed before still is: health checks whose programs report go on.
    private func admit(_ request: HTTPRequest, by reach: ManagerReach) async throws -> CatalogRights {
        let word = AccessTokens.word(of: request)
        let need = DiscoveryAPI.rights(for: request).need.map { "\($0.access) \($0.kind)" } ?? ""
        let call = need + " " + Digest.hex(Digest.sha256(word ?? ""))
        let query: [(String, String?)] = [
            ("method", request.method.name), ("target", request.target), (DiscoveryHost.rightsOption, nil),
        ]
        let question = HTTPRequest(
            .get, DiscoveryHost.admissionPath, query: query,
            headers: word.map { ["X-Consul-Token": $0] } ?? [:])
        let answer: HTTPResponse
        do { answer = try await reach.send(question) } catch {
            guard let rights = admitted.withLock({ $0[call] }) else { throw error }
            return rights
        }
        guard answer.status.isSuccess else {
            if answer.status == .forbidden { admitted.withLock { $0[call] = nil } }
            throw try await HTTPError(answer)
        }
        let body = try await answer.body.collect(upTo: Limits.rightsBytes)
        let rights = body.isEmpty ? CatalogRights.all : try HTTPJSON.decode(CatalogRights.self, from: body)
        admitted.withLock { admitted in
            if admitted.count >= Limits.admitted { admitted = [:] }
            admitted[call] = rights
        }
        return rights
    }

    // MARK: Managers

    /// Has a manager answer, which sees the caller's token, or the ID of the calling task.
    func handOn(_ request: HTTPRequest, of task: TaskCaller?, by reach: ManagerReach) async throws -> HTTPResponse {
        // The manager takes all other paths for requests of this node itself.
        guard DiscoveryAPI.serves(request.path) else { throw HTTPError(.notFound, "page not found") }
        var onward = try await DiscoveryAPI.completed(request, node: ownNode.name)
        if let task { onward = onward.moved(to: DiscoveryHost.taskPath + task.taskID + onward.path) }
        let isSlow = request.query["index"] != nil || request.query.contains("watch")
        var answer = try await reach.send(onward, as: isSlow ? .slow : .quick)
        // Whoever registers a service finds it here.
        try await self.reach(answer)
        answer.headers[Self.revisionField] = nil
        return answer
    }

    /// Returns once this node knows of the catalog what the manager knew that gave the answer.
    func reach(_ answer: HTTPResponse) async throws {
        guard let revision = answer.headers[Self.revisionField].flatMap({ UInt64($0) }) else { return }
        try await catalog.reach(revision: revision)
    }
}

extension HTTPError {
    /// Reads the answer of a manager that refused a request.
    init(_ answer: HTTPResponse) async throws {
        let text = try await answer.body.collect(upTo: 4_096)
        self.init(answer.status, String(decoding: text, as: UTF8.self))
    }
}
