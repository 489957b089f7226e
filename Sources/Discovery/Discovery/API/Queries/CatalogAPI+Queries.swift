public import HTTP
internal import Model
internal import Platform

/// Prepared queries, which every node reads and runs by itself.
extension CatalogAPI {
    /// Whether the request runs a prepared query that has the rights of a token of its own: anybody may do so.
    public func isOpenToAll(_ request: HTTPRequest) -> Bool {
        guard request.method.isSafe, case .execute(let name)? = try? QueryPath(request.path) else { return false }
        return (try? keeper.current.queries.find(name))?.admitsAll(at: WallClock.now()) == true
    }

    nonisolated(nonsending) func answer(
        to path: QueryPath, _ request: HTTPRequest, from node: String, within rights: CatalogRights
    ) async throws -> DiscoveryAnswer {
        let options = try ReadOptions(request.query)
        switch path {
        case .all, .one:
            let edition =
                if let index = options.index {
                    try await keeper.edition(of: .queries, after: index, within: options.waitWithJitter)
                } else {
                    keeper.edition
                }
            return try list(path, edition.catalog, within: rights)
        case .explain(let name):
            let catalog = keeper.current
            guard let known = try catalog.queries.find(name) else { throw HTTPError.noQuery }
            try rights.check(.read, known.query)
            var json = JSONWriter()
            json.object { json in
                json.name("Query")
                QueryJSON.write(known.query, to: &json)
            }
            return DiscoveryAnswer(index: catalog.index(of: .queries), body: json.bytes)
        case .execute(let name): return try await run(name, request, from: node, within: rights)
        }
    }

    private func list(
        _ path: QueryPath, _ catalog: Catalog, within rights: CatalogRights
    ) throws -> DiscoveryAnswer {
        var readable = ReadableRecords(for: rights)
        let queries: [KnownQuery]
        if case .one(let id) = path {
            guard let query = catalog.queries.query(id: id) else { throw HTTPError.noQuery }
            try rights.check(.read, query.query)
            queries = [query]
        } else {
            // Those without a name are only for who knows their IDs.
            queries = readable.only(catalog.queries.all) { rights, known in
                known.query.name.map { rights.allows(.read, .query, $0) } ?? false
            }
        }
        var json = JSONWriter()
        json.list(queries) { QueryJSON.write($1.query, to: &$0) }
        var answer = DiscoveryAnswer(index: catalog.index(of: .queries), body: json.bytes)
        answer.hasGaps = readable.showsGaps
        return answer
    }

    private nonisolated(nonsending) func run(
        _ name: String, _ request: HTTPRequest, from node: String, within rights: CatalogRights
    ) async throws -> DiscoveryAnswer {
        let limit = try request.query.integer("limit") ?? 0
        guard try !QueryFlag.isSet("connect", in: request.query) else {
            throw HTTPError(.notImplemented, "there is no service mesh here. Leave 'connect' out")
        }
        let (catalog, datacenter) = (keeper.shown, self.datacenter)
        let origin = QueryOrigin(node: node, address: request.peer.address.flatMap(Self.host))
        let near = request.query["near"] ?? ""
        guard let known = try catalog.queries.find(name) else { throw HTTPError.noQuery }
        let execute: @Sendable () throws -> DiscoveryAnswer = {
            let result = try catalog.run(known, from: origin, near: near, at: WallClock.now())
            return Self.answer(result, limit, catalog, CatalogJSON(datacenter: datacenter), within: rights)
        }
        let service = CatalogName(known.query.selection.service)
        let isLarge = (catalog.serviceTree.find(service)?.instances.count ?? 0) > LargeReads.entries
        return isLarge ? try await LargeReads.run(execute) : try execute()
    }

    private static func answer(
        _ result: QueryResult, _ limit: Int, _ catalog: Catalog, _ shapes: CatalogJSON, within rights: CatalogRights
    ) -> DiscoveryAnswer {
        var readable = ReadableRecords(for: rights)
        let all = readable.only(result.instances)
        let instances = limit > 0 ? all.prefix(limit) : all[...]
        let service = result.query.selection.service
        var json = JSONWriter()
        json.object { json in
            json.member("Service", service)
            json.name("Nodes")
            json.list(instances) { json, instance in
                shapes.writeHealth(instance, checkIndex: catalog.index(of: .node(instance.node.name)), to: &json)
            }
            QueryJSON.writeTimeToLive(of: result.query, to: &json)
            json.member("Datacenter", shapes.datacenter)
            json.member("Failovers", 0)
        }
        var answer = DiscoveryAnswer(index: catalog.index(of: .service(service)), body: json.bytes)
        answer.hasGaps = readable.showsGaps
        return answer
    }

    private static func host(_ address: SocketAddress) -> String? {
        switch address.unmapped {
        case .ipv4(let address, _): "\(address)"
        case .ipv6(let address, _): "\(address)"
        case .unix: nil
        }
    }
}
