import Model
import Platform
import RouteLabels

/// Converts Traefik's routers for TCP in a template's service to Martlet's labels, which work without `--traefik-labels`.
struct TemplateTCPRoutes {
    private(set) var labels: [String: String] = [:]
    /// Whether the service has a router for TCP or UDP that these labels do not replace.
    let losesRouter: Bool

    init(of service: Setting, expand: (String) -> String) {
        var given: [String: String] = [:]
        for section in [service["labels"], service["deploy"]?["labels"]] {
            let entries = (section?.fields?.entries ?? []).map { "\($0.key)=\($0.value.text ?? "")" }
            for line in entries + (section?.list ?? []).compactMap(\.text) {
                let (key, value) = expand(line).cut(byte: "=")
                guard key.hasPrefix("traefik."), !key.hasPrefix("traefik.http.") else { continue }
                given[String(key)] = String(value ?? "")
            }
        }
        var spec = ServiceSpec(name: "", labels: given, taskTemplate: TaskSpec(containerSpec: nil))
        TraefikEntryPoints.addLabels(to: &spec)
        var settings = ProxySettings()
        settings.readsTraefikLabels = true
        let set = RouteSet(of: spec, settings)
        losesRouter = !set.notes.isEmpty || set.routes.contains { $0.tcpPort == nil || $0.problem != nil }
        let published = (service["ports"]?.list ?? []).flatMap {
            expand($0["published"]?.text ?? $0.text ?? "").split(byte: ":").compactMap { UInt16($0) }
        }
        for route in set.routes where route.problem == nil {
            guard let port = route.tcpPort, !published.contains(port) else { continue }
            let label = "\(Label.namedRoutes.prefix)tcp-\(port)"
            labels[label] = "\(port):\(route.port ?? port)/tcp"
            labels[label + ".allow"] = route.options.allowedRanges?.joined(separator: ",")
            labels[label + ".proxy-protocol"] = route.options.proxyProtocol?.rawValue
        }
    }
}
