import APIClient
import Access
import Dispatcher
import DockerAPI
import HTTP
package import Model
import Planning
import Platform
package import Store

/// Engine API `/services`.
package struct ServiceRoutes: Sendable {
    /// Marks the calls of a rollout, whose removals do not end the stack.
    package static let rolloutField = "X-Martlet-Rollout"

    let api: ClusterAPI

    private struct Created: Encodable {
        let id: String
        let warnings: [String]?

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case warnings = "Warnings"
        }
    }

    struct Updated: Encodable {
        private enum Key: String, CodingKey { case warnings = "Warnings" }

        var warnings: [String] = []

        /// Clients look for the member, also where there are none.
        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: Key.self)
            if warnings.isEmpty {
                try container.encodeNil(forKey: .warnings)
            } else {
                try container.encode(warnings, forKey: .warnings)
            }
        }
    }

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/services", .read(.service, .byLabels)) { try .json(Self(api: $0).list($1)) }
        leader.post("/services/create", .write(.service, .byLabels, reach: .possible).auditingName) { api, request in
            let routes = Self(api: api)
            let id = try await routes.create(try await routes.spec(of: request), for: request)
            return try .json(Created(id: id, warnings: routes.warnings(of: id, request)), status: .created)
        }
        leader.get("/services/{id}", .read(.service, .byLabels)) { api, request in
            var service = try Self(api: api).find(request).shown(insertsDefaults: request.query.flag("insertDefaults"))
            if service.spec.isScaled {
                service.scaling = service.scaling ?? ScalingStatus()
                service.scaling?.now = api.operations.usage.notes[service.id]
            }
            return try .json(service)
        }
        leader.post("/services/{id}/update", .write(.service, .byLabels, reach: .possible)) { api, request in
            try .json(Updated(warnings: try await Self(api: api).update(request)))
        }
        leader.delete("/services/{id}", .write(.service, .byLabels, reach: .never)) { api, request in
            let id = try request.capture("id")
            try await api.update { transaction in
                let service = try AccessView(transaction.snapshot, for: request).find(Service.self, id, for: .write)
                try transaction.remove(service)
                guard request.headers[Self.rolloutField] == nil else { return }
                for feature in api.features() { try feature.noteRemoval(of: service, in: &transaction) }
            }
            return HTTPResponse(.ok)
        }
        leader.get("/services/{id}/logs", .read(.service, .byLabels)) { api, request in
            let service = try Self(api: api).find(request)
            let isTTY = service.spec.taskTemplate.containerSpec?.tty ?? false
            return try LogAnswer(request, of: LogSubject(serviceID: service.id), isTTY: isTTY)
                .response(from: api)
        }
    }

    /// A service keeps its former spec too, and both must fit into one proposal.
    private func spec(of request: HTTPRequest) async throws -> ServiceSpec {
        try await request.decode(ServiceSpec.self, upTo: ServiceSpec.byteLimit)
    }

    private func find(_ request: HTTPRequest) throws -> Service {
        try api.view(for: request).find(Service.self, try request.capture("id"))
    }

    private func list(_ request: HTTPRequest) throws -> [Service] {
        let filters = try QueryFilters(request, known: ["id", "name", "label", "mode", "runtime"])
        let view = try api.view(for: request)
        let image = request.query["image"]
        if let image, request.query.flag("latest"), view.isWhole {
            return view.snapshot.latestServices(withImage: image).map { $0.shown() }
        }
        let services = view.all(Service.self).filter { service in
            filters.allowID(service.id)
                && (image == nil || PinnedImage(service.spec.taskTemplate.containerSpec?.image ?? "").name == image)
                && filters.allow("name") { (service.spec.name ?? "").hasPrefix($0) }
                && filters.matchLabels(service.spec.labels ?? [:])
                && filters.allow("mode") { $0 == service.spec.modeName }
                && filters.allow("runtime") { $0 == "container" }
        }
        guard request.query.flag("status") else { return services.map { $0.shown() } }
        let nodes = view.snapshot.nodesWithTakenPorts
        return services.map { service in
            var service = service.shown()
            service.serviceStatus = Self.status(of: service, view.snapshot, nodesWithTakenPorts: nodes)
            return service
        }
    }

    /// Where another program has a published port of the service: on any node, or for a port in host mode on those that run a
    /// task.
    private static func takenPorts(
        of service: Service, _ tasks: [ClusterTask], _ nodes: [Node]
    ) -> [ServiceStatus.TakenPort]? {
        let ports = service.endpoint.ports ?? []
        let places = Set(tasks.filter { $0.status.state.isOnNode && $0.desiredState <= .running }.compactMap(\.nodeID))
        let taken = nodes.flatMap { node in
            (node.description.hostNetwork?.takenPorts ?? []).filter { taken in
                ports.contains {
                    $0.publishedPort == UInt32(taken.port) && ($0.transport ?? .tcp) == taken.transport
                        && ($0.publishMode != .host || places.contains(node.id))
                }
            }.map { ServiceStatus.TakenPort(nodeID: node.id, transport: $0.transport, port: $0.port) }
        }
        return taken.isEmpty ? nil : taken
    }

    /// How many tasks run, and how many should.
    package static func status(
        of service: Service, _ snapshot: Snapshot, nodesWithTakenPorts nodes: [Node]
    ) -> ServiceStatus {
        // A job that has only been run by users shows the latest of their runs.
        let hasBegun = service.jobStatus?.lastExecution != nil
        let shownRun =
            (hasBegun ? nil : service.jobRuns?.first { $0.state != .skipped }?.number)
            ?? service.jobStatus?.iteration.index
        let tasks = snapshot.tasks(ofService: service.id)
            .filter { !service.spec.isJob || $0.jobIteration?.index == shownRun }
            .filter(service.serves)
        let isUp: (ClusterTask) -> Bool = { task in
            guard let nodeID = task.nodeID else { return false }
            return snapshot.get(Node.self, nodeID)?.status.state != .down
        }
        let running = tasks.count { (task: ClusterTask) -> Bool in
            guard task.status.state == .running, task.desiredState == .running, isUp(task) else { return false }
            return task.withReadinessOfSidecars(in: snapshot).status.failedReadiness == nil
        }
        let completed = completedCount(tasks, in: service)
        let wanted = tasks.filter { $0.desiredState <= .running && !$0.status.state.isTerminal }
        // During an update, a node has two tasks of a global service.
        let active = service.spec.mode?.global == nil ? wanted.count : Set(wanted.map(\.nodeID)).count
        let jobs = service.spec.completions.map { UInt64(max(0, min($0.atOnce, $0.total - completed))) }
        // What runs before others does so now and then.
        let replicas = service.spec.group?.role == .before ? nil : service.spec.replicas
        // A sleeping service without a node for each task could not wake.
        let sleeps = service.isAsleep && !wanted.isEmpty && wanted.allSatisfy { $0.status.state >= .assigned }
        let desired =
            service.spec.isStopped || service.isRestored == true || sleeps ? 0 : replicas ?? jobs ?? UInt64(active)
        return ServiceStatus(
            runningTasks: UInt64(running), desiredTasks: desired, completedTasks: UInt64(completed),
            takenPorts: takenPorts(of: service, tasks, nodes),
            volumeWaits: VolumeWait.list(of: service, snapshot))
    }

    /// The completed tasks of a job. Of other services, the slots whose last task has completed.
    private static func completedCount(_ tasks: [ClusterTask], in service: Service) -> Int {
        let completed = tasks.count { $0.status.state == .complete }
        guard completed > 0, !service.spec.isJob else { return completed }
        return Slot.group(tasks).count { $0.newest?.status.state == .complete }
    }

    private func create(_ given: ServiceSpec, for request: HTTPRequest) async throws -> String {
        let id = Identifier.random()
        let (image, login) = (resolvedImage(for: request), api.login(of: request))
        let architectures = await api.architectures(of: given.pinning(image), for: nil, login)
        let writer = ServiceWriter(request)
        try await api.update { transaction in
            let rules = api.rules(
                try AccessView(transaction.snapshot, for: request), takesRoutes: request.query.flag("takeRoutes"))
            var service = try rules.create(given.pinning(image), id: id, at: transaction.now)
                .noting(architectures, transaction.snapshot)
            if restores(request) { service.isRestored = true }
            try VolumeCheck(service: service, former: nil, snapshot: transaction.snapshot).checkNewMounts()
            try writer.write(service, after: nil, "created", rules, in: &transaction)
            try transaction.keep(login, of: id)
        }
        return id
    }

    /// Warnings for the creator of a service.
    private func warnings(of serviceID: String, _ request: HTTPRequest) -> [String]? {
        let snapshot = api.store.snapshot
        guard let service = snapshot.get(Service.self, serviceID) else { return nil }
        var warnings = ServiceWarnings.all(for: service, after: nil, snapshot, namesHazards: !Self.isRollout(request))
        if let member = service.spec.group,
            member.mainNames(service.spec.labels).allSatisfy({ snapshot.named(Service.self, $0).isEmpty })
        {
            warnings.append(
                WarningStart.missingMainService + "\(member.service) yet, which the label \(member.label) names. "
                    + "No task runs until that service exists")
        }
        return warnings.isEmpty ? nil : warnings
    }

    private static func isRollout(_ request: HTTPRequest) -> Bool { request.headers[rolloutField] != nil }

    /// Whether a rollback writes a one-time service that must not run.
    private func restores(_ request: HTTPRequest) -> Bool {
        request.query.flag("restore") && Self.isRollout(request)
    }

    /// - Returns: what the user is warned of.
    private func update(_ request: HTTPRequest) async throws -> [String] {
        let reference = try request.capture("id")
        let seen = try api.seenVersion(request)
        let isRollback: Bool
        switch request.query["rollback"] {
        case nil, "", "none": isRollback = false
        case "previous": isRollback = true
        case let other?: throw HTTPError(.badRequest, "unrecognized rollback option: \(other)")
        }
        let given = isRollback ? nil : try await spec(of: request)
        let image = isRollback ? nil : resolvedImage(for: request)
        let login = api.login(of: request)
        let architectures = await api.architectures(of: given?.pinning(image), for: reference, login)
        let writer = ServiceWriter(request)
        // Sent with a number of replicas that is meant, not only repeated.
        let setsReplicas = request.query.flag("scale")
        return try await api.update { transaction in
            let rules = api.rules(
                try AccessView(transaction.snapshot, for: request), takesRoutes: request.query.flag("takeRoutes"))
            let service = try rules.view.find(Service.self, reference, for: .write)
            try api.check(service, isAt: seen)
            try transaction.keep(login, of: service.id)
            guard let given else {
                let former = try rules.rollBack(service, at: transaction.now)
                try writer.write(former, after: service, "rollback", rules, in: &transaction)
                return ServiceWarnings.all(for: former, after: service, transaction.snapshot)
            }
            let changed = try rules.change(service, to: given.pinning(image, unlessSameAs: service.spec))
            var kept = changed.keepingScale(of: service, setsReplicas: setsReplicas, at: transaction.now)
                .noting(architectures, transaction.snapshot)
            if restores(request) {
                kept.isRestored = true
                kept.jobStatus = service.jobStatus
            }
            try VolumeCheck(service: kept, former: service, snapshot: transaction.snapshot).checkNewMounts()
            try writer.write(kept, after: service, "updated", rules, in: &transaction)
            let warnings = ServiceWarnings.all(
                for: transaction.get(Service.self, kept.id) ?? kept, after: service, transaction.snapshot,
                namesHazards: !Self.isRollout(request))
            guard let replicas = kept.spec.replicas, replicas != changed.spec.replicas else { return warnings }
            return warnings + [
                "the managers choose the number of replicas of \(kept.name ?? kept.id), which stays "
                    + "\(replicas). Use 'clusterctl service scale' to set it anyway"
            ]
        }
    }

    /// The present meaning of a service's image: from the manager that was asked, or else from any node.
    func resolvedImage(for request: HTTPRequest) -> PinnedImage? {
        guard let text = request.headers[PinnedImage.field] else { return nil }
        var image = PinnedImage(text)
        image.digest = image.digest ?? api.operations.imageDigest(of: image.name)
        return image.digest == nil ? nil : image
    }
}

extension ServiceSpec {
    /// The spec with the digest of its image, so that all tasks run the same, also when the name gets another meaning.
    ///
    /// - Parameter former: a service that has no digest yet keeps its tasks until they change for another reason.
    func pinning(_ image: PinnedImage?, unlessSameAs former: ServiceSpec? = nil) -> ServiceSpec {
        guard let image, let container = taskTemplate.containerSpec, PinnedImage(container.image).digest == nil else {
            return self
        }
        if let former, effectiveTaskSpec.means(former.effectiveTaskSpec) { return self }
        var spec = self
        spec.taskTemplate.containerSpec?.image = image.description
        return spec
    }

    /// As the `mode` filter names it.
    var modeName: String {
        if mode?.global != nil { return "global" }
        if mode?.replicatedJob != nil { return "replicated-job" }
        return mode?.globalJob != nil ? "global-job" : "replicated"
    }
}

extension Snapshot {
    /// The nodes that are up and on which other programs use published ports.
    package var nodesWithTakenPorts: [Node] {
        all(Node.self) { $0.status.state != .down && $0.description.hostNetwork?.takenPorts.isEmpty == false }
    }
}
