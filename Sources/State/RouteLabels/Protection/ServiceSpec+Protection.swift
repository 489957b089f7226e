package import Model
import Platform

extension ServiceSpec {
    /// Whether a route may keep somebody out. Services on a common network would get past that.
    package var hasProtectedRoute: Bool {
        let keys = Array((labels ?? [:]).keys) + (taskTemplate.containerSpec?.labels ?? [:]).keys
        if keys.contains(where: { $0.hasPrefix(bytes: "traefik.") && $0.lowercased().hasSuffix(".middlewares") }) {
            return true
        }
        return RouteSet(of: self, ProxySettings()).routes.contains { !$0.protections.isEmpty }
    }
}
