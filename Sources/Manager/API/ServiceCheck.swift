internal import HTTP
internal import Model
internal import Platform
internal import Store

/// The body of `POST /cluster/services/check`: the changes of one deployment. They are tried on a copy of the state in the
/// order of the fields, so each change sees those before it. Nothing is written.
struct ServiceCheck: Decodable, Sendable {
    enum Limits {
        static let bytes = 16 << 20
        static let changes = 2_000
    }

    /// A change that the managers would refuse.
    struct Objection: Codable, Sendable, Equatable {
        /// `service`, `network`, `secret` or `config`.
        let kind: String
        let name: String
        let message: String

        enum CodingKeys: String, CodingKey {
            case kind = "Kind"
            case name = "Name"
            case message = "Message"
        }
    }

    /// The names of services to remove.
    let removals: [String]?
    /// Networks to create, unless they exist.
    let networks: [NetworkRequest]?
    /// Secrets to create, unless they exist. Their content is not needed.
    let secrets: [FileSpec]?
    /// The same for configs.
    let configs: [FileSpec]?
    /// Services to create or update, by their names. References to secrets and configs need no IDs.
    let services: [ServiceSpec]?

    enum CodingKeys: String, CodingKey {
        case removals = "Remove"
        case networks = "Networks"
        case secrets = "Secrets"
        case configs = "Configs"
        case services = "Services"
    }

    /// Handles the request.
    ///
    /// - Returns: the refused changes; none if the deployment can be made.
    static func run(_ request: HTTPRequest, _ api: ClusterAPI) async throws -> [Objection] {
        let check = try await request.decode(ServiceCheck.self, upTo: Limits.bytes)
        let counts: [Int?] = [
            check.removals?.count, check.networks?.count, check.secrets?.count, check.configs?.count,
            check.services?.count,
        ]
        guard counts.compactMap(\.self).reduce(0, +) <= Limits.changes else {
            throw HTTPError(.contentTooLarge, "at most \(Limits.changes) changes can be checked at once")
        }
        let trial = Trial(
            transaction: Transaction(api.snapshot, at: api.now()), tokenID: request.headers[AccessToken.callerField],
            level: await api.operations.commandLevel())
        // The ports of each service are compared with those of all others.
        return try await runOnThread(named: "service-check") { check.objections(in: trial) }
    }

    private func objections(in trial: Trial) -> [Objection] {
        var trial = trial
        for name in removals ?? [] { trial.attempt("service", name) { try $0.remove(name) } }
        for network in networks ?? [] { trial.attempt("network", network.name) { try $0.create(network) } }
        for file in secrets ?? [] { trial.attempt("secret", file.name) { try $0.create(file, as: Secret.self) } }
        for file in configs ?? [] { trial.attempt("config", file.name) { try $0.create(file, as: Config.self) } }
        // Services would only be refused for the lack of these objects.
        guard trial.objections.isEmpty else { return trial.objections }
        for spec in services ?? [] { trial.attempt("service", spec.name ?? "") { try $0.write(spec) } }
        return trial.objections
    }
}

extension ServiceCheck {
    /// A copy of the state with the changes that were accepted so far.
    fileprivate struct Trial: Sendable {
        var transaction: Transaction
        /// Nil for a caller who may do everything.
        let tokenID: String?
        let level: Int
        var objections: [Objection] = []

        private var view: AccessView {
            get throws { try AccessView(transaction.snapshot, tokenID: tokenID) }
        }

        mutating func attempt(_ kind: String, _ name: String, _ change: (inout Trial) throws -> Void) {
            do { try change(&self) } catch {
                objections.append(
                    Objection(kind: kind, name: name, message: (error as? HTTPError)?.message ?? "\(error)"))
            }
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
        }

        mutating func create(_ wish: NetworkRequest) throws {
            guard try existing(Network.self, wish.name) == nil else { return }
            try wish.check()
            try wish.check(level: level)
            try view.check(.write, .network, with: wish.labels)
            let network = try wish.network(id: Identifier.random(), at: transaction.now, in: transaction.snapshot)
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
            try ServiceRoutes.checkLevel(of: given, level)
            var spec = try findingFiles(of: given)
            let rules = ServiceRules(view: try view)
            var service: Service
            if let former = try existing(Service.self, spec.name ?? "") {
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
            // The allocator frees the ports that the service no longer asks for.
            let wanted = service.spec.endpointSpec?.ports ?? []
            service.endpoint.ports?.removeAll { held in !wanted.contains { PublishedPorts.satisfies(held, $0) } }
            try transaction.put(service)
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
