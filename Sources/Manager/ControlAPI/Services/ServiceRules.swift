import DataPlanning
import Dispatcher
import DockerAPI
package import Model
package import Planning
package import Platform
import RouteLabels
import Store

/// The rules for creating and changing services. Whoever writes a service follows them: the API, stacks, staged updates.
package struct ServiceRules: Sendable {
    package let view: AccessView
    /// Each adds its own checks.
    package let features: [any LeaderFeature]
    /// See `RouteRules.takesRoutes`.
    var takesRoutes = false

    package init(view: AccessView, features: [any LeaderFeature], takesRoutes: Bool = false) {
        (self.view, self.features, self.takesRoutes) = (view, features, takesRoutes)
    }

    var routes: RouteRules { RouteRules(view: view, takesRoutes: takesRoutes) }

    /// A new service. It gets a name where it has none.
    ///
    /// - Throws: `Refusal` that names the field, or the right that the caller lacks.
    package func create(_ given: ServiceSpec, id: String, at now: Timestamp) throws -> Service {
        try view.check(.write, .service, with: given.labels)
        var given = adopted(given, after: nil)
        try ServiceReach(view: view).check(given)
        if given.name?.isEmpty != false {
            given.name = RandomName.make { view.snapshot.named(Service.self, $0).isEmpty }
        }
        var service = Service(
            id: id, createdAt: now, spec: try ServiceValidation(view, features).checked(given, serviceID: id))
        if service.spec.isJob { service.jobStatus = JobStatus() }
        return try checked(service, after: nil)
    }

    /// The service with another spec. Its name and mode stay.
    ///
    /// - Throws: as `create`.
    func change(_ service: Service, to given: ServiceSpec) throws -> Service {
        var given = adopted(given, after: service.spec)
        if given.name?.isEmpty != false { given.name = service.spec.name }
        try ServiceReach(view: view).check(given, from: service.spec)
        let spec = try ServiceValidation(view, features).checked(given, serviceID: service.id)
        guard spec.name == service.spec.name else {
            throw Refusal(.unsupported, "rpc error: code = Unimplemented desc = renaming services is not supported")
        }
        guard spec.modeName == service.spec.modeName else {
            throw Refusal(.unsupported, "rpc error: code = Unimplemented desc = service mode change is not allowed")
        }
        return try replaceSpec(of: service, by: spec)
    }

    /// The service as it was before its last change: the last version that worked, with today's number of replicas. Where only
    /// that number has changed, it goes back to the former one.
    ///
    /// - Throws: as `create`.
    func rollBack(_ service: Service, at now: Timestamp) throws -> Service {
        guard let previous = service.previousSpec else {
            throw Refusal(
                .invalid,
                "rpc error: code = FailedPrecondition desc = service \(service.id) does not have a previous spec")
        }
        var result = try goBack(service, to: previous, isKnownGood: true, at: now)
        // One that did not work, or not yet, is none to go back to either.
        result.previousSpec = hasSettled(service) ? service.spec : nil
        return result
    }

    /// The service as one of its last versions, with today's number of replicas.
    ///
    /// - Throws: as `create`, and where there is no such version, or something that it names is gone.
    func rollBack(_ service: Service, to number: UInt64, at now: Timestamp) throws -> Service {
        let name = service.spec.name ?? service.id
        let versions = view.snapshot.versions(ofService: service.id)
        guard let version = versions.first(where: { $0.number == number }) else {
            throw Refusal(.notFound, "service \(name) has no version \(number). \(Self.numbers(versions))")
        }
        guard number != versions.last?.number else {
            throw Refusal(.invalid, "version \(number) is the current version of service \(name)")
        }
        let missing = VersionHistory.missing(version.spec, in: view.snapshot)
        guard missing.isEmpty else {
            throw Refusal(
                .invalid,
                "version \(number) of service \(name) needs objects that were removed: "
                    + "\(missing.joined(separator: ", ")). Choose another version, or update the service")
        }
        var spec = try ServiceValidation(view, features).checked(version.spec, serviceID: service.id)
        spec.mode = service.spec.mode
        var result = try goBack(service, to: spec, isKnownGood: version.worked == true, at: now)
        if !hasSettled(service) { result.previousSpec = service.previousSpec }
        return result
    }

    private static func numbers(_ versions: [ServiceVersion]) -> String {
        guard let first = versions.first, let last = versions.last else { return "No versions are stored yet" }
        return "Versions \(first.number) to \(last.number) are kept"
    }

    private func goBack(
        _ service: Service, to former: ServiceSpec, isKnownGood: Bool, at now: Timestamp
    ) throws -> Service {
        try ServiceReach(view: view).check(former, from: service.spec)
        if let container = former.taskTemplate.containerSpec {
            try FileReferenceValidation(view.snapshot).check(container)
        }
        let missing = VersionHistory.missing(former, in: view.snapshot)
        guard missing.isEmpty else {
            throw Refusal(
                .invalid,
                "the previous settings of service \(service.spec.name ?? service.id) need objects that were removed: "
                    + "\(missing.joined(separator: ", ")). Update the service instead")
        }
        var spec = former.keepingProtections(of: service.spec, isAutomatic: false)
        if !former.isSameVersion(as: service.spec) { spec.mode = service.spec.mode }
        var result = try replaceSpec(of: service, by: spec)
        if spec.isJob { return result }
        if isKnownGood { result.promotedVersion = result.specVersion }
        result.updateStatus = .routine(
            UpdateState.rollbackStarted, startedAt: now, message: "manually requested rollback")
        return result
    }

    /// The service with an update that goes on after its canaries.
    ///
    /// - Throws: `Refusal` where none waits, or where some of the canaries do not run.
    func promote(_ service: Service, at now: Timestamp) throws -> Service {
        try view.check(.write, service)
        let name = service.spec.name ?? service.id
        guard let status = service.updateStatus, status.awaitsPromotion == true, let wanted = service.canaryLimit
        else {
            throw Refusal(.invalid, "service \(name) has no canaries that wait to be promoted")
        }
        let running = view.snapshot.tasks(ofService: service.id).count { task in
            task.isServing && task.nodeID.map(view.snapshot.isUp) == true && !isOutdated(task, in: service)
        }
        guard running >= wanted else {
            throw Refusal(
                .invalid,
                "\(running) of \(wanted) canaries of service \(name) run, so the others are not updated. See "
                    + "'clusterctl service ps \(name) --all', or roll back with 'clusterctl service rollback \(name)'")
        }
        var result = service
        result.promotedVersion = service.specVersion
        let isRollback = status.state == UpdateState.rollbackPaused
        result.updateStatus = .routine(isRollback ? UpdateState.rollbackStarted : UpdateState.updating, startedAt: now)
        return result
    }

    private func replaceSpec(of service: Service, by spec: ServiceSpec) throws -> Service {
        try view.check(.write, .service, with: spec.labels)
        var result = service
        if hasSettled(service) || service.previousSpec == nil { result.previousSpec = service.spec }
        // The rollback of an update that has started a stopped service must not stop it again.
        if !spec.isStopped { result.previousSpec?.isStopped = false }
        if spec.group != service.spec.group || !spec.effectiveTaskSpec.means(service.spec.effectiveTaskSpec)
            || (spec.endpointSpec ?? EndpointSpec()).completed
                != (service.spec.endpointSpec ?? EndpointSpec()).completed
            || spec.needsProxyNetwork && !service.spec.needsProxyNetwork
        {
            result.specVersion = service.version
            result.isRestored = nil
            // Another number of completions goes on with the present run, and what has a schedule waits for it unless it is forced.
            let isForced = spec.taskTemplate.forceUpdate ?? 0 != service.spec.taskTemplate.forceUpdate ?? 0
            if spec.runsWhenDeployed || isForced && spec.runsWhenForced { result.jobStatus = service.jobStatus?.next }
        }
        if !spec.runsWhenDeployed { result.isRestored = nil }
        result.spec = spec
        if worked(spec, in: service) { result.promotedVersion = result.specVersion }
        result.specBase = service.version
        result.updateStatus = Self.continuedUpdate(of: service, in: result)
        return try checked(result, after: service)
    }

    /// The spec with its labels in their proper place, and with the isolation that the caller's token requires.
    private func adopted(_ given: ServiceSpec, after former: ServiceSpec?) -> ServiceSpec {
        var spec = routes.adopted(given)
        spec.adoptLabels()
        guard let required = view.policy?.require, !spec.hasSameContainers(as: former) else { return spec }
        let chosen = spec.isolation.labels
        spec.labels = (spec.labels ?? [:]).merging(required.labels.filter { chosen[$0.key] == nil }) { $1 }
        return spec
    }

    /// The checks of every write, including rollbacks: routes, teams, those of the features, data and policies.
    private func checked(_ service: Service, after former: Service?) throws -> Service {
        var result = try limiting(
            routes.checked(service, after: former), after: former?.spec,
            changesContainers: !service.spec.hasSameContainers(as: former?.spec))
        for feature in features { try feature.check(service, after: former, in: view) }
        try DataGuard(service: result, former: former, snapshot: view.snapshot).check(for: view)
        try PolicyValidation(snapshot: view.snapshot).check(result, after: former?.spec)
        result.wakeForChange(in: view.snapshot, isNew: former == nil)
        return result
    }

    /// The status of an update that goes on after a change which needs no other tasks; nil if the planners are to begin again.
    /// Without its status, an update would forget which new tasks it watches, and that it is paused.
    private static func continuedUpdate(of service: Service, in changed: Service) -> UpdateStatus? {
        guard changed.specVersion == service.specVersion, var status = service.updateStatus,
            ![UpdateState.completed, UpdateState.rollbackCompleted].contains(status.state)
        else { return nil }
        guard changed.openCanaries == service.openCanaries else {
            status.hasCanaryStage = nil
            return status.state == UpdateState.updating ? status : nil
        }
        if status.state == UpdateState.updating || status.awaitsPromotion == true { return status }
        // Any change but scaling resumes a paused update, as in Docker.
        let isOnlyScaled =
            changed.spec.replicas != service.spec.replicas && changed.spec.isSameVersion(as: service.spec)
        return isOnlyScaled ? status : nil
    }

    /// Whether tasks like these ran before in the service: they need no canaries.
    private func worked(_ spec: ServiceSpec, in service: Service) -> Bool {
        guard spec.canaries != nil else { return false }
        let (tasks, endpoint) = (spec.effectiveTaskSpec, spec.completed().endpointSpec)
        return view.snapshot.versions(ofService: service.id).contains { version in
            version.worked == true && version.spec.effectiveTaskSpec.means(tasks)
                && version.spec.completed().endpointSpec == endpoint
        }
    }

    private func isOutdated(_ task: ClusterTask, in service: Service) -> Bool {
        TaskFactory.isDirty(task, in: service, view.snapshot)
    }

    /// Whether the present spec has been brought to all tasks, so that it is one to go back to.
    func hasSettled(_ service: Service) -> Bool {
        switch service.updateStatus?.state {
        case UpdateState.completed, UpdateState.rollbackCompleted: return true
        case nil: break
        default: return false
        }
        // It may have changed a moment ago, or after an update that failed: then the tasks tell.
        let tasks = view.snapshot.tasks(ofService: service.id).filter(service.serves)
        let outdated = tasks.filter { isOutdated($0, in: service) }
        guard !outdated.contains(where: { $0.desiredState <= .running }) else { return false }
        let known = Set(outdated.map(\.id))
        return tasks.isEmpty || tasks.contains { !known.contains($0.id) && Self.worked.contains($0.status.state) }
    }

    /// States of tasks that did what their spec says.
    private static let worked: Set<TaskState> = [.running, .complete, .shutdown]
}
