public import Model
import Platform

/// The middlewares that the labels of all services define, so that a router can name that of another service.
public struct SharedMiddlewares: Sendable {
    private struct Source {
        let service: Service
        let definitions: [String: TraefikLabels.Settings]
    }

    /// The services that define middlewares, by their IDs.
    private var sources: [String: Source] = [:]
    /// The IDs of the services that define each name.
    private var definers: [String: [String]] = [:]
    /// Changes when a lookup may give another result.
    public private(set) var edition: UInt64 = 0

    public init() {}

    /// Takes on the present services. Only those with a new version are read again.
    public mutating func follow(_ services: [Service]) {
        var next: [String: Source] = [:]
        var isChanged = false
        for service in services {
            let former = sources[service.id]
            guard former?.service.version != service.version else {
                next[service.id] = former
                continue
            }
            let definitions = Dictionary(
                uniqueKeysWithValues: TraefikLabels(of: service.spec).all("http.middlewares").map { ($0, $1) })
            next[service.id] = Source(service: service, definitions: definitions)
            let hasSameOwner =
                former?.service.team == service.team && former?.service.spec.labels == service.spec.labels
            if definitions != former?.definitions ?? [:] || !definitions.isEmpty && !hasSameOwner { isChanged = true }
        }
        if sources.contains(where: { next[$0.key] == nil && !$0.value.definitions.isEmpty }) { isChanged = true }
        sources = next
        guard isChanged else { return }
        edition += 1
        definers = [:]
        for (id, source) in sources { for name in source.definitions.keys { definers[name, default: []].append(id) } }
    }

    /// The middlewares that a service may use: those of services with the same owner. One in its own stack comes first.
    func foreign(to service: Service) -> ForeignMiddlewares {
        ForeignMiddlewares { [self] name in
            let owned = (definers[name] ?? []).compactMap { sources[$0] }.filter {
                $0.service.controls(service) && service.controls($0.service)
            }
            let near = owned.filter { $0.service.spec.stack == service.spec.stack }
            return (near.isEmpty ? owned : near).compactMap { $0.definitions[name] }
        }
    }
}

/// Finds the middlewares that a service names and does not define.
public struct ForeignMiddlewares: Sendable {
    /// Finds none. Routers that name one keep their places, and are not served.
    public static let unknown = ForeignMiddlewares { _ in [] }
    /// Takes each for one that changes nothing. That is enough to learn the ports of the routes.
    public static let harmless = ForeignMiddlewares { _ in [["compress": "false"]] }

    /// All definitions of a name.
    let definitions: @Sendable (String) -> [TraefikLabels.Settings]
}
