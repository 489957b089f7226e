import Compose
import Model
import RouteLabels

/// Routes that a deployment passes from one service to another. The new one gets them first, and the former gives them up once the new
/// one runs, so that they are served all the time.
struct RouteHandover {
    /// The services of the stack by the host and path of their routes.
    private var servers: [String: [StackService]] = [:]

    init(in stack: Stack) {
        for service in stack.services {
            for place in Self.places(of: service.spec) { servers[place, default: []].append(service) }
        }
    }

    /// The services of the stack that take routes from this one.
    func takers(from holder: Service) -> [StackService] {
        var seen: Set = [holder.name ?? ""]
        return Self.places(of: holder.spec).sorted().flatMap { servers[$0] ?? [] }.filter {
            seen.insert($0.name).inserted
        }
    }

    /// Traefik's labels count too, because the client may not read whether they are turned on.
    private static func places(of spec: ServiceSpec) -> Set<String> {
        var settings = ProxySettings()
        settings.readsTraefikLabels = true
        return Set(RouteSet(of: spec, settings).routes.map(\.place))
    }
}
