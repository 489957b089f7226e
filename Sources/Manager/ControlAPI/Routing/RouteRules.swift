import Channels
import Dispatcher
import Model
import Planning
import Platform
import RouteLabels
import Store

/// The rules for the routes of a service that is written: that they can be served, and that its author may use their hosts.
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
        let (claims, settings) = (RouteClaims(view: view, takesRoutes: takesRoutes), view.snapshot.proxySettings)
        try claims.checkPorts(of: service.spec, after: former?.spec)
        service.deniedHosts = deniedHosts(of: service, after: former, settings)
        guard RouteSet.mayBeIn(service.spec) else { return service }
        let set = RouteSet(of: service.spec, settings)
        if let mistake = set.mistake { throw Refusal(.invalid, mistake.description) }
        if RouteLabels.areIn(service.spec.labels), let obstacle = service.spec.routingObstacle {
            throw Refusal(.invalid, obstacle)
        }
        let before = former.map { RouteSet(of: $0.spec, settings).routes } ?? []
        for var route in set.routes where !before.contains(where: { $0.id == route.id && $0.files == route.files }) {
            do { try route.readFiles(in: view)?.checkForBrowsers() } catch {
                throw Refusal(.invalid, "the route \(route.place) cannot be served: \(error)")
            }
        }
        let places = Set(before.map(\.place))
        let added = set.routes.filter { !places.contains($0.place) }
        for route in added where route.tcpPort == nil { try checkRight(to: route.host, service.spec) }
        try claims.checkTCPPorts(of: added, service)
        if settings.dashboardHost == nil, set.routes.contains(where: { $0.options.audience != nil }),
            !before.contains(where: { $0.options.audience != nil })
        {
            throw Refusal(
                .invalid,
                "a route with a login needs a host name for the dashboard, where people log in. An administrator sets it with "
                    + "'clusterctl proxy update --dashboard-host HOST --dashboard-range CIDR'")
        }
        try claims.checkHolders(of: added, besides: service.id)
        if !added.isEmpty { try claims.checkPublishers(besides: service, settings) }
        return service
    }

    /// Whoever may use the host that a push gives a stack may use those of its previews: `PREVIEW.DOMAIN` and `PREVIEW-NAME.DOMAIN`.
    private func mayUse(_ host: RouteHost, _ spec: ServiceSpec) -> Bool {
        guard let policy = view.policy, !policy.allows(routeOn: host, labels: spec.labels ?? [:]) else { return true }
        guard let stack = spec.stack, let parent = view.snapshot.get(StackSettings.self, stack)?.isolatedFrom,
            let git = view.snapshot.get(GitSettings.self, GitSettings.onlyID),
            let own = git.host(of: stack)?.cut(byte: "."),
            let main = git.host(of: parent).flatMap(RouteHost.init),
            policy.allows(routeOn: main, labels: spec.labels ?? [:])
        else { return false }
        let (name, domain) = host.text.cut(byte: ".")
        return domain == own.after && (name + "-").hasPrefix(bytes: own.before + "-")
    }

    private func checkRight(to host: RouteHost, _ spec: ServiceSpec) throws(Refusal) {
        guard let policy = view.policy, !mayUse(host, spec) else { return }
        let denial = "Permission denied: \(view.caller)"
        guard !host.isPattern else {
            throw Refusal(
                .forbidden, "\(denial) lacks admin permission on service, which is needed for the route \(host)")
        }
        let domains = policy.domains(for: spec.labels ?? [:])
        throw Refusal(
            .forbidden,
            "\(denial) may not use the host \(host). "
                + (domains.isEmpty
                    ? "Its policy lists no domains. A role gets them with --domain"
                    : "Its domains are \(domains.joined(separator: ", "))"))
    }

    /// Traefik's labels are not refused while they are turned off, because they may be for a Traefik of the team's own. A host
    /// stays denied while the previous version has it, because an automatic rollback returns to that.
    private func deniedHosts(of service: Service, after former: Service?, _ settings: ProxySettings) -> [RouteHost]? {
        var all = settings
        all.readsTraefikLabels = true
        let known = Set(former.map { RouteSet(of: $0.spec, all).routes.map(\.host) } ?? [])
        let hosts = Set(RouteSet(of: service.spec, all).routes.filter { $0.tcpPort == nil }.map(\.host))
        let denied = hosts.filter { host in
            known.contains(host)
                ? former?.deniedHosts?.contains(host) == true
                : !mayUse(host, service.spec)
        }
        let previous = former?.deniedHosts == nil ? [] : service.previousSpec.map { RouteSet(of: $0, all).routes } ?? []
        let kept = Set(previous.map(\.host)).subtracting(hosts).intersection(former?.deniedHosts ?? [])
        return denied.isEmpty && kept.isEmpty ? nil : denied.union(kept).sorted()
    }
}
