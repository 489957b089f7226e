import Model
import Platform

/// The routes that Traefik's labels stand for. A router with a setting that Martlet lacks is not served: that may be its protection.
struct TraefikRouters {
    private static let plainEntryPoints: Set = ["web", "http", "insecure", "web-insecure"]
    private static let secureEntryPoints: Set = ["websecure", "web-secure", "https", "secure"]

    private(set) var routes: [WebRoute] = []
    private(set) var notes: [String] = []
    private let labels: TraefikLabels

    init(_ labels: TraefikLabels) {
        self.labels = labels
        if labels.hasFormerRule {
            notes.append("the labels of Traefik 1 are not read. Use those of Traefik 2, or martlet.route")
        }
        var found: [WebRoute] = []
        // A router with an unknown rule whose middlewares might guard a part of what the others serve.
        var guardian: String?
        for kind in ["http", "tcp", "udp"] {
            for (name, router) in labels.all("\(kind).routers").prefix(RouteSet.limit) {
                let name = RouteMistake.shown(name)
                do {
                    guard kind != "udp" else { throw RouteMistake("UDP is not supported") }
                    found += try TraefikRule.routes(of: router["rule"] ?? "").map { route(at: $0, name, kind, router) }
                } catch {
                    notes.append("\(WarningStart.traefikRouter) \(name) is not served: \(error)")
                    if TraefikMiddlewares.mayProtect(router, labels) { guardian = guardian ?? name }
                }
            }
        }
        guard found.count <= RouteSet.limit else {
            notes.append("\(WarningStart.traefikRouter)s are not served: they have more than \(RouteSet.limit) routes")
            return
        }
        // Those with TLS first, because the others yield to them.
        for route in found.filter({ $0.tls == .required }) + found.filter({ $0.tls != .required }) { add(route) }
        guard let guardian else { return }
        for index in routes.indices where routes[index].problem == nil {
            routes[index].problem =
                "\(WarningStart.traefikRouter) \(guardian) is not served, and its middlewares may protect this route"
        }
    }

    private mutating func add(_ given: WebRoute) {
        var route = given
        let redirectsToHTTPS = route.options.redirect.map { $0.origin == nil } ?? false
        if route.tls != .required, routes.contains(where: { $0.place == route.place && $0.tls == .required }) {
            // The route with TLS redirects by itself.
            if let problem = route.problem { return notes.append("\(problem). HTTP is redirected to HTTPS instead") }
            if redirectsToHTTPS { return }
            route.tls = .off
        } else if redirectsToHTTPS, route.tls != .off {
            (route.tls, route.options.redirect) = (.required, nil)
        }
        guard (routes + [route]).firstClash != nil else { return routes.append(route) }
        // Nobody knows which of two routers has the protection that was meant.
        for index in routes.indices where routes[index].place == route.place && routes[index] != route {
            routes[index].problem = routes[index].problem ?? "two of \(WarningStart.traefikRouter)s have this route"
        }
        if !routes.contains(where: { $0.place == route.place }) {
            notes.append("\(route.place) is not served: TLS passthrough takes the whole host")
        }
    }

    private func route(at place: WebRoute, _ name: String, _ kind: String, _ router: TraefikLabels.Settings) -> WebRoute
    {
        var route = place
        do {
            route.tls = try Self.tls(of: router, kind, at: place)
            // Certificates come from the cluster's settings, and the longest path wins.
            let isKnown = { (key: String) in
                SettingTable.traefikSettings["router.\(key)"] != nil || key == "tls.options" && router[key] == "default"
            }
            if let unknown = router.keys.sorted().first(where: { !isKnown($0) }) {
                throw RouteMistake("its setting \(RouteMistake.shown(unknown)) is not supported")
            }
            try TraefikMiddlewares(labels: labels, kind: kind).apply(router["middlewares"] ?? "", to: &route)
            if route.options.redirect == nil || route.tls != .off { try setService(of: router, kind, in: &route) }
        } catch {
            (route.options, route.problem) = (
                RouteOptions(), "\(WarningStart.traefikRouter) \(name) is not served: \(error)"
            )
        }
        return route
    }

    private static func tls(
        of router: TraefikLabels.Settings, _ kind: String, at place: WebRoute
    ) throws(RouteMistake) -> WebRoute.TLS {
        let points = Set(RouteValue.list(router["entrypoints"] ?? "").map { $0.lowercased() })
        if let unknown = points.subtracting(plainEntryPoints).subtracting(secureEntryPoints).min() {
            throw RouteMistake("its entry point \(RouteMistake.shown(unknown)) is not web, http, websecure or https")
        }
        if kind == "tcp" {
            guard router["tls.passthrough"]?.lowercased() == "true", !place.host.isPattern, place.path.isEmpty else {
                throw RouteMistake("TCP routers need a host name and tls.passthrough=true")
            }
            return .passthrough
        }
        let asksForTLS =
            router["tls"].map { $0.lowercased() != "false" } ?? router.keys.contains { $0.hasPrefix("tls.") }
        let (isPlain, isSecure) = (
            !points.isDisjoint(with: plainEntryPoints), !points.isDisjoint(with: secureEntryPoints)
        )
        if asksForTLS || isSecure && !isPlain { return .required }
        return isPlain && !isSecure ? .off : .optional
    }

    private func setService(of router: TraefikLabels.Settings, _ kind: String, in route: inout WebRoute)
        throws(RouteMistake)
    {
        let services = labels.all("\(kind).services")
        guard router["service"] != nil || services.count <= 1 else {
            throw RouteMistake("it does not say which of several services it uses")
        }
        let named = try router["service"].map { name throws(RouteMistake) in try labels.object("\(kind).services", name)
        }
        for (key, value) in (named ?? services.first?.settings ?? [:]).sorted(by: { $0.key < $1.key }) {
            switch key.after(bytes: "loadbalancer.").map(String.init) ?? "" {
            case "server.port": route.port = try RouteValue.port(value)
            case "server.scheme":
                let upstream: RouteOptions.Upstream = try RouteValue.choice(value)
                route.options.upstream = upstream == .http ? nil : upstream
            case "sticky", "sticky.cookie":
                route.options.stickyCookie = try RouteValue.flag(value) ? RouteValue.defaultCookie : nil
            case "sticky.cookie.name": route.options.stickyCookie = try RouteValue.name(value)
            case let key where key.hasPrefix("sticky.cookie."):
                route.options.stickyCookie = route.options.stickyCookie ?? RouteValue.defaultCookie
            // The health check of the container decides, and answers are never held back.
            case let key where key.hasPrefix("healthcheck.") || key.hasPrefix("responseforwarding."): break
            case "passhostheader" where value.lowercased() == "true": break
            default: throw RouteMistake("the setting \(RouteMistake.shown(key)) of its service is not supported")
            }
        }
    }
}
