import APIClient
import Compose
import Model
import Platform
import Stacks

/// A service as a user spells it: `web`, `shop/web`, `shop_web`, or `shop-web-1` as Compose names its container.
struct ServiceSpelling {
    /// The service that a name stands for.
    struct Match {
        let service: Service
        /// The replica that the name selects, as `shop-web-2` and `web.2` do.
        var slot: Int?
        /// Whether the name has the form `web.2`, which never stands for the whole service.
        var isTaskName = false

        var name: String { service.name ?? service.id }
        /// The replica as the daemon names it; nil if the name selects none, or the service has no numbered replicas.
        var task: String? { service.spec.mode?.global == nil ? slot.map { "\(name).\($0)" } : nil }
    }

    let text: String

    init(_ text: String) { self.text = text }

    /// Whether it has the form `STACK/SERVICE`, which no container and no service can have as its name.
    var isQualified: Bool { text.wholeMatch(of: #/[\w-]+\/[\w.-]+/#) != nil }

    /// `shop_web` for `shop/web`. It needs no lookup, so it also names a service that was removed.
    var unqualified: String { isQualified ? text.replacing("/", with: "_") : text }

    /// Finds the service in a list.
    ///
    /// - Parameter stack: the stack whose services can be named as in its Compose files.
    /// - Throws: `Failure` if the name fits several services.
    func match(among services: [Service], in stack: String?) throws(Failure) -> Match? {
        func named(_ name: ServiceSpelling) -> Service? {
            let exact = services.first { $0.name == name.unqualified }
            guard let stack, exact == nil || exact?.spec.stack == stack else { return exact }
            return services.first { $0.spec.stack == stack && $0.spec.nameInStack == name.text } ?? exact
        }
        if let service = named(self) { return Match(service: service) }
        let numbered = text.wholeMatch(of: #/(.+)([.-])([1-9][0-9]{0,8})/#)
        let (base, slot) = (numbered.map { String($0.1) }, numbered.flatMap { Int($0.3) })
        if numbered?.2 == ".", let service = base.flatMap({ named(ServiceSpelling($0)) }) {
            return Match(service: service, slot: slot, isTaskName: true)
        }
        let matches = services.compactMap { service -> Match? in
            guard let stack = service.spec.stack else { return nil }
            if service.spec.labels?[Label.containerName.name] == text { return Match(service: service) }
            return numbered?.2 == "-" && base == "\(stack)-\(service.spec.nameInStack)"
                ? Match(service: service, slot: slot) : nil
        }
        // The copies of a stack have the same `container_name`.
        let own = matches.filter { $0.service.spec.stack == stack }
        guard own.count == 1 || matches.count <= 1 else {
            throw Failure(
                "\(text) is ambiguous", hint: "Use \(matches.map(\.name).sorted().joined(separator: " or ")).")
        }
        return own.first ?? matches.first
    }

    /// Finds the service for a command that acts on all its replicas. It does not accept a task such as `web.2`.
    func service(among services: [Service], in stack: String) throws(Failure) -> Service? {
        try match(among: services, in: stack).flatMap { $0.isTaskName ? nil : $0.service }
    }

    /// Finds the service in the cluster. A service with exactly this name takes precedence over one of the current project.
    ///
    /// - Parameter stack: the only stack to search; nil for the whole cluster.
    /// - Returns: nil also if the daemon does not list services, so that the command reports its own error.
    func find(in stack: String? = nil, _ session: Session) async throws -> Match? {
        do {
            if let stack {
                let services = try await session.engine.services(inStack: stack)
                return try match(among: services, in: stack)
            }
            if let service = try await exactService(session) { return Match(service: service) }
            let services = try await session.engine.fetch([Service].self, ["services"])
            return try match(among: services, in: ProjectStack.ofDirectory)
        } catch is EngineError {
            return nil
        }
    }

    /// The daemon also accepts the prefix of an ID, which a short name such as `db` can be by chance.
    private func exactService(_ session: Session) async throws -> Service? {
        guard !text.contains(byte: "/") else { return nil }
        do {
            let service = try await session.engine.fetch(Service.self, ["services", text])
            return service.name == text || service.id == text ? service : nil
        } catch let error as EngineError where error.isNotFound || error.status == 400 {
            return nil
        }
    }
}
