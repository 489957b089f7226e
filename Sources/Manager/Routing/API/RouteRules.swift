internal import Model
internal import Platform
internal import Routes
internal import Store

/// The rules for the routes of a service that is written: whose host it is, and that each route has one service.
struct RouteRules {
    let view: AccessView
    /// Whether a route may be one that another service of the caller still has, because a deployment passes it on.
    var takesRoutes = false

    /// The spec as `clusterctl stack deploy` would send it. `docker stack deploy` leaves the routes of a Compose file among the labels of
    /// the containers, and names secrets and configs without their stack.
    func adopted(_ given: ServiceSpec) -> ServiceSpec {
        var spec = given
        RouteLabels.moveToService(in: &spec)
        guard let stack = spec.labels?[StackLabel.name], var labels = spec.labels, RouteLabels.areIn(labels) else {
            return spec
        }
        func named<Kind>(_ type: FileObject<Kind>.Type, _ name: String) -> String {
            view.snapshot.named(type, "\(stack)_\(name)").contains(where: view.shows) ? "\(stack)_\(name)" : name
        }
        labels = RouteLabels.renaming(.secret, in: labels) { named(Secret.self, $0) }
        spec.labels = RouteLabels.renaming(.config, in: labels) { named(Config.self, $0) }
        return spec
    }

    /// The service with the hosts that its writer has no right to, if they are in Traefik's labels and those are turned off.
    ///
    /// - Throws: `Refusal` for a wrong label, a missing right, or a route of another service.
    func checked(_ given: Service, after former: Service?) throws -> Service {
        var service = given
        try checkPorts(of: service.spec, after: former?.spec)
        guard RouteSet.mayBeIn(service.spec) else {
            service.deniedHosts = nil
            return service
        }
        let settings = view.snapshot.proxySettings
        let set = RouteSet(of: service.spec, settings)
        if let mistake = set.mistake { throw Refusal(.invalid, mistake.description) }
        if RouteLabels.areIn(service.spec.labels), let obstacle = service.spec.routingObstacle {
            throw Refusal(.invalid, obstacle)
        }
        let before = former.map { RouteSet(of: $0.spec, settings).routes } ?? []
        for var route in set.routes where !before.contains(where: { $0.id == route.id && $0.files == route.files }) {
            do { _ = try route.readFiles(in: view) } catch {
                throw Refusal(.invalid, "the route \(route.place) cannot be served: \(error)")
            }
        }
        let places = Set(before.map(\.place))
        let added = set.routes.filter { !places.contains($0.place) }
        for route in added { try checkRight(to: route.host, service.spec) }
        try checkHolders(of: added, besides: service.id)
        service.deniedHosts = deniedHosts(of: service, after: former, settings)
        return service
    }

    private func checkRight(to host: RouteHost, _ spec: ServiceSpec) throws(Refusal) {
        guard let policy = view.policy, !policy.allows(routeOn: host, labels: spec.labels ?? [:]) else { return }
        let denial = "Permission denied: token \(view.caller)"
        guard !host.isPattern else {
            throw Refusal(.forbidden, "\(denial) lacks admin of service, which is needed for the route \(host)")
        }
        let domains = policy.domains(for: spec.labels ?? [:])
        throw Refusal(
            .forbidden,
            "\(denial) may not use the host \(host). "
                + (domains.isEmpty
                    ? "Its policy lists no domains" : "Its domains are \(domains.joined(separator: ", "))"))
    }

    /// Refuses routes that other services are in the way of.
    func checkHolders(of routes: [WebRoute], besides serviceID: String) throws(Refusal) {
        guard !routes.isEmpty else { return }
        let held = Self.holders(of: Set(routes.map(\.host)), in: view.snapshot)
        let dashboard = ProxyRoute(ofDashboard: view.snapshot.proxySettings)?.route.host
        for route in routes {
            guard route.host != dashboard else {
                throw Refusal(.invalid, "the host \(route.host) is in use by the dashboard")
            }
            let all = held[route.host] ?? []
            let isOwn = all.isEmpty || all.contains { view.allows(.write, $0.service) }
            let rival = all.first { other in
                let sharesHost = (route.tls == .passthrough) != (other.route.tls == .passthrough) || !isOwn
                return other.service.id != serviceID && (other.route.place == route.place || sharesHost)
                    && !(takesRoutes && view.allows(.write, other.service))
            }
            guard let rival else { continue }
            let name = view.shows(rival.service) ? "the service \(rival.service.name ?? "")" : "another service"
            if rival.route.place == route.place {
                throw Refusal(.invalid, "the route \(route.place) is in use by \(name)")
            }
            let reason = isOwn ? "TLS passthrough takes a whole host" : "A host with all its paths belongs to one team"
            throw Refusal(isOwn ? .invalid : .forbidden, "the host \(route.host) is in use by \(name). \(reason)")
        }
    }

    /// Refuses a host for the dashboard that a service has.
    static func checkDashboard(_ settings: ProxySettings, in snapshot: Snapshot) throws(Refusal) {
        guard let host = ProxyRoute(ofDashboard: settings)?.route.host,
            let holder = holders(of: [host], in: snapshot)[host]?.first
        else { return }
        throw Refusal(.invalid, "the host \(host) is in use by the service \(holder.service.name ?? "")")
    }

    private static func holders(
        of hosts: Set<RouteHost>, in snapshot: Snapshot
    ) -> [RouteHost: [(service: Service, route: WebRoute)]] {
        var held: [RouteHost: [(service: Service, route: WebRoute)]] = [:]
        for service in snapshot.all(Service.self, where: { RouteSet.mayBeIn($0.spec) }) {
            for route in RouteSet(of: service.spec, snapshot.proxySettings).routes
            where hosts.contains(route.host) && service.deniedHosts?.contains(route.host) != true {
                held[route.host, default: []].append((service, route))
            }
        }
        return held
    }

    /// Traefik's labels are not refused while they are turned off, because they may be for a Traefik of the team's own.
    private func deniedHosts(of service: Service, after former: Service?, _ settings: ProxySettings) -> [RouteHost]? {
        var all = settings
        all.readsTraefikLabels = true
        let known = Set(former.map { RouteSet(of: $0.spec, all).routes.map(\.host) } ?? [])
        let denied = Set(RouteSet(of: service.spec, all).routes.map(\.host)).filter { host in
            known.contains(host)
                ? former?.deniedHosts?.contains(host) == true
                : view.policy?.allows(routeOn: host, labels: service.spec.labels ?? [:]) == false
        }
        return denied.isEmpty ? nil : denied.sorted()
    }

    /// Refuses to publish a port of the proxy on all nodes while there are routes.
    private func checkPorts(of spec: ServiceSpec, after former: ServiceSpec?) throws {
        let settings = view.snapshot.proxySettings
        for port in settings.listeners.ports
        where spec.publishes(port, .ingress) && former?.publishes(port, .ingress) != true {
            let hasRoutes = view.snapshot.contains(Service.self) {
                $0.name != spec.name && RouteSet.mayBeIn($0.spec) && !RouteSet(of: $0.spec, settings).routes.isEmpty
            }
            guard hasRoutes else { return }
            try Refusal.naming(.port("\(port)")) {
                throw Refusal(
                    .invalid,
                    "port \(port) is in use by the proxy. Give the service a route instead, or move the proxy with 'clusterctl proxy update'"
                )
            }
        }
    }
}

extension ServiceSpec {
    /// Whether it publishes this TCP port, in the mode if one is given.
    func publishes(_ port: UInt16, _ mode: PortConfig.PublishMode? = nil) -> Bool {
        (endpointSpec?.ports ?? []).contains {
            $0.publishedPort == UInt32(port) && $0.transport ?? .tcp == .tcp
                && (mode == nil || $0.publishMode ?? .ingress == mode)
        }
    }
}
