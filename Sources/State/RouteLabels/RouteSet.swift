public import Model
import Platform

/// The routes that the labels of one service ask for.
public struct RouteSet: Sendable, Equatable {
    /// Routes of one service.
    public static let limit = 256

    /// Each ID once.
    public private(set) var routes: [WebRoute] = []
    /// What is wrong with the labels `martlet.route*`. None of their routes is in the set then.
    public private(set) var mistake: RouteMistake?
    /// Why routers of Traefik's labels are left out.
    public private(set) var notes: [String] = []
    /// The standing of the routes that come from Traefik's labels, by their IDs.
    public private(set) var ranks: [String: TraefikRank] = [:]

    /// Whether a service has labels that may ask for routes. Much quicker than reading them.
    public static func mayBeIn(_ spec: ServiceSpec) -> Bool {
        RouteLabels.areIn(spec.labels) || TraefikLabels.areIn(spec)
    }

    /// The routes that the proxies serve for a service. They have the places of those of its spec.
    public init(
        of service: Service, _ settings: ProxySettings, sharing middlewares: SharedMiddlewares = SharedMiddlewares()
    ) {
        // Earlier versions have stored a team's HostRegexp without checking its right to these hosts.
        self.init(
            of: service.spec, settings, foreign: middlewares.foreign(to: service),
            readsHostPatterns: service.team == nil)
        guard TraefikRedirect.applies(to: service) else { return }
        let plain = Set(plainTraefikRoutes.map(\.id))
        routes.removeAll { plain.contains($0.id) && $0.tls == .off }
        for index in routes.indices where plain.contains(routes[index].id) { routes[index].tls = .required }
    }

    /// The routes of Traefik's labels that reach tasks by plain HTTP, although they are served by HTTPS with a certificate too.
    var plainTraefikRoutes: [WebRoute] {
        let secure = Set(routes.filter { $0.needsCertificate && ($0.host.isLocal || $0.host.isPublic) }.map(\.place))
        return routes.filter {
            ranks[$0.id] != nil && $0.tls != .required && $0.reachesTasks && secure.contains($0.place)
        }
    }

    /// The routes of a spec's labels.
    public init(
        of spec: ServiceSpec, _ settings: ProxySettings, foreign: ForeignMiddlewares = .unknown,
        readsHostPatterns: Bool = true
    ) {
        if RouteLabels.areIn(spec.labels) {
            do { routes = try RouteLabels.routes(in: spec.labels ?? [:], settings.listeners) } catch { mistake = error }
        }
        if settings.readsTraefikLabels == true, mistake == nil, TraefikLabels.areIn(spec) {
            var labels = TraefikLabels(of: spec)
            labels.foreign = foreign
            let traefik = TraefikRouters(labels, readsHostPatterns: readsHostPatterns)
            // Martlet's own labels come first, so that a service can change over route by route.
            let taken = Set(routes.map(\.place))
            routes += traefik.routes.filter { !taken.contains($0.place) }
            notes = traefik.notes
            for port in settings.listeners.ports where traefik.routes.contains(where: { $0.tcpPort == port }) {
                routes.removeAll { $0.tcpPort == port && !taken.contains($0.place) }
                notes.append(
                    "\(WarningStart.traefikRouter) for \(port)/tcp is not served: that is the port for HTTP or HTTPS")
            }
            for route in routes where !taken.contains(route.place) { ranks[route.id] = traefik.ranks[route.id] }
        }
        for index in routes.indices where routes[index].options.stickyCookie == RouteValue.defaultCookie {
            routes[index].options.stickyCookie = "\(RouteValue.defaultCookie)-\(spec.name ?? "")"
        }
    }
}

/// A label or a value that cannot be used.
public struct RouteMistake: Error, Sendable, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }

    /// The mistake of a value that breaks a rule.
    init(_ value: some StringProtocol, mustBe rule: String) { self.init("'\(Self.shown(value))' must be \(rule)") }

    /// Users' text as a message may show it.
    static func shown(_ text: some StringProtocol) -> String { Terminal.harmless(String(text.prefix(80))) }
}

extension [WebRoute] {
    /// The first route that another one is in the way of. TLS passthrough takes a whole host.
    var firstClash: WebRoute? {
        var taken: [String: [WebRoute.TLS]] = [:]
        let passed = Set(filter { $0.tls == .passthrough }.map(\.host))
        return first { route in
            defer { taken[route.place, default: []].append(route.tls) }
            if route.tls != .passthrough, route.tls != .off, passed.contains(route.host) { return true }
            return taken[route.place, default: []].contains { other in
                (other == .off) == (route.tls == .off) || other == .optional || route.tls == .optional
            }
        }
    }
}
