import Model
import Platform

extension ProxyTable {
    /// Adds or replaces a route of the service `web`. Tasks whose IDs begin with `c` are canaries.
    mutating func set(
        _ host: String, path: String = "", tasks: [String] = [], _ change: (inout WebRoute) -> Void = { _ in }
    ) {
        guard let name = RouteHost(host), let address = IPv4Address("10.1.0.3") else { return }
        var route = WebRoute(host: name, path: path)
        change(&route)
        var entry = ProxyRoute(route, serviceID: "s1", serviceName: "web")
        entry.targets = tasks.map {
            .init(taskID: $0, slot: "1", address: address, port: 80, isCanary: $0.hasPrefix("c"))
        }
        routes[route.id] = entry
    }
}
