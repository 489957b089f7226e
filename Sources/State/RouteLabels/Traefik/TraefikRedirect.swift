public import Model
import Platform

/// Stands in for the redirect to HTTPS that most stacks leave to the entry points of Traefik's own service.
public enum TraefikRedirect {
    static func applies(to service: Service) -> Bool {
        service.spec.labels?[Label.traefikRedirect.name].map { TraefikLabels.flag($0) != false } ?? service
            .redirectsHTTP ?? false
    }

    /// Whether a service that is written now gets the redirect: it gets its first labels of Traefik, and its stack has no older ones.
    ///
    /// - Parameter stack: the services of its stack.
    public static func begins(for service: Service, after former: Service?, stack: () -> [Service]) -> Bool {
        guard TraefikLabels.areIn(service.spec), former.map({ TraefikLabels.areIn($0.spec) }) != true else {
            return false
        }
        return !stack().contains { TraefikLabels.areIn($0.spec) && $0.redirectsHTTP != true }
    }

    /// What a deployment tells its user: routes that are open to plain HTTP, and settings of entry points that are lost.
    public static func warnings(about service: Service, _ settings: ProxySettings) -> [String] {
        guard settings.readsTraefikLabels == true else { return [] }
        let (name, container) = (service.name ?? "", service.spec.taskTemplate.containerSpec)
        var warnings: [String] = []
        let plain = RouteSet(of: service, settings).plainTraefikRoutes
        if let first = plain.first, service.spec.labels?[Label.traefikRedirect.name] == nil {
            warnings.append(
                "\(name) serves \(first.place)\(plain.count > 1 ? " and other routes" : "") by plain HTTP too. "
                    + "If Traefik's own service has redirected to HTTPS, add \(Label.traefikRedirect)=true to its deploy.labels. "
                    + "Set it to false to turn this warning off")
        }
        let words = (container?.command ?? []) + (container?.args ?? []) + (container?.env ?? [])
        for word in words {
            let (key, value) = word.cut(byte: "=")
            let parts = key.lowercased().split { "-._".contains($0) }
            guard parts.prefix(2).contains("entrypoints"), parts.suffix(2) == ["http", "middlewares"] else { continue }
            warnings.append(
                "\(name) gives the middlewares \(RouteMistake.shown(value ?? "")) to an entry point of Traefik. The cluster's proxy does "
                    + "not apply them. Add them to each router that needs them")
        }
        return warnings
    }
}
