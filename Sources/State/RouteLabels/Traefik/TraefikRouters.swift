import Model
import Platform

/// The routes that Traefik's labels stand for. A router with a setting that Martlet lacks is not served: that may be its protection.
struct TraefikRouters {
    /// A router whose rule is understood.
    private struct Router {
        let name: String
        let settings: TraefikLabels.Settings
        let places: [WebRoute]
    }

    private(set) var routes: [WebRoute] = []
    /// The rank of each route, by route ID.
    private(set) var ranks: [String: TraefikRank] = [:]
    private(set) var notes: [String] = []
    private let labels: TraefikLabels

    init(_ labels: TraefikLabels, readsHostPatterns: Bool = true) {
        self.labels = labels
        if labels.hasFormerRule {
            notes.append("the labels of Traefik 1 are not read. Use those of Traefik 2, or martlet.route")
        }
        if let value = labels.unreadableSwitch {
            notes.append(
                "\(WarningStart.traefikRouter)s are not served: traefik.enable must be true or false, not '\(value)'")
        }
        var (web, passed) = ([Router](), [WebRoute]())
        // A router with an unknown rule that might guard a part of what the others serve.
        var guardian: String?
        // The wildcards of protecting routers. Their expressions may also match names that are two levels below the domain.
        var patterns: [(router: String, host: RouteHost)] = []
        for kind in ["http", "tcp", "udp"] {
            for (name, router) in labels.all("\(kind).routers").prefix(RouteSet.limit) {
                let name = RouteMistake.shown(name)
                do {
                    guard kind != "udp" else { throw RouteMistake("UDP is not supported") }
                    let places = try TraefikRule.routes(of: router["rule"] ?? "")
                    if router["rule"]?.cut(bytes: "HostRegexp").after != nil {
                        // Many stacks have such a router, and only one could have the default route. `TraefikRedirect` does its work.
                        if places.allSatisfy({
                            $0.host == .any && $0.path.isEmpty && route(at: $0, name, kind, router).redirectsToHTTPS
                        }) {
                            continue
                        }
                        guard readsHostPatterns else {
                            throw RouteMistake("HostRegexp is not read for a team's service. Use Host")
                        }
                        if !protection(of: router).isEmpty {
                            patterns += places.filter(\.host.isPattern).map { (name, $0.host) }
                        }
                    }
                    if kind == "http" { web.append(Router(name: name, settings: router, places: places)) }
                    if kind == "tcp" {
                        for place in try TraefikEntryPoints.places(of: router, hosts: places, labels) {
                            let route = route(at: place, name, kind, router)
                            // No other route would get the connections of this port, so it stays closed.
                            if place.tcpPort != nil, let problem = route.problem {
                                notes.append(problem)
                            } else {
                                passed.append(route)
                            }
                        }
                    }
                } catch {
                    notes.append("\(WarningStart.traefikRouter) \(name) is not served: \(error)")
                    if kind == "http", !protection(of: router).isEmpty { guardian = guardian ?? name }
                }
            }
        }
        guard web.flatMap(\.places).count + passed.count <= RouteSet.limit, let chosen = chosenRoutes(of: web),
            case let found = chosen + passed, found.count <= RouteSet.limit
        else {
            notes.append("\(WarningStart.traefikRouter)s are not served: they have more than \(RouteSet.limit) routes")
            return
        }
        // Those with TLS first, because the others yield to them.
        for route in found.filter({ $0.tls == .required }) + found.filter({ $0.tls != .required }) { add(route) }
        for index in routes.indices where routes[index].problem == nil {
            let host = routes[index].host
            let deeper = patterns.first { !$0.host.covers(host) && host.text.hasSuffix($0.host.text.dropFirst()) }
            routes[index].problem = (guardian ?? deeper?.router).map {
                "\(WarningStart.traefikRouter) \($0) is not served\(guardian == nil ? " here" : ""), and it may protect this route"
            }
        }
    }

    /// The routes that give each request to the router that Traefik would choose.
    private mutating func chosenRoutes(of routers: [Router]) -> [WebRoute]? {
        let precedence = TraefikPrecedence(routers: routers.map(standing))
        guard let choices = precedence.choices else { return nil }
        var found: [WebRoute] = []
        for choice in choices {
            let parts: [(Int?, WebRoute.TLS)] =
                choice.http == choice.https
                ? [(choice.https, .optional)] : [(choice.https, .required), (choice.http, .off)]
            for case (let first?, let tls) in parts {
                for index in [first] + precedence.rivals(of: first, at: choice.place) {
                    var route = route(at: choice.place, routers[index].name, "http", routers[index].settings)
                    // A router with an unknown entry point is closed for HTTPS, and redirects HTTP.
                    if route.tls != .required { route.tls = tls }
                    if let other = precedence.contender(of: first, at: choice.place, for: tls) {
                        route.problem =
                            route.problem
                            ?? "\(WarningStart.traefikRouter) \(routers[first].name) outranks \(routers[other].name), and lacks its "
                            + "protection. Give \(routers[other].name) a higher priority"
                    }
                    ranks[route.id] = precedence.routers[first].rank
                    found.append(route)
                }
            }
        }
        return found
    }

    private func standing(of router: Router) -> TraefikPrecedence.Router {
        let (settings, place) = (router.settings, router.places[0])
        let (tls, protection) = (try? Self.tls(of: settings, "http", at: place), protection(of: settings))
        let guards = !protection.isEmpty
        let given = settings["priority"].flatMap { Int($0) } ?? 0
        // An unknown entry point is usually another port. A router with protection may still be meant for these two.
        let priority = tls == nil && !guards ? .min : given != 0 ? given : settings["rule"]?.utf8.count ?? 0
        return TraefikPrecedence.Router(
            rank: TraefikRank(priority: priority, guards: guards), protection: protection,
            tls: tls ?? (guards ? .optional : .required),
            redirectsToHTTPS: route(at: place, router.name, "http", settings).redirectsToHTTPS, places: router.places)
    }

    /// What may keep clients out of a router: middlewares, or another service such as `noop@internal`.
    private func protection(of router: TraefikLabels.Settings) -> Set<String> {
        let kinds = TraefikMiddlewares.kinds(of: router, labels)
        let names = Set(kinds.filter { !$0.value.isSubset(of: TraefikMiddlewares.harmlessKinds) }.keys)
        guard let service = router["service"], (try? labels.object("http.services", service)) == nil,
            !kinds.values.joined().contains(where: { $0.hasPrefix("redirect") })
        else { return names }
        return names.union(["service \(service)"])
    }

    private mutating func add(_ given: WebRoute) {
        var route = given
        let redirectsToHTTPS = route.redirectsToHTTPS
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
            if let priority = router["priority"], Int(priority) == nil {
                throw RouteMistake(priority, mustBe: "a priority")
            }
            // Certificates come from the cluster's settings.
            let isKnown = { (key: String) in
                SettingTable.traefikSettings["router.\(key)"] != nil || key == "tls.options" && router[key] == "default"
            }
            if let unknown = router.keys.sorted().first(where: { !isKnown($0) }) {
                throw RouteMistake("its setting \(RouteMistake.shown(unknown)) is not supported")
            }
            try TraefikMiddlewares(labels: labels, kind: kind).apply(router["middlewares"] ?? "", to: &route)
            if route.options.redirect == nil || route.tls != .off { try setService(of: router, kind, in: &route) }
            guard place.tcpPort == nil || route.options.suitPassthrough else {
                throw RouteMistake("it has settings that are only for HTTP")
            }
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
        if place.tcpPort != nil { return .passthrough }
        let points = Set(RouteValue.list(router["entrypoints"] ?? "").map { $0.lowercased() })
        if let unknown = points.subtracting(TraefikEntryPoints.plain).subtracting(TraefikEntryPoints.secure).min() {
            throw RouteMistake(
                "its entry point \(RouteMistake.shown(unknown)) is not web, http, websecure or https"
                    + (kind == "tcp" ? ". For a further port, use martlet.route=PORT/tcp" : ""))
        }
        if kind == "tcp" {
            guard router["tls.passthrough"]?.lowercased() == "true", !place.host.isPattern, place.path.isEmpty else {
                throw RouteMistake(
                    "TCP routers need a host name and tls.passthrough=true. For a whole port, use martlet.route=PORT/tcp"
                )
            }
            return .passthrough
        }
        let (isPlain, isSecure) = (
            !points.isDisjoint(with: TraefikEntryPoints.plain), !points.isDisjoint(with: TraefikEntryPoints.secure)
        )
        if TraefikLabels.asksForTLS(router) || isSecure && !isPlain { return .required }
        return isPlain && !isSecure ? .off : .optional
    }

    private func setService(of router: TraefikLabels.Settings, _ kind: String, in route: inout WebRoute)
        throws(RouteMistake)
    {
        for (key, value) in try labels.service(of: router, kind).sorted(by: { $0.key < $1.key }) {
            switch key.after(bytes: "loadbalancer.").map(String.init) ?? "" {
            case "server.port": route.port = try RouteValue.port(value)
            case "proxyprotocol.version" where kind == "tcp":
                route.options.proxyProtocol = try RouteValue.choice("v" + value) as RouteOptions.ProxyProtocol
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

extension WebRoute {
    fileprivate var redirectsToHTTPS: Bool { options.redirect.map { $0.origin == nil } ?? false }
}
