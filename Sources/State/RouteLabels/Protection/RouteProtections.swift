package import Model
import Platform

/// The protections that the routes of a stack have: `login`, `forward-auth`, `auth` and `allow`.
///
/// A protection belongs to a host and a path. So two states of a stack are compared by the route that gets the same request in each,
/// whichever service and label it has.
package struct RouteProtections {
    let specs: [ServiceSpec]
    let settings: ProxySettings
    let middlewares: ForeignMiddlewares
    private(set) var routes: [ProtectedRoute] = []
    private var byHost: [RouteHost: [ProtectedRoute]] = [:]

    /// - Parameters:
    ///   - specs: if two have the same route, the earlier one counts.
    ///   - readsTraefikLabels: whether the proxy serves the routers of Traefik's labels.
    package init(of specs: [ServiceSpec], readsTraefikLabels: Bool = true) {
        self.specs = specs.filter(RouteSet.mayBeIn)
        var settings = ProxySettings()
        settings.readsTraefikLabels = readsTraefikLabels
        self.settings = settings
        let definitions = Dictionary(
            grouping: self.specs.flatMap { TraefikLabels(of: $0).all("http.middlewares") }, by: \.name)
        middlewares = ForeignMiddlewares { definitions[$0]?.map(\.settings) ?? [] }
        add(self.specs.flatMap(routes(of:)))
    }

    /// A sentence for each route that is weaker in these services than here, and for each port that they open beside a route.
    package func hazards(in specs: [ServiceSpec]) -> [String] {
        let later = RouteProtections(of: specs, readsTraefikLabels: settings.readsTraefikLabels == true)
        let gaps = gaps(in: later)
        var seen: Set<String> = []
        let routes = (gaps.filter(\.isLoss) + gaps).filter { seen.insert($0.place.place).inserted }.map(\.hazard)
        return routes
            + later.specs.flatMap { spec in
                newOpenPorts(of: spec).map { port, route in
                    let number = port.publishedPort.flatMap { $0 == 0 ? nil : "port \($0)" } ?? "a published port"
                    return
                        "\(number) reaches \(spec.name ?? "") without the \(route.protections[0]) "
                        + "of its route \(route.place)"
                }
            }
    }

    /// A sentence for each protection that is stricter here than in the definition of the services.
    package func differences(from defined: RouteProtections) -> [String] {
        var seen: Set<String> = []
        return gaps(in: defined).map { gap in
            "the route \(gap.place.place) keeps its \(gap.stricter.option(gap.kind)), "
                + (gap.isLoss ? "which its files lack" : "which is stricter than in its files")
                + ". \(gap.openingAdvice)"
        }.filter { seen.insert($0).inserted }
    }

    /// Takes the ports from a spec that it would open beside a protected route.
    package func closeNewPorts(of spec: inout ServiceSpec) {
        spec.unpublish(newOpenPorts(of: spec).map(\.port))
    }

    /// Stops publishing those of these container ports that have a protected route, in the spec or in its service here.
    package func close(targetPorts: Set<UInt32>, of spec: inout ServiceSpec) {
        guard !targetPorts.isEmpty else { return }
        let candidates = routes(of: spec) + routes.filter { $0.spec.name == spec.name }
        spec.unpublish(
            openPorts(of: spec, beside: candidates).map(\.port).filter { targetPorts.contains($0.targetPort) })
    }

    /// The places where the other routes are weaker than these.
    func gaps(in later: RouteProtections) -> [ProtectionGap] {
        let gone = routes.filter { $0.route.options.redirect == nil && !later.has($0.route) }
        let ofRoutes = later.routes.flatMap { new -> [ProtectionGap] in
            let same = serving(new.route, preferring: new.spec.name).map { ($0, new.route) }
            // A route that has got another host or path still leads to the same content.
            let moved = (has(new.route) ? [] : gone).filter {
                $0.serviceKey == new.serviceKey
                    && ($0.route.path == new.route.path || $0.label != nil && $0.label == new.label)
            }
            return ([same].compactMap(\.self) + moved.map { ($0, $0.route) }).flatMap { old, origin in
                ProtectionGap.all(of: new, at: new.route, after: old, at: origin)
            }
        }
        // The requests of a route that is gone reach one with a shorter path.
        return ofRoutes
            + gone.flatMap { old in
                later.serving(old.route).map { ProtectionGap.all(of: $0, at: old.route, after: old, at: old.route) }
                    ?? []
            }
    }

    /// The route that gets the requests to a place, as the proxy chooses it. Redirects protect nothing, and do not count.
    ///
    /// - Parameter service: decides between two services that have the same route.
    func serving(_ place: WebRoute, preferring service: String? = nil) -> ProtectedRoute? {
        let hosts = place.tcpPort == nil ? [place.host, place.host.wildcard, .any] : [place.host]
        let rank = { (other: ProtectedRoute) in
            (
                other.route.key.utf8.count, (other.route.tls == .off) == (place.tls == .off) ? 1 : 0,
                other.spec.name == service ? 1 : 0
            )
        }
        for case let host? in hosts {
            let matching = byHost[host, default: []].filter {
                $0.route.options.redirect == nil && place.key.hasPrefix(bytes: $0.route.key)
            }
            if let best = matching.max(by: { rank($0) < rank($1) }) { return best }
        }
        return nil
    }

    /// The routes of a service of this stack.
    func routes(of spec: ServiceSpec) -> [ProtectedRoute] { ProtectedRoute.all(of: spec, settings, middlewares) }

    /// The same stack with nothing but one service, which can still use the middlewares of the others.
    func only(_ spec: ServiceSpec) -> RouteProtections {
        var part = self
        part.routes = []
        part.byHost = [:]
        part.add(routes(of: spec))
        return part
    }

    mutating func add(_ more: [ProtectedRoute]) {
        routes += more
        for route in more { byHost[route.route.host, default: []].append(route) }
    }

    private func has(_ place: WebRoute) -> Bool {
        byHost[place.host]?.contains { $0.route.place == place.place } == true
    }

    private func newOpenPorts(of spec: ServiceSpec) -> [(port: PortConfig, route: WebRoute)] {
        openPorts(of: spec).filter { new in
            !byHost[new.route.host, default: []].filter { $0.route.place == new.route.place }.contains { old in
                openPorts(of: old.spec).contains { $0.port.targetPort == new.port.targetPort }
            }
        }
    }

    /// The published ports that lead to the port of a protected route.
    ///
    /// - Parameter given: the routes that count; nil for those of the spec.
    private func openPorts(of spec: ServiceSpec, beside given: [ProtectedRoute]? = nil) -> [(
        port: PortConfig, route: WebRoute
    )] {
        let ports = spec.publicPorts
        guard !ports.isEmpty, given != nil || RouteSet.mayBeIn(spec) else { return [] }
        let routes = (given ?? routes(of: spec)).map(\.route)
        return ports.compactMap { port in
            routes.first { !$0.protections.isEmpty && $0.port.map(UInt32.init) ?? port.targetPort == port.targetPort }
                .map { (port, $0) }
        }
    }
}
