package import APIClient
package import Compose
import HTTP
package import Model
import RouteLabels

/// Has the managers try the changes of a stack on a copy of their state, before anything changes.
package struct StackCheck {
    package let state: StackState
    package let changes: StackChanges
    private let release: ReleaseSpec
    private let objects: ObjectNames
    private let engine: EngineClient
    /// Whether the release is a rollback with data.
    private var returnsData = false

    private var stack: Stack { release.stack }
    private var removed: [Service] { release.prunes ? changes.leftOver : [] }

    package init(_ release: ReleaseSpec, _ changes: StackChanges, from state: StackState, _ engine: EngineClient) {
        self.release = release
        self.changes = changes
        self.state = state
        self.engine = engine
        objects = ObjectNames(state)
    }

    /// Reads the cluster and checks the changes of a release. A refusal does not count if another deployment has changed the stack
    /// since the reading: the check is then repeated.
    ///
    /// - Parameters:
    ///   - returnsData: true for a rollback with data.
    ///   - changes: works out the changes from a reading.
    /// - Throws: as `run`.
    package static func passed(
        by release: ReleaseSpec, _ engine: EngineClient, returnsData: Bool = false,
        changes: (StackState) async throws -> StackChanges
    ) async throws -> StackCheck {
        let name = release.stack.name
        var (state, attempt) = (try await StackState.load(engine, of: name), 1)
        while true {
            var check = StackCheck(release, try await changes(state), from: state, engine)
            check.returnsData = returnsData
            do {
                try await check.run()
                return check
            } catch let refusal as Failure {
                let before = state.services(of: name).map(\.spec)
                state = try await StackState.load(engine, of: name)
                guard attempt < Retry.attempts, state.services(of: name).map(\.spec) != before else { throw refusal }
                attempt += 1
            }
        }
    }

    /// - Throws: `Failure` that names each refused object with its file and line.
    package func run() async throws {
        try checkLeftOverWriters()
        try await checkRenamedDatabases()
        guard try await !checkTogether() else { return }
        _ = try await planOneByOne(reportsRefusals: true)
    }

    /// Checks the changes as `run` does, and returns their effects on tasks by the names of the services.
    package func plans() async throws -> [String: ServicePlan] {
        try checkLeftOverWriters()
        try await checkRenamedDatabases()
        let isChecked = try await checkTogether()
        let single = try await planOneByOne(reportsRefusals: !isChecked)
        var plans = single
        if isChecked, !changes.services.isEmpty {
            plans.merge(try await planTogether(images: single.compactMapValues(\.image))) { _, together in together }
        }
        for name in release.restored ?? [] { plans[name] = nil }
        // The deployment builds these first.
        let built = Set(stack.services.compactMap(\.build).flatMap(\.names))
        for (name, plan) in single where !built.contains(PinnedImage(plan.image ?? "").familiarName) {
            if let warning = plan.imageWarning { plans[name]?.warnings.append(warning) }
        }
        // Every plan of a release begins with its hazards. Those of a single service miss the routes that another one takes over.
        let ofServices = changes.services.flatMap {
            RouteProtections(of: [$0.existing?.spec].compactMap(\.self), readsTraefikLabels: false).hazards(in: [
                $0.spec
            ])
        }
        let hazards = Set(release.hazards(over: state.services(of: stack.name), readsTraefikLabels: false) + ofServices)
        for name in plans.keys { plans[name]?.warnings.removeAll(where: hazards.contains) }
        return plans
    }

    /// A service that was renamed in the file would run twice on its volume, which destroys a database.
    private func checkLeftOverWriters() throws {
        guard !release.prunes else { return }
        for new in changes.services where new.existing == nil {
            for old in changes.leftOver where old.spec.mode?.replicated?.replicas != 0 && !old.spec.isJob {
                // Different programs often share a folder, such as one with certificates.
                let isSameImage =
                    new.spec.pinnedImage.repository == old.spec.pinnedImage.repository
                    || new.spec.labels?[Label.built.name] != nil
                let shared = new.spec.writtenPlaces.filter(old.spec.writtenPlaces.contains)
                guard let place = shared.first(where: { isSameImage || !NodeVolume.isFolder($0) }) else { continue }
                throw Failure(
                    "the new service \(new.spec.name ?? "") and \(old.name ?? ""), which is no longer in the "
                        + "files, would both write to "
                        + "the \(NodeVolume.isFolder(place) ? "directory" : "volume") \(place)",
                    hint: "If the service was renamed, use --prune. Nothing was changed in the cluster.")
            }
        }
    }

    /// Passes if the caller has no permission to list volumes. The node still checks the new task.
    private func checkRenamedDatabases() async throws {
        let renames = removed.flatMap { old in changes.services.compactMap { DatabaseRename(of: old, by: $0) } }
        guard !renames.isEmpty, !returnsData else { return }
        let volumes = (try? await engine.fetch([VolumeSummary].self, ["cluster", "volumes"])) ?? []
        if let refusal = renames.compactMap({ $0.refusal(among: volumes) }).first { throw refusal }
    }

    /// Plans each service after those before it, so that their reservations add up.
    ///
    /// - Parameter images: by the names of the services. Managers look images up only for the plan of a single service.
    /// - Returns: no plans if the managers cannot do this.
    private func planTogether(images: [String: String]) async throws -> [String: ServicePlan] {
        var deployment = try request()
        // An earlier entry of a service only gives up ports.
        for (name, image) in images {
            guard let index = deployment.services?.lastIndex(where: { $0.name == name }) else { continue }
            deployment.services?[index].taskTemplate.containerSpec?.image = image
        }
        do {
            return try await engine.fetch(
                [String: ServicePlan].self, ["cluster", "services", "plans"], method: .post, json: deployment)
        } catch let error as EngineError where [403, 413].contains(error.status) {
            return [:]
        }
    }

    /// - Returns: false if the managers cannot check these changes together.
    private func checkTogether() async throws -> Bool {
        guard !changes.isEmpty || !removed.isEmpty else { return true }
        let objections: [DeploymentObjection]
        let query: [(String, String?)] = release.sharesRoutes || release.incomplete != nil ? [("shareRoutes", "1")] : []
        do {
            objections = try await engine.fetch(
                [DeploymentObjection].self, ["cluster", "services", "check"], query: query, method: .post,
                json: try request())
        } catch let error as EngineError where error.isAboutSettings || [403, 413].contains(error.status) {
            // The caller may only read, the request is too large, or one of the specs cannot be read.
            return false
        }
        try report(objections)
        return true
    }

    private func request() throws -> Deployment {
        // Also those that exist: another deployment may remove them meanwhile. Their content stays here.
        let own = stack.files.filter { !$0.isExternal }
        let unknown = Set(own.map(\.key))
        let specs = { (kind: StackFile.Kind) in
            own.filter { $0.kind == kind }.map { FileSpec(name: $0.spec.name, labels: $0.spec.labels) }
        }
        return Deployment(
            removals: removed.compactMap(\.name), networks: changes.networks.map { NetworkRequest($0) },
            secrets: specs(.secret), configs: specs(.config),
            services: try changes.services.flatMap { $0.portHandovers + [$0] }.map {
                try objects.findingFiles(of: $0.spec, except: unknown)
            })
    }

    private func report(_ objections: [DeploymentObjection]) throws {
        guard !objections.isEmpty else { return }
        throw Failure(
            objections.map { $0.text(in: stack) }.joined(separator: "\n"),
            hint: "The managers refuse this deployment. Nothing was changed in the cluster.")
    }

    // MARK: One service at a time

    /// Plans each service against the present state. This also checks the services where the managers cannot do it together.
    private func planOneByOne(reportsRefusals: Bool) async throws -> [String: ServicePlan] {
        var plans: [String: ServicePlan] = [:]
        var objections: [DeploymentObjection] = []
        for (index, change) in changes.services.enumerated() {
            let spec = try plannable(change, after: changes.services[..<index])
            do {
                plans[spec.name ?? ""] = try await engine.plan(
                    spec, of: change.existing, headers: release.login(for: spec))
            } catch let error as EngineError where error.isAboutSettings {
                // A member of a group is judged by its main service, which may be still to come or to change.
                if reportsRefusals, spec.group == nil { objections.append(DeploymentObjection(service: spec, error)) }
            } catch let error as EngineError where [403, 404].contains(error.status) {
                // The caller may not plan this service, or it was removed meanwhile.
                continue
            }
        }
        try report(objections)
        return plans
    }

    /// The spec without the networks, secrets and configs that are still to be created, and without the ports that are still to be freed.
    private func plannable(
        _ change: StackChanges.ServiceChange, after earlier: ArraySlice<StackChanges.ServiceChange>
    ) throws -> ServiceSpec {
        let whole = try objects.findingFiles(of: change.spec, except: Set(changes.files.map(\.key)))
        var spec = whole
        let networks = Set(changes.networks.map(\.name))
        spec.taskTemplate.networks?.removeAll { networks.contains($0.target) }
        spec.taskTemplate.containerSpec?.secrets?.removeAll { $0.id == nil }
        spec.taskTemplate.containerSpec?.configs?.removeAll { $0.id == nil }
        spec.endpointSpec?.ports?.removeAll { port in
            removed.contains { $0.blocks(port) } || (change.portHandovers + earlier).contains { $0.frees(port) }
        }
        if spec != whole { spec.taskTemplate.containerSpec?.labels?[Label.planned.name] = "true" }
        return spec
    }
}

extension DeploymentObjection {
    package init(service spec: ServiceSpec, _ error: EngineError) {
        self.init(kind: "service", name: spec.name ?? "", message: error.message)
    }

    /// `compose.yaml:5: service web: ...`
    package func text(in stack: Stack) -> String {
        let service = kind == "service" ? stack.services.first { $0.spec.name == name } : nil
        let place = service?.place(of: field) ?? stack.place(of: kind, name)
        return Notice(EngineError.plain(message), subject: "\(kind) \(service?.key ?? name)", at: place).description
    }
}
