import HTTP
import Model
import Planning
import Platform
import RouteLabels
import Store

/// Tries the changes of a `Deployment` on a copy of the state. Nothing is written.
enum ServiceCheck {
    enum Limits {
        static let bytes = 16 << 20
        static let changes = 2_000
        /// Each planned service takes many rounds of the planners.
        static let plannedChanges = 200
    }

    /// Handles `POST /cluster/services/check`. With the query `shareRoutes`, its services may have the same route.
    ///
    /// - Returns: the refused changes; none if the deployment can be made.
    static func objections(_ request: HTTPRequest, _ api: ClusterAPI) async throws -> [DeploymentObjection] {
        try await trial(request, api, upTo: Limits.changes).objections
    }

    /// Handles `POST /cluster/services/plans`.
    ///
    /// - Returns: the effects on tasks, by the names of the services. Refused services have no plan.
    static func plans(_ request: HTTPRequest, _ api: ClusterAPI) async throws -> [String: ServicePlan] {
        let trial = try await trial(request, api, upTo: Limits.plannedChanges)
        let view = try AccessView(trial.transaction.snapshot, tokenID: trial.tokenID)
        let changes = await api.withArchitectures(trial.accepted)
        return try await RehearsalBudget.run { budget in
            UpdateRehearsal.plans(
                of: changes, in: trial.beforeServices, at: trial.transaction.now, within: budget
            ).mapValues {
                view.redacting($0)
            }
        }
    }

    private static func trial(_ request: HTTPRequest, _ api: ClusterAPI, upTo limit: Int) async throws -> Trial {
        let deployment = try await request.decode(Deployment.self, upTo: Limits.bytes)
        let counts: [Int?] = [
            deployment.removals?.count, deployment.networks?.count, deployment.secrets?.count,
            deployment.configs?.count, deployment.services?.count,
        ]
        guard counts.compactMap(\.self).reduce(0, +) <= limit else {
            throw HTTPError(.contentTooLarge, "at most \(limit) changes can be checked at once")
        }
        let snapshot = api.snapshot
        let empty = Trial(
            transaction: Transaction(snapshot, at: api.now()), tokenID: request.headers[AccessToken.callerField],
            features: api.features(),
            sharesRoutes: request.query.flag("shareRoutes"), beforeServices: snapshot)
        // The ports of each service are compared with those of all others.
        return try await runOnThread(named: "service-check") {
            var trial = empty
            trial.make(deployment)
            return trial
        }
    }
}

extension ServiceCheck {
    /// A copy of the state with the changes that were accepted so far.
    fileprivate struct Trial: Sendable {
        var transaction: Transaction
        /// Nil for a caller who may do everything.
        let tokenID: String?
        let features: [any LeaderFeature]
        let sharesRoutes: Bool
        /// The state with all changes but those of `accepted`.
        var beforeServices: Snapshot
        var accepted: [UpdateRehearsal.Change] = []
        var objections: [DeploymentObjection] = []

        private var view: AccessView {
            get throws { try AccessView(transaction.snapshot, tokenID: tokenID) }
        }

        mutating func make(_ deployment: Deployment) {
            for name in deployment.removals ?? [] { attempt("service", name) { try $0.remove(name) } }
            for network in deployment.networks ?? [] { attempt("network", network.name) { try $0.create(network) } }
            for file in deployment.secrets ?? [] {
                attempt("secret", file.name) { try $0.create(file, as: Secret.self) }
            }
            for file in deployment.configs ?? [] {
                attempt("config", file.name) { try $0.create(file, as: Config.self) }
            }
            // Services would only be refused for the lack of these objects.
            guard objections.isEmpty else { return }
            beforeServices = transaction.snapshot
            for spec in deployment.services ?? [] {
                attempt("service", spec.name ?? "", labels: spec.labels) { try $0.write(spec) }
            }
            // One service may take a route before another gives it up, but in the end only one has it.
            for (service, former) in accepted {
                attempt("service", service.name ?? "") { try $0.checkRoutes(of: service, after: former) }
            }
        }

        private mutating func attempt(
            _ kind: String, _ name: String, labels: [String: String]? = nil, _ change: (inout Trial) throws -> Void
        ) {
            do { try change(&self) } catch {
                let message = (error as? HTTPError)?.message ?? "\(error)"
                let field = Self.label(in: message, of: labels ?? [:]) ?? (error as? Refusal)?.field
                objections.append(DeploymentObjection(kind: kind, name: name, message: message, field: field))
            }
        }

        /// The first of the labels `martlet.*` that the message names. The refusal of a single label always names it.
        private static func label(in message: String, of labels: [String: String]) -> SpecField? {
            let words = message.split { " =:,'".contains($0) }.map(String.init)
            return words.first { $0.hasPrefix(Label.namespace) && labels[$0] != nil }.map(SpecField.label)
        }

        /// The object of that name, if the caller may read it.
        private func existing<Object: LabelledObject>(_ type: Object.Type, _ name: String) throws -> Object? {
            let view = try self.view
            return view.snapshot.named(type, name).first(where: view.shows)
        }

        mutating func remove(_ name: String) throws {
            guard let service = try existing(Service.self, name) else { return }
            try view.check(.write, service)
            try transaction.remove(service)
            // Others get the room of its tasks.
            for task in transaction.snapshot.tasks(ofService: service.id) {
                transaction.delete(ClusterTask.self, task.id)
            }
        }

        mutating func create(_ requested: NetworkRequest) throws {
            guard try existing(Network.self, requested.name) == nil else { return }
            try requested.check()
            try view.check(.write, .network, with: requested.labels)
            let network = try requested.network(id: Identifier.random(), at: transaction.now, in: view)
            try transaction.put(network)
        }

        mutating func create<Kind>(_ spec: FileSpec, as type: FileObject<Kind>.Type) throws {
            guard try existing(type, spec.name) == nil else { return }
            try FileRoutes<Kind>.checkName(spec.name)
            try view.check(.write, type.accessKind, with: spec.labels)
            let file = FileObject<Kind>(id: Identifier.random(), createdAt: transaction.now, spec: spec)
            try transaction.put(file)
        }

        mutating func write(_ given: ServiceSpec) throws {
            var spec = try findingFiles(of: given)
            let rules = ServiceRules(view: try view, features: features, takesRoutes: true)
            var service: Service
            let former = try existing(Service.self, spec.name ?? "")
            if let former {
                try rules.view.check(.write, former)
                // The real update looks the image up first, and mostly finds the digest that the service has.
                if let pinned = former.spec.taskTemplate.containerSpec?.image,
                    PinnedImage(pinned).name == spec.taskTemplate.containerSpec?.image
                {
                    spec.taskTemplate.containerSpec?.image = pinned
                }
                service = try rules.change(former, to: spec)
            } else {
                service = try rules.create(spec, id: Identifier.random(), at: transaction.now)
            }
            try VolumeCheck(service: service, former: former, snapshot: transaction.snapshot).check()
            // The allocator frees the ports that the service no longer asks for.
            let wanted = service.spec.endpointSpec?.ports ?? []
            service.endpoint.ports?.removeAll { held in !wanted.contains { PublishedPorts.satisfies(held, $0) } }
            try transaction.put(service)
            accepted.append((service, former))
        }

        private func checkRoutes(of service: Service, after former: Service?) throws {
            let routes = { (service: Service?) in
                service.map { RouteSet(of: $0.spec, transaction.snapshot.proxySettings).routes } ?? []
            }
            let held = Set(routes(former).map(\.place))
            let added = routes(service).filter { !held.contains($0.place) }
            guard !added.isEmpty else { return }
            var rest = transaction
            for (other, _) in accepted where sharesRoutes && other.id != service.id {
                rest.delete(Service.self, other.id)
            }
            try RouteClaims(view: AccessView(rest.snapshot, tokenID: tokenID)).checkHolders(
                of: added, besides: service.id)
        }

        /// The spec with IDs in references that have only a name.
        private func findingFiles(of given: ServiceSpec) throws -> ServiceSpec {
            var spec = given
            let container = given.taskTemplate.containerSpec
            spec.taskTemplate.containerSpec?.secrets = try container?.secrets?.map { reference in
                var found = reference
                found.secretID = try reference.secretID ?? id(of: reference.secretName, Secret.self)
                return found
            }
            spec.taskTemplate.containerSpec?.configs = try container?.configs?.map { reference in
                var found = reference
                found.configID = try reference.configID ?? id(of: reference.configName, Config.self)
                return found
            }
            return spec
        }

        /// The name itself for an unknown object, so that the validation reports it as not found.
        private func id<Kind>(of name: String?, _ type: FileObject<Kind>.Type) throws -> String? {
            try existing(type, name ?? "")?.id ?? name
        }
    }
}
