import Model
import Platform

/// A route with its protection and the service that has it.
struct ProtectedRoute {
    let spec: ServiceSpec
    let route: WebRoute
    /// The label that lists it, such as `martlet.route`; nil for a router of Traefik.
    let label: String?
    /// See `RouteProtection.Kind.middleware`.
    private let unknown: String?

    /// The routes of a service.
    ///
    /// - Parameter middlewares: those of the other services in its stack.
    static func all(of spec: ServiceSpec, _ settings: ProxySettings, _ middlewares: ForeignMiddlewares) -> [Self] {
        let labels = spec.labels ?? [:]
        let lists = RouteLabels.lists(in: labels).flatMap { label in
            let prefix = labels["\(label).tls"] == WebRoute.TLS.off.rawValue ? "http://" : ""
            return RouteValue.list(labels[label] ?? "").compactMap { try? RouteLabels.route($0) }.map {
                (prefix + $0.place, label)
            }
        }
        let labelsByID = Dictionary(lists) { first, _ in first }
        // A middleware from outside of the stack would hide the protections beside it.
        let lenient = ForeignMiddlewares { name in
            let found = middlewares.definitions(name)
            return found.isEmpty ? ForeignMiddlewares.harmless.definitions(name) : found
        }
        let routes = RouteSet(of: spec, settings, foreign: middlewares).routes
        let readable =
            routes.contains { $0.problem != nil } ? RouteSet(of: spec, settings, foreign: lenient).routes : []
        return routes.map { route in
            ProtectedRoute(
                spec: spec, route: readable.first { $0.id == route.id } ?? route, label: labelsByID[route.id],
                unknown: route.problem)
        }
    }

    /// The name of the service within its stack, which is the same in a preview.
    var serviceKey: String {
        spec.stack.flatMap { spec.name?.after(bytes: $0 + "_") }.map(String.init) ?? spec.name ?? ""
    }

    /// Its protection for the requests to a host and path.
    func protection(at place: WebRoute? = nil) -> RouteProtection {
        RouteProtection(of: route, at: place, unknown: unknown)
    }

    /// The name of the option that gives it this kind of protection.
    func option(_ kind: RouteProtection.Kind) -> String {
        kind == .login && route.options.forwardAuth != nil ? "forward-auth" : kind.rawValue
    }

    /// Whether a label of this name can give it this kind of protection.
    func takes(_ kind: RouteProtection.Kind, from name: String) -> Bool {
        guard let label else {
            return name.hasPrefix(bytes: "traefik.") && name.lowercased().split(byte: ".").contains("middlewares")
        }
        return kind.options.contains { name == "\(label).\($0)" }
    }

    /// The same route on another host.
    func moved(to host: RouteHost) -> ProtectedRoute {
        var moved = route
        moved.host = host
        return ProtectedRoute(spec: spec, route: moved, label: label, unknown: unknown)
    }
}
