import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// Routes that the Engine API does not have: versions of a service, its canaries, its image, and plans and checks of changes.
struct ServiceVersionRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/services/{id}/versions", .read(.service, .byLabels)) {
            try .json(Self(api: $0).versions($1))
        }
        leader.post("/cluster/services/{id}/rollback", .write(.service, .byLabels, reach: .possible)) { api, request in
            guard let text = request.query["to"], let number = UInt64(text) else {
                throw HTTPError(.badRequest, "the query parameter 'to' must be the number of a version")
            }
            let warnings = try await Self(api: api).change(request, "rollback to \(number)") {
                try $0.rollBack($1, to: number, at: $2)
            }
            return try .json(ServiceRoutes.Updated(warnings: warnings))
        }
        leader.post("/cluster/services/{id}/promote", .write(.service, .byLabels, reach: .never)) { api, request in
            try await Self(api: api).change(request, "promoted") { try $0.promote($1, at: $2) }
            return HTTPResponse(.ok)
        }
        leader.get(ImageLookup.path, .read(.image, .all)) { api, request in
            let digests = Set(request.query.values(of: "digest"))
            return try .json(await api.operations.lookUpImages(named: request.query["name"] ?? "", digests: digests))
        }
        leader.post("/cluster/services/plan", .write(.service, .byLabels, reach: .never)) {
            try .json(try await Self(api: $0).plan($1))
        }
        leader.post("/cluster/services/check", .write(.service, .byLabels, reach: .never)) {
            try .json(try await ServiceCheck.objections($1, $0))
        }
        leader.post("/cluster/services/plans", .write(.service, .byLabels, reach: .never)) {
            try .json(try await ServiceCheck.plans($1, $0))
        }
    }

    /// - Returns: the warnings about the change.
    @discardableResult
    private func change(
        _ request: HTTPRequest, _ reason: String,
        _ body: @Sendable (ServiceRules, Service, Timestamp) throws -> Service
    ) async throws -> [String] {
        let (reference, seen) = (try request.capture("id"), try api.seenVersion(request))
        let writer = ServiceWriter(request)
        return try await api.update { transaction in
            let rules = api.rules(try AccessView(transaction.snapshot, for: request))
            let service = try rules.view.find(Service.self, reference, for: .write)
            try api.check(service, isAt: seen)
            let changed = try body(rules, service, transaction.now)
            try writer.write(changed, after: service, reason, rules, in: &transaction)
            return ServiceWarnings.all(for: changed, after: service, transaction.snapshot)
        }
    }

    /// Oldest first.
    private func versions(_ request: HTTPRequest) throws -> [ServiceVersion] {
        let view = try api.view(for: request)
        let service = try view.find(Service.self, try request.capture("id"))
        var versions = view.snapshot.versions(ofService: service.id)
        if versions.isEmpty {
            // It has not changed since managers keep them.
            versions = [
                ServiceVersion(of: service, number: 1, createdAt: service.createdAt, author: nil, reason: "created")
            ]
        }
        let running = runningTasks(of: service, versions, view.snapshot)
        for index in versions.indices {
            let isPresent = index == versions.count - 1
            versions[index].isPresent = isPresent
            if isPresent, api.rules(view).hasSettled(service) { versions[index].worked = true }
            versions[index].runningTasks = running[versions[index].number] ?? 0
            let missing = VersionHistory.missing(versions[index].spec, in: view.snapshot)
            versions[index].missing = missing.isEmpty ? nil : missing
            versions[index].spec = versions[index].spec.completed()
        }
        return versions
    }

    /// By the version's number.
    private func runningTasks(
        of service: Service, _ versions: [ServiceVersion], _ snapshot: Snapshot
    ) -> [UInt64: UInt64] {
        var running: [UInt64: UInt64] = [:]
        for task in snapshot.tasks(ofService: service.id)
        where task.status.state == .running && task.desiredState == .running {
            // Tasks may stay where a change does not concern them.
            let version =
                TaskFactory.isDirty(task, in: service, snapshot)
                ? versions.last { $0.specVersion == task.specVersion } : versions.last
            if let version { running[version.number, default: 0] += 1 }
        }
        return running
    }

    /// Plans the tasks of a new service, or of a changed one. Nothing is written.
    private func plan(_ request: HTTPRequest) async throws -> ServicePlan {
        let given = try await request.decode(ServiceSpec.self, upTo: ServiceSpec.byteLimit)
        let image = ServiceRoutes(api: api).resolvedImage(for: request)
        let rules = api.rules(try api.view(for: request))
        let now = api.now()
        let former = try request.query["service"].map { try rules.view.find(Service.self, $0, for: .write) }
        let changed =
            try former.map { try rules.change($0, to: given.pinning(image, unlessSameAs: $0.spec)) }
            ?? rules.create(given.pinning(image), id: Identifier.random(), at: now)
        let architectures = await api.architectures(of: changed.spec, for: former?.id, api.login(of: request))
        let service = changed.noting(architectures, rules.view.snapshot)
        return try await RehearsalBudget.run { budget in
            rules.view.redacting(
                UpdateRehearsal(service, after: former, in: rules.view.snapshot, at: now, within: budget).plan())
        }
    }
}
