package import Model
import Platform
import RouteLabels
package import Store

/// Keeps host names and the ports of the proxy with those who have them. Every writer of services and of the proxy's settings asks it.
package struct RouteClaims {
    package let view: AccessView
    /// See `RouteRules.takesRoutes`.
    package var takesRoutes = false

    package init(view: AccessView, takesRoutes: Bool = false) {
        (self.view, self.takesRoutes) = (view, takesRoutes)
    }

    /// Refuses an automatic rollback to a version whose hosts or ports others have taken since.
    static func check(rollbackOf service: Service, to spec: ServiceSpec, in snapshot: Snapshot) throws {
        let (claims, settings) = (RouteClaims(view: AccessView(snapshot, asTeamOf: service)), snapshot.proxySettings)
        try claims.checkPorts(of: spec, after: service.spec)
        let places = Set(RouteSet(of: service.spec, settings).routes.map(\.place))
        let added = RouteSet(of: spec, settings).routes.filter {
            !places.contains($0.place) && service.deniedHosts?.contains($0.host) != true
        }
        try claims.checkHolders(of: added, besides: service.id)
        var restored = service
        restored.spec = spec
        try claims.checkTCPPorts(of: added, restored)
        guard let ports = spec.endpointSpec?.ports, ports != service.spec.endpointSpec?.ports else { return }
        let taken = PublishedPorts(
            snapshot.services(with: .ports).filter { $0.id != service.id }, includingWanted: true)
        if let port = ports.first(where: { taken.conflict(of: $0, for: service.id) != nil }) {
            throw Refusal(.invalid, "port \(port.publishedPort ?? 0) is in use by another service")
        }
    }

    /// Checks new settings of the proxy, and denies teams the hosts of others that Traefik's labels would now give them.
    package static func apply(_ settings: ProxySettings, after former: ProxySettings, in transaction: inout Transaction)
        throws
    {
        let snapshot = transaction.snapshot
        if settings.dashboardHost != former.dashboardHost { try checkDashboard(settings, in: snapshot) }
        if settings.listeners.ports != former.listeners.ports || settings.dashboardHost != former.dashboardHost {
            try RouteClaims(view: AccessView(whole: snapshot)).checkPublishers(besides: nil, settings)
        }
        for port in settings.listeners.ports where !former.listeners.ports.contains(port) {
            guard let holder = tcpRoutes(in: snapshot)[port] else { continue }
            throw Refusal(.invalid, "port \(port) is in use by a route of the service \(holder.name ?? "")")
        }
        guard settings.readsTraefikLabels == true, former.readsTraefikLabels != true else { return }
        let services = snapshot.all(Service.self) { RouteSet.mayBeIn($0.spec) }
        let hosts = { (service: Service, settings: ProxySettings) in
            Set(RouteSet(of: service.spec, settings).routes.map(\.host)).subtracting(service.deniedHosts ?? [])
        }
        var holders: [RouteHost: [Service]] = [:]
        for service in services { for host in hosts(service, former) { holders[host, default: []].append(service) } }
        // Among labels that were not read so far, those of administrators come first, and then the oldest.
        let rank = { (service: Service) in (service.team == nil ? 0 : 1, service.createdAt, service.id) }
        for var service in services.sorted(by: { rank($0) < rank($1) }) {
            let wanted = hosts(service, settings)
            let denied = wanted.filter { host in
                guard let team = service.team, let others = holders[host] else { return false }
                return !others.contains { team.owns($0.spec.labels) }
            }
            for host in wanted.subtracting(denied) { holders[host, default: []].append(service) }
            guard !denied.isEmpty else { continue }
            service.deniedHosts = denied.union(service.deniedHosts ?? []).sorted()
            try transaction.put(service)
        }
    }

    // MARK: Hosts

    /// Refuses routes that other services are in the way of.
    package func checkHolders(of routes: [WebRoute], besides serviceID: String) throws(Refusal) {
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
    private static func checkDashboard(_ settings: ProxySettings, in snapshot: Snapshot) throws(Refusal) {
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

    // MARK: Ports

    /// Refuses to publish a port of the proxy while it serves routes. An administrator may do so in host mode, for nodes without a proxy.
    package func checkPorts(of spec: ServiceSpec, after former: ServiceSpec?) throws {
        let settings = view.snapshot.proxySettings
        let isAdministrator = view.policy?.allows(.admin, .service, labels: spec.labels ?? [:]) ?? true
        let mode: PortConfig.PublishMode? = isAdministrator ? .ingress : nil
        if spec.endpointSpec?.ports?.isEmpty == false, spec.endpointSpec?.ports != former?.endpointSpec?.ports {
            let others = Self.tcpRoutes(in: view.snapshot).filter { $0.value.name != spec.name }.keys
            let own = RouteSet(of: spec, settings).routes.compactMap(\.tcpPort)
            if let port = (own + others).filter({ spec.publishes($0) }).min() {
                try Refusal.naming(.port("\(port)")) {
                    throw Refusal(.invalid, "port \(port) is in use by the route \(port)/tcp")
                }
            }
        }
        for port in settings.listeners.ports where spec.publishes(port, mode) && former?.publishes(port, mode) != true {
            let hasRoutes = view.snapshot.contains(Service.self) {
                $0.name != spec.name && RouteSet.mayBeIn($0.spec) && !RouteSet(of: $0.spec, settings).routes.isEmpty
            }
            guard hasRoutes || !isAdministrator && ProxyRoute(ofDashboard: settings) != nil else { return }
            try Refusal.naming(.port("\(port)")) {
                throw Refusal(
                    .invalid,
                    "port \(port) is in use by the proxy. Give the service a route instead, or move the proxy with 'clusterctl proxy update'"
                )
            }
        }
    }

    /// Refuses routes for TCP on the proxy's own ports, and on published ones, whose connections would not reach the proxy.
    package func checkTCPPorts(of routes: [WebRoute], _ routed: Service) throws(Refusal) {
        for port in routes.compactMap(\.tcpPort) {
            let others = view.snapshot.services(with: .ports).filter { $0.id != routed.id }
            if view.snapshot.proxySettings.listeners.ports.contains(port) {
                throw Refusal(.invalid, "port \(port) is the proxy's port for HTTP or HTTPS")
            } else if let holder = ([routed] + others).first(where: { $0.spec.publishes(port) }) {
                let name = view.shows(holder) ? "the service \(holder.name ?? "")" : "another service"
                throw Refusal(
                    .invalid, "port \(port) is published by \(name). A port has either a route or an entry in ports")
            }
        }
    }

    private static func tcpRoutes(in snapshot: Snapshot) -> [UInt16: Service] {
        var holders: [UInt16: Service] = [:]
        var settings = ProxySettings()
        settings.readsTraefikLabels = snapshot.proxySettings.readsTraefikLabels
        let services = snapshot.all(Service.self) {
            RouteLabels.haveTCPRoute($0.spec.labels) || TraefikEntryPoints.areIn($0.spec)
        }
        for service in services {
            for port in RouteSet(of: service.spec, settings).routes.compactMap(\.tcpPort) {
                holders[port] = service
            }
        }
        return holders
    }

    /// Refuses routes whose requests another team would get, because it has published a port of the proxy first.
    ///
    /// - Parameter routed: the service with the routes; nil for all routes.
    package func checkPublishers(besides routed: Service?, _ settings: ProxySettings) throws(Refusal) {
        for service in view.snapshot.services(with: .ports) where service.id != routed?.id {
            guard service.team?.owns(routed?.spec.labels) == false,
                let port = settings.listeners.ports.first(where: { service.spec.publishes($0) })
            else { continue }
            let name = view.shows(service) ? "the service \(service.name ?? "")" : "a service"
            throw Refusal(
                .invalid,
                "\(name) of another team publishes port \(port), and would get the requests for the proxy. "
                    + "Have it release the port, or move the proxy with 'clusterctl proxy update'")
        }
    }
}

extension ServiceSpec {
    /// Whether it publishes this TCP port, in the mode if one is given.
    package func publishes(_ port: UInt16, _ mode: PortConfig.PublishMode? = nil) -> Bool {
        (endpointSpec?.ports ?? []).contains {
            $0.publishedPort == UInt32(port) && $0.transport ?? .tcp == .tcp
                && (mode == nil || $0.publishMode ?? .ingress == mode)
        }
    }
}
