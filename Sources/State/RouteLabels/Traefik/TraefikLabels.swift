import Model
import Platform

/// The labels `traefik.*` of a service and of its containers, by the object that they describe.
struct TraefikLabels {
    /// The settings of one router, service or middleware. Their keys are in lower case, as Traefik ignores case.
    typealias Settings = [String: String]

    private static let prefix = "traefik."

    /// The settings of each object, by kind (`http.routers`, `tcp.services`) and then by name.
    private var objects: [String: [String: Settings]] = [:]

    /// Whether they have a rule in the form of Traefik 1.
    private(set) var hasFormerRule = false

    /// The value of `traefik.enable` if it is neither true nor false. Traefik ignores such a container.
    private(set) var unreadableSwitch: String?

    /// The values of the labels of `TraefikEntryPoints`, by the names of the entry points.
    private(set) var entryPoints: [String: String] = [:]

    var foreign = ForeignMiddlewares.unknown

    /// Reads true and false in the spellings of Go.
    static func flag(_ text: String) -> Bool? {
        ["1": true, "t": true, "true": true, "0": false, "f": false, "false": false][text.lowercased()]
    }

    static func asksForTLS(_ router: Settings) -> Bool {
        router["tls"].map { flag($0) != false } ?? router.keys.contains { $0.hasPrefix("tls.") }
    }

    static func areIn(_ spec: ServiceSpec) -> Bool {
        [spec.labels, spec.taskTemplate.containerSpec?.labels].contains { labels in
            labels?.keys.contains { $0.hasPrefix(bytes: prefix) } ?? false
        }
    }

    /// Empty with `traefik.enable=false`. The labels of the service replace those of its containers.
    init(of spec: ServiceSpec) {
        var enable = "true"
        for labels in [spec.taskTemplate.containerSpec?.labels, spec.labels] {
            for (label, value) in (labels ?? [:]).sorted(by: { $0.key < $1.key }) {
                if let name = label.after(bytes: Label.traefikEntryPoints.prefix) {
                    entryPoints[name.lowercased()] = value
                }
                guard let parts = label.after(bytes: Self.prefix)?.lowercased().split(byte: ".", maxSplits: 3) else {
                    continue
                }
                if parts == ["enable"] { enable = value }
                if parts.suffix(2) == ["frontend", "rule"] { hasFormerRule = true }
                guard parts.count == 4 else { continue }
                objects["\(parts[0]).\(parts[1])", default: [:]][String(parts[2]), default: [:]][String(parts[3])] =
                    value
            }
        }
        if Self.flag(enable) == nil { unreadableSwitch = RouteMistake.shown(enable) }
        if Self.flag(enable) != true { (objects, hasFormerRule) = ([:], false) }
    }

    /// The objects of a kind, sorted by name.
    func all(_ kind: String) -> [(name: String, settings: Settings)] {
        (objects[kind] ?? [:]).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The service that a router names, or else the only one. `kind` is `http` or `tcp`.
    func service(of router: Settings, _ kind: String) throws(RouteMistake) -> Settings {
        if let name = router["service"] { return try object("\(kind).services", name) }
        let services = all("\(kind).services")
        guard services.count <= 1 else { throw RouteMistake("it does not say which of several services it uses") }
        return services.first?.settings ?? [:]
    }

    /// The object that a router refers to, with or without the name of its provider.
    func object(_ kind: String, _ reference: String) throws(RouteMistake) -> Settings {
        let (name, provider) = reference.lowercased().cut(byte: "@")
        let isFromLabels = [nil, "docker", "swarm"].contains(provider)
        if isFromLabels, let own = objects[kind]?[String(name)] { return own }
        let shown = RouteMistake.shown(reference)
        guard kind == "http.middlewares" else {
            throw RouteMistake(
                "the \(kind.hasSuffix("services") ? "service" : "middleware") \(shown) is not defined in the labels of this service"
            )
        }
        let found = isFromLabels ? foreign.definitions(String(name)) : []
        guard let settings = found.first else {
            throw RouteMistake(
                "the middleware \(shown) is not defined in the labels of this service, or of another one of its owner")
        }
        guard found.allSatisfy({ $0 == settings }) else {
            throw RouteMistake("other services define the middleware \(shown) in different ways")
        }
        return settings
    }
}
