import ControlAPI
import Dispatcher
import Model
import Planning
import Platform

extension ProxyRoute {
    /// Whether its HTTP requests go to tasks. A route without tasks is stopped, asleep or starting, or its service has an alert.
    var shouldAnswer: Bool {
        !targets.isEmpty && sleep != .asleep && route.reachesTasks && route.tls != .passthrough
            && route.options.isInMaintenance != true
    }
}

extension RoutedService {
    /// Stands for the `*` of a route's host. No other route is likely to have this name.
    private static let anyName = "martlet-probe"

    /// The routes that probes can ask now, each with its URL.
    func probedRoutes(in table: ProxyTable, _ limits: AlertLimits) -> [(route: WebRoute, url: String)] {
        // A proxy that expects the PROXY protocol even from its own node takes no probe.
        guard limits.delay(of: .routeDown) != nil, service.spec.drillID == nil,
            !table.listeners.proxyProtocolRanges.contains(where: {
                IPv4Prefix($0)?.contains(.loopback) ?? ($0 == "127.0.0.1")
            })
        else { return [] }
        return routes.compactMap { own in
            guard let entry = table.routes[own.route.id], entry.serviceID == service.id, entry.shouldAnswer,
                let path = probedPath(of: entry.route, limits)
            else { return nil }
            let host =
                entry.route.host == .any
                ? "\(Self.anyName).invalid" : entry.route.host.text.replacing("*", with: Self.anyName)
            return (entry.route, table.listeners.origin(of: host, isSecure: entry.route.tls != .off) + path)
        }
    }

    /// Nil if the service has a path for checks that this route does not lead to, or takes no checks.
    private func probedPath(of route: WebRoute, _ limits: AlertLimits) -> String? {
        // The label of updates has the path as the task gets it.
        let ofUpdates = service.spec.labels?[Label.updateCheck.name].map { (route.options.strippedPrefix ?? "") + $0 }
        guard let path = limits.given(.probePath) ?? ofUpdates else { return route.path.isEmpty ? "/" : route.path }
        guard
            limits.given(.probePath) != nil
                || service.spec.labels?[Label.updateCheck.name]?.hasPrefix(bytes: "/") == true
        else { return nil }
        return "\(path.cut(byte: "?").before)/?".hasPrefix(bytes: route.key) ? path : nil
    }
}
