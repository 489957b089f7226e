import HTTP
import Model
import Platform

/// Changes by clients through `/v1/agent/...`.
extension LocalServices {
    /// Consul's answer for success: nothing.
    private static let done = HTTPResponse()

    func change(
        _ route: AgentRoute, _ request: HTTPRequest, within rights: CatalogRights
    ) async throws -> HTTPResponse {
        try check(route, within: rights)
        switch route {
        case .registerService: try await registerService(request, within: rights)
        case .registerCheck: try await registerCheck(request, within: rights)
        case .changeService(.deregister, let id): try await removeService(id)
        case .changeService(_, let id): try await maintain(service: id, request.query)
        case .changeCheck(.deregister, let id): try await removeCheck(id)
        case .changeCheck(let action, let id): try await hear(action, id, request)
        case .maintenance: try await maintain(service: nil, request.query)
        // There are no files of services that somebody edits.
        case .reload: break
        case .join(let address): try join(address)
        case .leave:
            throw HTTPError(.notImplemented, "a node leaves its cluster with 'clusterctl leave'")
        case .forceLeave(let name):
            throw HTTPError(.notImplemented, "a node is removed with 'clusterctl node rm \(name.prefix(100))'")
        default: throw HTTPError.unknownPath
        }
        return Self.done
    }

    // MARK: Rights

    /// Holds a change of what is registered to the services that the caller may change. Bodies of registrations say what these are about.
    private func check(_ route: AgentRoute, within rights: CatalogRights) throws(HTTPError) {
        switch route {
        case .changeService(_, let id):
            if let service = registry.service(id) { try rights.check(.write, .service, service.name) }
        case .changeCheck(_, let id): try checkOwner(ofCheck: id, within: rights)
        case .maintenance: try rights.check(.write, .node, node.name)
        case .reload, .leave, .join, .forceLeave: try rights.check(.write, .agent, node.name)
        default: break
        }
    }

    /// A check belongs to its service, or to the node.
    private func checkOwner(ofCheck id: String, within rights: CatalogRights) throws(HTTPError) {
        if let check = registry.check(id) { try checkOwner(check.definition.serviceID, within: rights) }
    }

    private func checkOwner(_ serviceID: String, within rights: CatalogRights) throws(HTTPError) {
        if serviceID.isEmpty { return try rights.check(.write, .node, node.name) }
        if let service = registry.service(serviceID) { try rights.check(.write, .service, service.name) }
    }

    // MARK: Registration

    private func registerService(_ request: HTTPRequest, within rights: CatalogRights) async throws {
        let body = try await request.body.collect(upTo: ServiceRegistration.Limits.bodyBytes)
        let registration = try ServiceRegistration.request(body, allowsCommands: settings.allowsScripts)
        let id = registration.service?.id ?? ""
        try rights.check(.write, .service, registration.service?.name ?? "")
        // What it takes the place of.
        try checkOwner(id, within: rights)
        for check in registration.checks { try checkOwner(ofCheck: check.id, within: rights) }
        if catalog.current.instance(onNode: node.name, id: id)?.service.taskID != nil {
            throw HTTPError(.badRequest, "Service ID \"\(id)\" belongs to a task of the cluster. Use another ID")
        }
        for id in [id] + registration.checks.map(\.id) { try Self.checkNotOfTask(id) }
        try await add(registration, request.query)
    }

    /// Stores a service with its checks.
    func add(_ registration: ServiceRegistration, _ query: HTTPQuery) async throws {
        guard registry.services.count < LocalRegistry.Limits.services,
            registry.checks.count + registration.checks.count <= LocalRegistry.Limits.checks
        else {
            throw HTTPError(.serviceUnavailable, "this node has the maximum of services or checks. Deregister some")
        }
        let replaces = query["replace-existing-checks"].map { ["", "true"].contains($0) } ?? false
        registry.register(registration, replacesChecks: replaces, at: now)
        try await keep(CatalogName(exactly: registration.service?.id ?? ""))
    }

    private func registerCheck(_ request: HTTPRequest, within rights: CatalogRights) async throws {
        let body = try await request.body.collect(upTo: ServiceRegistration.Limits.bodyBytes)
        let check = try CheckDefinition.request(body, allowsCommands: settings.allowsScripts)
        try checkOwner(check.serviceID, within: rights)
        try checkOwner(ofCheck: check.id, within: rights)
        try Self.checkNotOfTask(check.id)
        try await add(check)
    }

    private static func checkNotOfTask(_ id: String) throws(HTTPError) {
        guard TaskScope(ofID: id) != nil else { return }
        throw HTTPError(
            .badRequest, "ID \"\(id)\" has the suffix that marks the registrations of a task. Use another ID")
    }

    /// Stores a check of a registered service, or of the node.
    func add(_ check: CheckDefinition) async throws {
        guard check.serviceID.isEmpty || registry.service(check.serviceID) != nil else {
            throw HTTPError(.notFound, "ServiceID \"\(check.serviceID)\" does not exist")
        }
        guard registry.checks.count < LocalRegistry.Limits.checks else {
            throw HTTPError(.serviceUnavailable, "this node has the maximum of checks. Deregister some")
        }
        registry.register(check, at: now)
        try await keep(CatalogName(exactly: check.serviceID))
    }

    /// Returns once what has changed of a service is on disk, and in the catalog where that can be reached.
    private func keep(_ service: CatalogName, besides gone: [CatalogEntry] = []) async throws {
        settle()
        try await save(service)
        var entries =
            gone
            + registry.checks(of: service).map {
                CatalogEntry(service: service, check: CatalogName(exactly: $0.definition.id))
            }
        if service != LocalRegistry.node { entries.append(CatalogEntry(service: service)) }
        await show(entries)
    }

    private func removeService(_ id: String) async throws {
        let name = CatalogName(exactly: id)
        guard registry.removeService(name) else {
            if catalog.current.instance(onNode: node.name, id: id)?.service.taskID != nil {
                throw HTTPError(
                    .badRequest,
                    "Service ID \"\(id)\" belongs to a task of the cluster, and is removed with it: see 'clusterctl service'"
                )
            }
            throw Self.unknownService(id)
        }
        try await keep(name)
    }

    private func removeCheck(_ id: String) async throws {
        let name = CatalogName(exactly: id)
        guard let check = registry.checks[name] else { throw Self.unknownCheck(id) }
        registry.removeCheck(name)
        let service = CatalogName(exactly: check.definition.serviceID)
        try await keep(service, besides: [CatalogEntry(service: service, check: name)])
    }

    private static func unknownService(_ id: String) -> HTTPError {
        HTTPError(
            .notFound, "Unknown service ID \"\(id)\". Ensure that the service ID is passed, not the service name.")
    }

    /// Many clients register anew where they find the last words, which Consul had before 1.9.
    private static func unknownCheck(_ id: String) -> HTTPError {
        HTTPError(
            .notFound,
            "Unknown check ID \"\(id)\". Ensure that the check ID is passed, not the check name. CheckID \"\(id)\" does not have "
                + "associated TTL")
    }

    // MARK: Results

    private struct Update: Decodable {
        var status: String
        var output: String

        init(from decoder: any Decoder) throws {
            let members = try ConsulMembers(decoder)
            status = try members.text("Status")
            output = try members.text("Output")
        }
    }

    private func hear(_ action: AgentRoute.Action, _ id: String, _ request: HTTPRequest) async throws {
        var result = CheckResult(status: .passing, output: request.query["note"] ?? "")
        switch action {
        case .warn: result.status = .warning
        case .fail: result.status = .critical
        case .update:
            let body = try await request.body.collect(upTo: ServiceRegistration.Limits.bodyBytes)
            let update = try AgentRequest.decode(Update.self, from: body)
            guard let status = CatalogCheck.Status(rawValue: update.status) else {
                throw HTTPError(.badRequest, "Invalid check status: '\(update.status.prefix(100))'")
            }
            result = CheckResult(status: status, output: update.output)
        case .pass, .deregister, .maintenance: break
        }
        let name = CatalogName(exactly: id)
        guard let check = registry.checks[name] else { throw Self.unknownCheck(id) }
        result.output = CheckOutput.note(result.output, of: check.definition)
        guard registry.hear(result, of: name, at: now) else {
            throw HTTPError(.notFound, "CheckID \"\(id)\" does not have associated TTL")
        }
        settle()
        guard result.status != check.state.status else { return }
        await show([CatalogEntry(service: CatalogName(exactly: check.definition.serviceID), check: name)])
    }

    // MARK: Maintenance

    private func maintain(service id: String?, _ query: HTTPQuery) async throws {
        if id?.isEmpty == true { throw HTTPError(.badRequest, "Missing service ID") }
        guard let text = query["enable"] else { throw HTTPError(.badRequest, "Missing value for enable") }
        guard let isOn = QueryFlag.parse(text) else {
            throw HTTPError(.badRequest, "Invalid value for enable: \"\(text.prefix(100))\"")
        }
        if let id, registry.service(id) == nil {
            throw HTTPError(.notFound, "No service registered with ID \"\(id)\"")
        }
        let check = CheckDefinition.Maintenance.definition(ofService: id, reason: query["reason"] ?? "")
        let name = CatalogName(exactly: check.id)
        if isOn { registry.register(check, at: now) } else { registry.removeCheck(name) }
        let service = CatalogName(exactly: id ?? "")
        try await keep(service, besides: [CatalogEntry(service: service, check: name)])
    }

    // MARK: The cluster

    /// Accepts a request to join another node of the same cluster, which needs no action.
    private func join(_ address: String) throws {
        let host = HostAndPort(address)?.host ?? address
        let catalog = catalog.current
        guard catalog.nodes(at: host).isEmpty, catalog.node(named: host) == nil else { return }
        throw HTTPError(.notImplemented, "a node joins a cluster with 'clusterctl join'")
    }
}
