public import HTTP
internal import Platform

/// Consul's catalog, health and prepared queries over HTTP, answered from the catalog that every node holds.
public struct CatalogAPI: Sendable {
    let keeper: CatalogKeeper
    private let writer: any CatalogWriter
    /// The header by which a worker that hands a read on says its name: clients call it `_agent`.
    static let nodeField = "X-Martlet-Node"

    /// This node's name, which clients call `_agent`.
    private let node: String
    let datacenter: String

    /// - Parameters:
    ///   - keeper: what is answered from.
    ///   - writer: takes registrations.
    ///   - node: this node's name in the catalog.
    public init(keeper: CatalogKeeper, writer: any CatalogWriter, node: String, datacenter: String = "dc1") {
        self.keeper = keeper
        self.writer = writer
        self.node = node
        self.datacenter = datacenter
    }

    /// Whether a node answers the request by itself. Others are for a manager, among them reads of the catalog for which its copy is
    /// not fresh enough.
    ///
    /// - Parameter lastContact: since this node heard of the leader.
    public static func serves(
        _ request: HTTPRequest, lastContact: @autoclosure () -> Duration = Duration.zero
    ) -> Bool {
        guard hasPath(of: request) else { return false }
        guard request.method.isSafe else { return true }
        let consistency = try? ReadOptions.Consistency(request.query, unsaid: .stale, lastContact: lastContact())
        // A mistake is named by whoever is asked.
        return consistency ?? .stale == .stale
    }

    static func hasPath(of request: HTTPRequest) -> Bool {
        request.path.hasPrefix(bytes: "/v1/catalog/") || request.path.hasPrefix(bytes: "/v1/health/")
            || QueryPath.isOne(request.path)
    }

    /// The answer, an error's included, with Consul's headers.
    ///
    /// - Parameter rights: of the caller.
    public nonisolated(nonsending) func respond(
        to request: HTTPRequest, knowing leader: any LeaderContact, within rights: CatalogRights = .all
    ) async -> HTTPResponse {
        await DiscoveryAPI.respond(to: request, knowing: leader) { request in
            try await answer(request, within: rights).response(knowing: leader)
        }
    }

    /// - Parameter consistency: how fresh the catalog is known to be.
    nonisolated(nonsending) func answer(
        _ request: HTTPRequest, consistency: ReadOptions.Consistency = .stale, within rights: CatalogRights
    ) async throws -> DiscoveryAnswer {
        try DiscoveryAPI.checkDatacenter(request.query["dc"], datacenter)
        switch request.path {
        case "/v1/catalog/register": return try await register(request, within: rights)
        case "/v1/catalog/deregister": return try await deregister(request, within: rights)
        default: break
        }
        let node = request.headers[Self.nodeField] ?? self.node
        if let path = try QueryPath(request.path) {
            guard request.method.isSafe else { throw HTTPError.methodNotAllowed(request) }
            var answer = try await self.answer(to: path, request, from: node, within: rights)
            mark(&answer, request, consistency)
            return answer
        }
        var read = try CatalogRead(request.path, request.query, node: node).named(in: keeper.current)
        read.rights = rights
        guard request.method == .get || request.method == .head else {
            throw HTTPError.methodNotAllowed(request)
        }
        let options = try ReadOptions(request.query)
        let edition =
            if let index = options.index {
                try await keeper.edition(of: read.topic, after: index, within: options.waitWithJitter)
            } else {
                keeper.edition
            }
        var answer = try await edition.answer(to: read, datacenter: datacenter)
        mark(&answer, request, consistency)
        if read.subject == .datacenters { answer.consistency = nil }
        return answer
    }

    /// Notes how a read was answered, for the headers.
    private func mark(
        _ answer: inout DiscoveryAnswer, _ request: HTTPRequest, _ consistency: ReadOptions.Consistency
    ) {
        answer.mayBeStale = consistency == .stale
        answer.consistency = consistency
        answer.isCached = request.query.contains("cached")
    }

    // MARK: Registrations

    private nonisolated(nonsending) func register(
        _ request: HTTPRequest, within rights: CatalogRights
    ) async throws -> DiscoveryAnswer {
        guard request.method == .put else { throw HTTPError.methodNotAllowed(request) }
        let body = try await request.body.collect(upTo: CatalogRegistration.Limits.bodyBytes)
        let catalog = keeper.current
        let changes = try CatalogRegistration(parsing: body, catalog, datacenter).changes
        return try await change(try rights.admitted(changes, in: catalog))
    }

    private nonisolated(nonsending) func deregister(
        _ request: HTTPRequest, within rights: CatalogRights
    ) async throws -> DiscoveryAnswer {
        guard request.method == .put else { throw HTTPError.methodNotAllowed(request) }
        let body = try await request.body.collect(upTo: CatalogRegistration.Limits.bodyBytes)
        let change = try CatalogDeregistration.change(parsing: body, datacenter)
        return try await self.change(try rights.admitted([change], in: keeper.current))
    }

    private nonisolated(nonsending) func change(_ changes: [CatalogChange]) async throws -> DiscoveryAnswer {
        do { return try await write(changes) } catch let error as HTTPError where error.status == .badRequest {
            throw HTTPError.refusal(error.message)
        }
    }

    @discardableResult
    nonisolated(nonsending) func write(_ changes: [CatalogChange]) async throws -> DiscoveryAnswer {
        if !changes.isEmpty { try await writer.write(changes) }
        return DiscoveryAnswer(index: keeper.current.revision, body: Array("true".utf8))
    }
}
