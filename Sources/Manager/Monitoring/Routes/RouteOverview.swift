import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Store

/// The routes that a caller may see, with their state in words. Pure.
struct RouteOverview {
    private enum Limits {
        /// The maximum number of names in one warning.
        static let namedNodes = 5
    }

    private static let nodeIsDown =
        "the node is down. If its proxy still runs, it receives no updates. Remove it from DNS and load balancers"

    let status: ProxyStatus
    let view: AccessView
    let now: Timestamp

    private var plan: ProxyPlan { status.plan }
    private var snapshot: Snapshot { view.snapshot }

    /// - Parameter serviceIDs: nil for all services.
    func listing(of serviceIDs: Set<String>?) -> RouteListing {
        let services = services.filter { serviceIDs?.contains($0.service.id) != false }
        let entries = routes(of: services) + (serviceIDs == nil ? dashboard : [])
        var listing = RouteListing(
            routes: entries.map(summary).sorted { ($0.id, $0.service) < ($1.id, $1.service) },
            warnings: alerts(about: services, entries, withDownNodes: true).map(\.reason))
        if entries.contains(where: { $0.route.host.isPublic }) { listing.addresses = addresses }
        return listing
    }

    /// The addresses of the proxies that the caller may see: the public ones if any has one.
    private var addresses: [String] {
        // A private floating address is behind a router, whose public address the nodes may know.
        if let floating = snapshot.proxySettings.floatingAddress, IPv4Address(floating)?.isPublic != false {
            return [floating]
        }
        let nodes = plan.nodes.ids.compactMap { snapshot.get(Node.self, $0) }.filter {
            view.shows($0) && snapshot.isUp($0.id)
        }
        let reachable = nodes.filter { $0.description.hostNetwork?.publicAddresses != nil }
        return Set((reachable.isEmpty ? nodes : reachable).flatMap(\.visitorAddresses)).sorted()
    }

    /// The warnings of the listing. The proxy of a node that is down is left out, because the node has an alert.
    var openAlerts: [Alert] {
        let services = services
        return alerts(about: services, routes(of: services) + dashboard, withDownNodes: false)
    }

    private var services: [RoutedService] {
        plan.services.values.filter { view.shows($0.service) }.sorted { $0.service.name ?? "" < $1.service.name ?? "" }
    }

    /// The routes of the services, including the closed routes that `TraefikGuards` adds.
    private func routes(of services: [RoutedService]) -> [ProxyRoute] {
        let own = services.flatMap(\.routes)
        let (serviceIDs, known) = (Set(services.map(\.service.id)), Set(own.map(\.route.id)))
        return own
            + plan.table.routes.values.filter {
                serviceIDs.contains($0.serviceID) && !$0.isAuxiliary && !known.contains($0.route.id)
            }
    }

    private var dashboard: [ProxyRoute] {
        view.isWhole ? plan.table.routes.values.filter { $0.isDashboard && !$0.isAuxiliary } : []
    }

    private func alerts(about services: [RoutedService], _ entries: [ProxyRoute], withDownNodes: Bool) -> [Alert] {
        var alerts =
            entries.isEmpty
            ? []
            : proxyWarnings(withDownNodes: withDownNodes).map {
                Alert(.routeProblem, about: .cluster, key: $0, reason: $0)
            }
        for routed in services {
            let (object, name) = (routed.service.alertObject, routed.service.name ?? "")
            alerts += routed.claims.notes.map { Alert(.routeProblem, about: object, key: $0, reason: "\(name): \($0)") }
        }
        // A missing setting concerns many hosts at once. The text about a failed order changes with each attempt.
        var certificates: [String: (problem: String, route: Alert.Object, hosts: Set<String>)] = [:]
        for entry in entries {
            let (route, host) = (summary(of: entry), entry.route.host.text)
            let object = Alert.Object(
                "route", name: route.id, stack: plan.services[route.serviceID]?.service.spec.stack)
            // The warning about the proxies stands for all routes.
            if let problem = route.problem, problem != listenerProblem(of: entry.route) {
                let reason = "\(route.id) of \(route.service): \(problem)"
                alerts.append(Alert(.routeProblem, about: object, key: route.serviceID, reason: reason))
            }
            guard let problem = route.certificate?.problem else { continue }
            let key = route.certificate?.nextAttemptAt == nil ? problem : host
            certificates[key, default: (problem, object, [])].hosts.insert(host)
        }
        return alerts
            + certificates.map { key, found in
                let reason = "the certificate of \(Self.list(found.hosts.sorted())): \(found.problem)"
                // The ID does not depend on the route, because callers see different ones.
                var alert = Alert(.certificateNotRenewed, about: .cluster, key: key, reason: reason)
                alert.object = found.route
                return alert
            }.sorted { $0.reason < $1.reason }
    }

    private func summary(of entry: ProxyRoute) -> RouteSummary {
        let route = entry.route
        let url = plan.table.listeners.origin(
            of: route.host.text, isSecure: route.tls != .off && (route.host != .any || route.tls == .required))
        var summary = RouteSummary(
            id: route.id, url: route.tcpPort.map { "tcp://*:\($0)" } ?? url + route.path, tls: route.tls,
            serviceID: entry.serviceID, service: entry.serviceName)
        summary.tasks = entry.targets.map { "\(entry.serviceName).\($0.slot):\($0.port)" }.sorted()
        summary.redirect = route.options.redirect.map { $0.origin ?? "HTTPS" }
        summary.protections = route.protections.isEmpty ? nil : route.protections
        summary.isInMaintenance = route.options.isInMaintenance == true
        if entry.sleep == .asleep, let service = plan.services[entry.serviceID]?.service {
            summary.isAsleep = service.isAsleep ? true : nil
            summary.isWaking = service.isWaking && entry.targets.isEmpty ? true : nil
        }
        summary.certificate = route.needsCertificate ? certificate(of: route.host) : nil
        summary.problem =
            route.problem ?? rival(of: entry) ?? plan.table.routes[route.id]?.route.problem ?? taskProblem(of: entry)
            ?? portProblem(of: entry) ?? loginProblem(of: route)
            ?? listenerProblem(of: route)
        return summary
    }

    private func rival(of entry: ProxyRoute) -> String? {
        guard plan.table.routes[entry.route.id]?.serviceID != entry.serviceID else { return nil }
        let holder = [entry.route.place, "http://\(entry.route.place)"].lazy.compactMap { plan.table.routes[$0] }.first
        let service = holder.flatMap { plan.services[$0.serviceID]?.service }.flatMap { view.shows($0) ? $0.name : nil }
        return "\(service.map { "the service \($0)" } ?? "another service") has the same route and serves it"
    }

    /// Says that no proxy listens on the port of a route. One that has not reported to this leader yet may do so.
    private func listenerProblem(of route: WebRoute) -> String? {
        let listeners = plan.table.listeners
        let port = route.tcpPort ?? (route.tls == .off ? listeners.httpPort : listeners.httpsPort)
        let mayListen = plan.nodes.ids.contains { id in
            status.reports[id].map { $0.isRunning && $0.ports?.contains(port) != false } ?? true
        }
        return mayListen ? nil : "no proxy listens on port \(port)"
    }

    private func loginProblem(of route: WebRoute) -> String? {
        if route.options.audience != nil, snapshot.proxySettings.dashboardHost == nil {
            return
                "nobody can log in, because the dashboard has no host name. See 'clusterctl proxy update --dashboard-host'"
        }
        let check = plan.table.routes[route.id]?.route.options.forwardAuth?.route.flatMap {
            plan.table.routes["http://\($0)"]
        }
        return check?.targets.isEmpty == true ? "the service of its forward-auth has no task that is ready" : nil
    }

    /// Why tasks that run get no requests.
    private func taskProblem(of entry: ProxyRoute) -> String? {
        guard entry.route.reachesTasks, entry.targets.isEmpty,
            let task = snapshot.taskSet(ofService: entry.serviceID).filter(\.isServing).first
        else { return nil }
        guard task.routing != nil else {
            if task.mainTask != nil { return "the service whose network it shares is on no overlay network" }
            return task.spec.networks == nil && task.proxyAttachment(in: snapshot) == nil && !entry.expectsTask
                ? "its tasks are on no network. Run 'clusterctl service update \(entry.serviceName) --force'" : nil
        }
        guard task.port(of: entry.route) == nil else { return nil }
        let exposed = task.status.containerStatus?.exposedPorts?.prefix(8).map(String.init).joined(separator: ", ")
        return
            "the image exposes \(exposed.map { "the ports \($0)" } ?? "no port"). Name the port, as in \(entry.route.place):\(task.status.containerStatus?.exposedPorts?.first ?? 8000)"
    }

    private func portProblem(of entry: ProxyRoute) -> String? {
        let closed = entry.targets.first { target in
            snapshot.get(ClusterTask.self, target.taskID)?.status.containerStatus?.closedPorts?.contains(target.port)
                == true
        }
        return closed.map {
            "nothing listens on port \($0.port) of \(entry.serviceName).\($0.slot), or only on 127.0.0.1. "
                + "Correct the route, because new tasks wait for this port"
        }
    }

    private func certificate(of given: RouteHost) -> RouteSummary.Certificate? {
        let isCovered =
            plan.table.certificates[given.text] == nil && plan.table.certificates[given.wildcard?.text ?? ""] != nil
        let host = isCovered ? given.wildcard ?? given : given
        if let own = plan.ownCertificates[host] {
            let problem =
                own.notAfter - now < AlertLimits(snapshot).duration(.expiry)
                ? "it \(own.notAfter < now ? "has expired" : "expires soon"). Update the secret" : nil
            return .init(issuer: "secret \(own.secret)", expiresAt: own.notAfter, problem: problem)
        }
        guard host != .any else { return nil }
        let (row, settings) = (snapshot.get(SiteCertificate.self, host.text), snapshot.proxySettings)
        // The one that the proxies have.
        let issued = plan.table.certificates[host.text] == nil ? nil : row?.issued
        guard !host.isLocal else { return .init(issuer: "cluster", expiresAt: issued?.notAfter) }
        let issuer = (issued?.directory ?? settings.directoryURL).cut(bytes: "://").after?.cut(byte: "/").before ?? ""
        let isDue = RenewalPolicy.isDue(row?.issued, from: settings.directoryURL, at: now)
        var certificate = RouteSummary.Certificate(issuer: String(issuer), expiresAt: issued?.notAfter)
        guard isDue else { return certificate }
        certificate.problem = RenewalPolicy.obstacle(to: host, settings)
        if certificate.problem == nil, let failure = row?.failure {
            let next = Timestamp(seconds: max(failure.retryAt, now).seconds)
            certificate.problem = words(of: failure, host, next: next)
            certificate.nextAttemptAt = next
        }
        return certificate
    }

    private func words(of failure: SiteCertificate.Failure, _ host: RouteHost, next: Timestamp) -> String {
        guard let wrong = failure.wrongAddresses else { return "\(failure.message). The next attempt is at \(next)" }
        let nodes = addresses
        return (wrong.isEmpty ? "\(host) has no address in DNS" : "\(host) points to \(Self.list(wrong))")
            + (nodes.isEmpty ? "" : ", and the proxies are at \(Self.list(nodes))")
            + ". The certificate authority reports: \(failure.message). The next attempt is at \(next), or when the name is corrected"
    }

    // MARK: Proxies

    private func proxyWarnings(withDownNodes: Bool) -> [String] {
        var nodes: [String: [String]] = [:]
        func add(_ problem: String, _ id: String) {
            guard let node = snapshot.get(Node.self, id) else { return }
            nodes[problem, default: []].append(view.shows(node) ? node.description.hostname : "a node")
        }
        let isDown = { (id: String) in snapshot.read(Node.self, id, \.status.state) == .down }
        for id in plan.nodes.lacking where !isDown(id) {
            add("HAProxy is not installed. Run 'apt install haproxy' there", id)
        }
        for id in plan.nodes.ids where withDownNodes || !isDown(id) {
            if let problem = isDown(id) ? Self.nodeIsDown : status.reports[id]?.problem { add(problem, id) }
        }
        let warnings = nodes.map { "the proxy on \(Self.list(Set($0.value).sorted())): \($0.key)" }.sorted()
        let isNowhere = plan.nodes.ids.isEmpty && plan.nodes.lacking.isEmpty
        return (isNowhere ? ["no node meets the constraints of the proxy. See 'clusterctl proxy inspect'"] : [])
            + portWarnings + warnings
            + addressWarnings + floatingWarnings
    }

    private var floatingWarnings: [String] {
        guard let address = snapshot.proxySettings.floatingAddress, status.floatingHolder == nil else { return [] }
        let reasons = view.isWhole ? Set(status.floatingProblems.values).sorted().prefix(3) : []
        return [(["no node holds the floating address \(address)"] + reasons).joined(separator: ": ")]
    }

    private var portWarnings: [String] {
        guard plan.nodes.ids.contains(where: { status.reports[$0].map { $0.problem != nil } ?? true }) else {
            return []
        }
        return plan.table.listeners.ports.flatMap { port in
            snapshot.all(Service.self) { $0.spec.publishes(port) }.map { service in
                "port \(port) of the proxy is published by \(view.shows(service) ? "the service \(service.name ?? "")" : "another service")"
            }
        }
    }

    private var addressWarnings: [String] {
        snapshot.routedNetworks.compactMap { id in
            guard let network = snapshot.get(Network.self, id), view.shows(network),
                let addresses = network.nodeAddresses,
                addresses.count < plan.nodes.ids.count, network.updatedAt + Allocator.retryDelay < now
            else { return nil }
            return
                "the network \(network.networkName) has addresses for only \(addresses.count) of \(plan.nodes.ids.count) proxies. "
                + "Choose fewer nodes with 'clusterctl proxy update --constraint', or use a larger network"
        }
    }

    private static func list(_ names: [String]) -> String {
        let more = names.count - Limits.namedNodes
        return names.prefix(Limits.namedNodes).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
    }
}
