public import Access
import DockerAPI
import HTTP
import Images
import Model
import Platform

/// The Engine API's routes for containers of this node.
public struct ContainerRoutes: Sendable {
    let node: NodeEngine
    var engine: ContainerEngine { node.containers }

    public init(node: NodeEngine) { self.node = node }

    /// Adds `/containers` to the API.
    public func register(in routes: inout APIRoutes) {
        routes.node.get("/containers/json", .read(.container, .all)) { try await list($0) }
        routes.container.get("/containers/{id}/json", .read(.container, .byLabels)) { try await inspect($0) }
        routes.node.change(.post, "/containers/create", .write(.container, .all, reach: .possible).auditingName) {
            try await create($0)
        }
        registerChanges(in: &routes)
        registerResources(in: &routes)
        registerInteraction(in: &routes)
        registerExec(in: &routes)
        registerConnections(in: &routes)
        registerArchives(in: &routes)
    }

    func find(_ request: HTTPRequest) async throws -> ContainerRecord {
        try await engine.find(request.capture("id"), byAlias: request.method != .delete)
    }

    /// Finds the container for a call that gives access to all that the container reaches.
    func enter(_ request: HTTPRequest, isPrivilegedCommand: Bool = false) async throws -> ContainerRecord {
        let record = try await find(request)
        let limit = ReachLimit(request)
        try limit.check(
            await engine.reach(of: record.specification, within: limit, isPrivilegedCommand: isPrivilegedCommand))
        return record
    }

    private func list(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filter = try await ContainerFilter(request.query["filters"], in: node)
        let limit = try request.query.integer("limit") ?? 0
        let all = request.query.flag("all") || limit > 0 || filter.includesAll
        var records = await engine.list().filter { record in
            (all || record.isAlive || record.isRestarting) && filter.matches(record)
        }
        if limit > 0 { records = Array(records.prefix(limit)) }
        let now = engine.time.wall
        guard request.query.flag("size") else {
            return try .json(records.map { EngineContainerSummary($0, now: now) })
        }
        var shown: [EngineContainerSummary] = []
        for record in records {
            var summary = EngineContainerSummary(record, now: now)
            (summary.writtenSize, summary.wholeSize) = await sizes(record)
            shown.append(summary)
        }
        return try .json(shown)
    }

    /// Bytes that a container has written, and the same with its image.
    private func sizes(_ record: ContainerRecord) async -> (Int64, Int64) {
        let written = await engine.writtenBytes(record.id)
        return (written, written + ((try? await node.images.image(named: record.image.description).size) ?? 0))
    }

    private func create(_ request: HTTPRequest) async throws -> HTTPResponse {
        let body = try await request.decode(ContainerRequest.self)
        try await node.refreshCopy(named: body.image)
        try await checkPlatform(body.image, request.query["platform"])
        let taken = Set(await engine.list().map(\.name))
        var name = request.query["name"] ?? ""
        if name.hasPrefix("/") { name.removeFirst() }
        if name.isEmpty { name = RandomName.make { !taken.contains($0) } } else { try ContainerName.check(name) }
        var specification = try body.specification(id: ContainerIdentifier.random(), name: name)
        if !Self.isVersion(request.captures["version"], atLeast: 44) { specification.keepSubmountsWritable() }
        if let name = specification.standalone?.joinedContainer, let other = try? await engine.find(name) {
            // Whoever reads the list of containers looks for the ID.
            specification.standalone?.networkMode = "container:\(other.id)"
        }
        let record = try await engine.create(specification, within: ReachLimit(request))
        var warnings =
            MountPlan.warnings(record.specification.mounts) + engine.limitWarnings(about: record.specification)
        if let standalone = specification.standalone, standalone.networkMode == "host",
            !standalone.networkOptions.portBindings.isEmpty
        {
            warnings.append("Published ports are discarded when using host network mode")
        }
        return try .json(EngineCreated(id: record.id, warnings: warnings), status: .created)
    }

    private func inspect(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        let image = try? await node.images.image(named: record.image.description)
        var details = EngineContainerDetails(record, image, in: node)
        details.execs.ids = engine.execSessions.open(in: record.id)
        if request.query.flag("size") { (details.writtenSize, details.wholeSize) = await sizes(record) }
        return try .json(details)
    }

    /// From API 1.42 the framed stream has a content type of its own.
    static func knowsMultiplexed(_ version: String?) -> Bool { isVersion(version, atLeast: 42) }

    /// Whether a client speaks version 1.`minor` of the API or a later one. No version is the newest.
    static func isVersion(_ version: String?, atLeast minor: Int) -> Bool {
        guard let parts = version?.split(byte: "."), parts.count == 2, let number = Int(parts[1]) else {
            return true
        }
        return (Int(parts[0]) ?? 0, number) >= (1, minor)
    }
}

/// The answer to what was created.
struct EngineCreated: Encodable {
    var id: String
    var warnings: [String] = []

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case warnings = "Warnings"
    }
}
