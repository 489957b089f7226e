public import HTTP
import Model
import Platform

/// `/v1/agent/...` as Consul answers it.
extension LocalServices {
    /// The release of Consul whose API this one follows. Clients compare it.
    static let consulVersion = "1.20.0"

    /// Answers a request below `/v1/agent/`.
    ///
    /// - Parameter rights: of the caller.
    /// - Throws: `HTTPError` with Consul's status and text: see `DiscoveryAPI.failure`.
    public func respond(
        to request: HTTPRequest, within rights: CatalogRights = .all
    ) async throws -> HTTPResponse {
        try RequestScope.check(request)
        let route = try AgentRoute(path: request.path)
        let isRead = request.method == .get || request.method == .head
        guard route.changesSomething ? request.method == .put : isRead else {
            throw HTTPError.methodNotAllowed(request)
        }
        await lookAtNode()
        var response: HTTPResponse
        if let task = rights.task {
            response = try await answer(route, request, of: TaskRegistrant(task))
        } else if route.changesSomething {
            response = try await change(route, request, within: rights)
        } else {
            response = try await read(route, request, within: rights, of: nil)
        }
        response.headers.add(DiscoveryAnswer.headers(index: 1, knowsLeader: true))
        return request.query.contains("pretty") ? try await JSONIndent.indented(response) : response
    }

    // MARK: Reading

    /// - Parameter task: the calling task, which sees only what it has registered; nil for other clients.
    func read(
        _ route: AgentRoute, _ request: HTTPRequest, within rights: CatalogRights, of task: TaskScope?
    ) async throws -> HTTPResponse {
        var readable = ReadableRecords(for: rights)
        switch route {
        case .node:
            try rights.check(.read, .agent, node.name)
            return try .json(await ownself(to: task))
        case .version: return try .json(["HumanVersion": Self.consulVersion, "SHA": "", "BuildDate": "", "FIPS": ""])
        case .members: return try Self.listed(await members(request.query, &readable), readable)
        case .services:
            let filter = try Self.filter(request.query, sample: ServiceFields(service: Self.sampleService))
            let all = readable.only(shown(to: task).services) { $0.allows(.read, .service, $1.name) }
            let services = all.filter { filter?.holds(for: ServiceFields(service: $0)) ?? true }
            return try Self.listed(
                Dictionary(services.map { ($0.id, json($0)) }, uniquingKeysWith: { first, _ in first }), readable)
        case .checks:
            let sample = CatalogCheck(node: "", id: "", name: "", status: .passing)
            let filter = try Self.filter(request.query, sample: sample)
            let all = readable.only(shown(to: task).checks) { $0.canReadOwner(of: $1.check) }
            let checks = all.filter { filter?.holds(for: $0.check) ?? true }
            return try Self.listed(
                Dictionary(checks.map { ($0.check.id, $0) }, uniquingKeysWith: { first, _ in first }), readable)
        case .service(let id): return try await service(id, request.query, within: rights, of: task)
        case .health(let id):
            if let service = shown(to: task).service(id) { try rights.check(.read, .service, service.name) }
            return try health(id: id, shown(to: task), asText: Self.wantsText(request))
        case .healthByName(let name):
            try rights.check(.read, .service, name)
            return try health(named: name, shown(to: task), asText: Self.wantsText(request))
        case .metrics:
            try rights.checkAll()
            return try await metrics(request)
        case .monitor:
            try rights.checkAll()
            return try Self.monitor(request.query)
        default: throw HTTPError.unknownPath
        }
    }

    private static func listed(_ value: some Encodable, _ readable: ReadableRecords) throws -> HTTPResponse {
        var response = try HTTPResponse.json(value)
        if readable.showsGaps { response.headers.add(DiscoveryAnswer.gapsField, "true") }
        return response
    }

    private static let sampleService = CatalogService(
        node: "", id: "", name: "", taggedAddresses: ["": ServiceAddress(address: "", port: 0)])

    /// - Parameter sample: an element in which every list has one element.
    static func filter(_ query: HTTPQuery, sample: any FilterRecord) throws(HTTPError) -> FilterExpression? {
        guard let text = query["filter"], !text.isEmpty else { return nil }
        let filter = try FilterParser.parse(text)
        try filter.check(against: sample)
        return filter
    }

    private func json(_ service: CatalogService) -> AgentServiceJSON {
        AgentServiceJSON(service: service, datacenter: settings.datacenter)
    }

    private func shown(to task: TaskScope?) -> ShownRegistrations {
        guard let task else { return ShownRegistrations(registry: registry, catalog: catalog.shown, node: node.name) }
        return ShownRegistrations(
            registry: registry.part(of: task, rename: task.plain), catalog: Catalog(), node: node.name)
    }

    /// With `hash` it waits until the service is another one than the client knows.
    private func service(
        _ id: String, _ query: HTTPQuery, within rights: CatalogRights, of task: TaskScope?
    ) async throws -> HTTPResponse {
        let options = try ReadOptions(query)
        let end = now + (query["hash"] == nil ? .zero : options.waitWithJitter)
        while true {
            guard let service = shown(to: task).service(id) else {
                throw HTTPError(.notFound, "unknown service ID: \(id)")
            }
            try rights.check(.read, .service, service.name)
            var json = self.json(service)
            let hash = Digest.hex(Digest.sha256(try JSON.encode(json)).prefix(8))
            if hash != query["hash"] || now >= end {
                json.contentHash = hash
                var response = try HTTPResponse.json(json)
                response.headers.add("X-Consul-ContentHash", hash)
                return response
            }
            try await loop.sleep(for: min(.seconds(1), end - now))
        }
    }

    /// A task does not get the node's labels, nor the address of the leader.
    private func ownself(to task: TaskScope?) async -> AgentSelfJSON {
        let member = member(node, catalog.current, await settings.servers())
        return AgentSelfJSON(
            config: .init(
                datacenter: settings.datacenter, name: node.name, id: node.id, isServer: member.isServer,
                version: Self.consulVersion), member: member, meta: task == nil ? node.meta : [:],
            debugConfig: .init(dnsAddress: settings.dnsAddress),
            stats: task == nil ? stats(isServer: member.isServer, leader: await settings.leader()) : [:])
    }

    private func stats(isServer: Bool, leader: ManagerEndpoint?) -> [String: [String: String]] {
        let shown: ShownRegistrations = shown(to: nil)
        return [
            "agent": ["checks": "\(shown.checks.count)", "services": "\(shown.services.count)"],
            "build": ["version": Self.consulVersion],
            "consul": [
                "known_datacenters": "1", "server": "\(isServer)", "leader": "\(leader?.nodeID == node.id)",
                "leader_addr": leader?.address ?? "",
            ],
            "runtime": ["os": "linux", "version": "clusterd"],
        ]
    }

    /// The daemon's log from now on.
    private static func monitor(_ query: HTTPQuery) throws -> HTTPResponse {
        let name = query["loglevel"]?.lowercased() ?? ""
        guard let level = Logger.Level(name: ["": "info", "trace": "debug", "err": "error"][name] ?? name) else {
            throw HTTPError(.badRequest, "Unknown log level: \(name.prefix(40)). Use debug, info, warn or error")
        }
        let lines = Logger.follow(from: level, as: query.contains("logjson") ? .json : .text)
        return HTTPResponse(
            headers: ["Content-Type": "text/plain; charset=utf-8"],
            body: .stream { writer in
                for await line in lines { try await writer.write(Array(line.utf8)) }
            })
    }

    private func metrics(_ request: HTTPRequest) async throws -> HTTPResponse {
        let text = await Metrics.shared.gather()
        let accepts = request.headers["Accept"] ?? ""
        let wantsPrometheus =
            request.query["format"] == "prometheus" || accepts.contains("application/openmetrics-text")
            || accepts.contains("version=0.0.4")
        if wantsPrometheus {
            return HTTPResponse(headers: ["Content-Type": "text/plain; version=0.0.4"], body: HTTPBody(text))
        }
        return try .json(AgentMetricsJSON(text, at: loop.time.wall))
    }

    // MARK: Health of services

    private static func wantsText(_ request: HTTPRequest) -> Bool {
        request.headers["Accept"]?.hasPrefix(bytes: "text/plain") == true || request.query["format"] == "text"
    }

    private func health(id: String, _ shown: ShownRegistrations, asText: Bool) throws -> HTTPResponse {
        if id.isEmpty { throw HTTPError(.badRequest, "Missing serviceID") }
        guard let service = shown.service(id) else {
            return try Self.answer(
                AgentHealthJSON.missing, .notFound, because: "ServiceId \(id) not found", asText: asText)
        }
        let health = self.health(of: service, shown)
        return try Self.answer(health, Self.status(health.status), because: health.status, asText: asText)
    }

    /// - Parameter reason: all that a client gets who wants text. Others find it in a header, as some libraries do.
    private static func answer(
        _ health: some Encodable, _ status: HTTPStatus, because reason: String, asText: Bool
    ) throws -> HTTPResponse {
        var response: HTTPResponse = asText ? .text(reason, status: status) : try .json(health, status: status)
        response.headers.add("X-Consul-Reason", Terminal.harmless(reason))
        return response
    }

    private func health(named name: String, _ shown: ShownRegistrations, asText: Bool) throws -> HTTPResponse {
        if name.isEmpty { throw HTTPError(.badRequest, "Missing service Name") }
        let all = shown.services.filter { CatalogName($0.name) == CatalogName(name) }.sorted { $0.id < $1.id }
            .map { health(of: $0, shown) }
        // The worst of them.
        let worst = all.max { Self.status($0.status).code < Self.status($1.status).code }
        let status = worst.map { Self.status($0.status) } ?? .notFound
        return try Self.answer(
            all, status, because: worst?.status ?? "ServiceName \(name) Not Found", asText: asText)
    }

    private func health(of service: CatalogService, _ shown: ShownRegistrations) -> AgentHealthJSON {
        let checks: [AgentCheckJSON] = shown.checks(of: service)
        let isMaintained = checks.contains { $0.check.type == CheckDefinition.Kind.maintenance.rawValue }
        let worst = checks.map(\.check.status).max() ?? .passing
        return AgentHealthJSON(
            status: isMaintained ? "maintenance" : worst.rawValue, checks: checks, service: json(service))
    }

    private static func status(_ word: String) -> HTTPStatus {
        switch word {
        case "passing": .ok
        case "warning": .tooManyRequests
        default: .serviceUnavailable
        }
    }
}
