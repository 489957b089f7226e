import Model
import Platform
import RouteLabels

/// Finds the service that the URL of each `forward-auth` names, and adds a hidden route to its tasks. Pure.
///
/// The proxy reaches only tasks with routes. A login service has one anyway, because browsers have to visit it.
struct ForwardAuthRoutes {
    let services: [String: RoutedService]

    /// A route whose service is not found is answered with 503.
    func add(to table: inout ProxyTable) {
        let served = table
        for (id, entry) in served.routes {
            guard let auth = entry.route.options.forwardAuth, let source = services[entry.serviceID]?.service else {
                continue
            }
            do {
                let isPublic = served.routes.values.contains { $0.route.host.text == auth.host }
                var check = try isPublic ? route(at: auth, in: served, for: source) : route(named: auth, for: source)
                let upstream = check.route.options.upstream
                check.route = WebRoute(
                    checking: check.route, serviceID: check.serviceID,
                    upstream: isPublic || !auth.isSecure ? upstream : .https)
                check.isWatched = false
                table.routes[check.route.id] = check
                table.routes[id]?.route.options.forwardAuth?.route = check.route.host
            } catch {
                table.routes[id]?.route.options = RouteOptions()
                table.routes[id]?.route.problem = "its forward-auth cannot be queried: \(error)"
            }
        }
    }

    /// The route that a visitor of the URL would get.
    private func route(at auth: RouteOptions.ForwardAuth, in table: ProxyTable, for source: Service)
        throws(RouteMistake) -> ProxyRoute
    {
        let matching = table.routes.values.filter { $0.route.host.text == auth.host && Self.serves($0.route, auth) }
        guard let entry = matching.max(by: { ($0.route.key.count, $1.route.id) < ($1.route.key.count, $0.route.id) }),
            entry.route.options.strippedPrefix == nil, let target = services[entry.serviceID]?.service,
            source.controls(target) || entry.route.isOpen
        else {
            throw RouteMistake(
                "no open route without strip-path serves that path of \(auth.host). Name the service in the URL")
        }
        return entry
    }

    /// A route of the service with the URL's host as its name or alias. One in the same stack comes first.
    private func route(named auth: RouteOptions.ForwardAuth, for source: Service) throws(RouteMistake) -> ProxyRoute {
        // A team must not get to decide who enters the routes of others by taking a name.
        let named = services.values.filter { $0.claims.names.contains(auth.host) && $0.service.controls(source) }
        let near = named.filter { $0.service.spec.stack == source.spec.stack }
        let (found, port) = (near.isEmpty ? named : near, auth.port ?? (auth.isSecure ? 443 : 80))
        guard found.count <= 1 else {
            throw RouteMistake("several services are called \(auth.host). Use the name STACK_SERVICE")
        }
        let routes = (found.first?.routes ?? []).filter { entry in
            entry.route.reachesTasks && entry.route.tls != .passthrough
                && entry.route.port ?? entry.targets.first?.port ?? port == port
        }
        guard let target = found.first?.service, let first = routes.first else {
            throw RouteMistake(
                "no service of the same owner is called \(auth.host) and has a route to port \(port). Give that service the labels "
                    + "\(Label.route)=NAME.test:\(port) and \(Label.route).allow=127.0.0.1, which open it to nobody"
            )
        }
        guard source.controls(target) || routes.contains(where: { $0.route.isOpen && Self.serves($0.route, auth) })
        else {
            throw RouteMistake("\(auth.host) has another owner, and no open route for that path")
        }
        return first
    }

    private static func serves(_ route: WebRoute, _ auth: RouteOptions.ForwardAuth) -> Bool {
        route.reachesTasks && route.tls != .passthrough
            && (auth.target.cut(byte: "?").before + "/?").hasPrefix(bytes: route.key)
    }
}

extension WebRoute {
    /// Whether anybody can send it requests.
    fileprivate var isOpen: Bool { protections.isEmpty }
}
