package import Model
package import Planning
import Platform
import RouteLabels
package import Store

/// What proxies are to serve, and on which nodes, as of one snapshot. Only services that changed are read again. Pure.
package struct ProxyPlan: Sendable {
    package private(set) var table = ProxyTable()
    /// The services with labels for routes, by ID.
    package private(set) var services: [String: RoutedService] = [:]
    /// The hosts that the cluster has to obtain certificates for, sorted.
    private(set) var wantedHosts: [RouteHost] = []
    /// The certificates from secrets that are in use.
    package private(set) var ownCertificates: [RouteHost: RoutedService.Claims.OwnCertificate] = [:]
    /// The nodes that run the proxy.
    package private(set) var nodeIDs: Set<String> = []
    package private(set) var nodes = ProxyNodes()
    /// Tasks with routes that run and are to stop, with the time that their requests get.
    let leaving: [String: Duration]
    /// The messages for a proxy that has the table of this revision. Nearly all proxies need the same.
    private var step: (from: UInt64, changes: [ProxyChanges])?
    /// The change stamps of the certificates, the settings and the issuer of identities.
    private(set) var stamps: [UInt64] = []
    private var middlewares = SharedMiddlewares()
    private var logins = RouteLogins()

    /// - Parameter routed: the services with labels of routes.
    init(_ snapshot: Snapshot, services routed: [Service], endpoints: NetworkEndpoints, after former: ProxyPlan?) {
        let stopping = snapshot.leavingRoutedTasks.filter { task in
            task.nodeID.flatMap { snapshot.read(Node.self, $0) { $0.status.state != .down } } == true
        }
        leaving = Dictionary(stopping.map { ($0.id, $0.spec.containerSpec?.stopGrace ?? .zero) }) { first, _ in first }
        middlewares = former?.middlewares ?? middlewares
        middlewares.follow(snapshot.proxySettings.readsTraefikLabels == true ? routed : [])
        logins = former?.logins ?? logins
        var isChanged = !logins.isCurrent(in: snapshot)
        for service in routed {
            let old = former?.services[service.id]
            services[service.id] = RoutedService.make(service, snapshot, endpoints, middlewares, after: old)
            // Most steps of a task change no route, and the table may have thousands.
            if let new = services[service.id], new !== old, old.map(new.servesSame) != true { isChanged = true }
        }
        stamps = [
            snapshot.stamp(of: SiteCertificate.self), snapshot.stamp(of: ProxyConfiguration.self),
            snapshot.stamp(of: IdentityIssuer.self),
        ]
        if let former, !isChanged, former.services.count == services.count, former.stamps == stamps {
            (table, wantedHosts, ownCertificates, step) = (
                former.table, former.wantedHosts, former.ownCertificates, former.step
            )
        } else {
            makeTable(snapshot, after: former)
        }
        nodes = former?.nodes ?? nodes
        guard !table.routes.isEmpty else { return }
        nodes.follow(snapshot)
        nodeIDs =
            former.flatMap { $0.nodes.edition == nodes.edition && !$0.nodeIDs.isEmpty ? $0.nodeIDs : nil }
            ?? Set(nodes.ids)
    }

    /// The places of the routes that are served while a service has its present team, and no longer with another one.
    package static func routesLost(if service: Service, gets team: Team?, in snapshot: Snapshot) -> [String] {
        guard RouteSet.mayBeIn(service.spec) else { return [] }
        let others = snapshot.all(Service.self) { $0.id != service.id && RouteSet.mayBeIn($0.spec) }
        let endpoints = NetworkEndpoints(snapshot, after: nil)
        func served(_ service: Service) -> Set<String> {
            let plan = ProxyPlan(snapshot, services: others + [service], endpoints: endpoints, after: nil)
            return Set(
                plan.table.routes.values.map(\.route).filter { $0.problem == nil && !$0.host.isHidden }.map(\.place))
        }
        var changed = service
        changed.team = team
        return served(service).subtracting(served(changed)).sorted()
    }

    /// The messages that bring a proxy from a table, or from none, to this one.
    func changes(since told: ProxyTable?) -> [ProxyChanges] {
        if let step, step.from == told?.revision { return step.changes }
        return table.changes(since: told)
    }

    private mutating func makeTable(_ snapshot: Snapshot, after former: ProxyPlan?) {
        table.listeners = snapshot.proxySettings.listeners
        // All leaders derive the same key, because a new one would reload the proxies.
        table.listeners.probeKey = snapshot.all(ClusterSecrets.self).first.map {
            Digest.hex(Digest.hmacSHA256(key: Array($0.rootKey.utf8), message: Array("route probes".utf8)).prefix(16))
        }
        addRoutes()
        TraefikGuards(services).close(&table)
        addDashboard(snapshot)
        ForwardAuthRoutes(services: services).add(to: &table)
        logins.add(to: &table, services, snapshot)
        if let former, former.stamps == stamps, former.ownCertificates == ownCertificates,
            hasSameHosts(as: former.table)
        {
            (table.certificates, table.challenges) = (former.table.certificates, former.table.challenges)
            wantedHosts = former.wantedHosts
        } else {
            addCertificates(snapshot)
        }
        table.revision = former?.table.revision ?? 0
        guard table != former?.table else {
            step = former?.step
            return
        }
        table.revision = snapshot.revision
        step = former.map { ($0.table.revision, table.changes(since: $0.table)) }
    }

    private func hasSameHosts(as former: ProxyTable) -> Bool {
        table.routes.count == former.routes.count
            && table.routes.allSatisfy { former.routes[$0.key]?.route == $0.value.route }
    }

    /// Two services have a place while a deployment passes it on. The younger one serves it as soon as it has a task that is ready.
    private mutating func addRoutes() {
        let ordered = services.values.sorted {
            ($0.service.createdAt, $0.service.id) < ($1.service.createdAt, $1.service.id)
        }
        var holders: [String: (serviceID: String, rank: Int)] = [:]
        for entry in ordered.lazy.flatMap(\.routes) {
            let rank = !entry.targets.isEmpty ? 2 : entry.expectsTask ? 1 : 0
            if rank >= holders[entry.route.place]?.rank ?? 0 { holders[entry.route.place] = (entry.serviceID, rank) }
        }
        for service in ordered {
            for entry in service.routes where holders[entry.route.place]?.serviceID == entry.serviceID {
                table.routes[entry.route.id] = entry
            }
            ownCertificates.merge(service.claims.certificates) { older, _ in older }
        }
    }

    /// The dashboard has its host alone: a page of a service in the same origin could read the secrets of sessions.
    private mutating func addDashboard(_ snapshot: Snapshot) {
        guard let dashboard = ProxyRoute(ofDashboard: snapshot.proxySettings) else { return }
        table.routes = table.routes.filter { $0.value.route.host != dashboard.route.host }
        table.routes[dashboard.route.id] = dashboard
        if snapshot.identityIssuer != nil { table.routes[dashboard.forIdentity.route.id] = dashboard.forIdentity }
        if snapshot.read(ProxyConfiguration.self, ProxyConfiguration.onlyID, \.takesWebhooks) == true {
            table.routes[dashboard.forWebhooks.route.id] = dashboard.forWebhooks
        }
    }

    private mutating func addCertificates(_ snapshot: Snapshot) {
        for (host, own) in ownCertificates { table.certificates[host.text] = own.pem }
        let hosts = Set(table.routes.values.lazy.map(\.route).filter(\.needsCertificate).map(\.host))
        let rows =
            hosts.reduce(into: [:]) { $0[$1] = snapshot.get(SiteCertificate.self, $1.text) }
            as [RouteHost: SiteCertificate]
        wantedHosts = hosts.filter { host in
            // A wildcard's certificate serves the names below it, which saves orders.
            let isCovered = host.wildcard.map { ownCertificates[$0] != nil || rows[$0]?.issued != nil } ?? false
            return host != .any && ownCertificates[host] == nil && !isCovered
        }.sorted()
        for host in wantedHosts {
            table.certificates[host.text] = rows[host]?.issued?.pem
            if let answer = rows[host]?.order?.answer {
                table.challenges[String(answer.cut(byte: ".").before)] = answer
            }
        }
    }
}
