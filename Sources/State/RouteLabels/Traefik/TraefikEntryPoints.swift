package import Model
import Platform

/// The ports of Traefik's entry points. Traefik has them in its own configuration, so a service needs a label for each further one.
package enum TraefikEntryPoints {
    static let plain: Set = ["web", "http", "insecure", "web-insecure"]
    static let secure: Set = ["websecure", "web-secure", "https", "secure"]

    /// The ports of ssh, HTTP, Docker and databases. Hosts use them themselves, or Traefik often has them only on a private address.
    private static let unsafePorts: Set<UInt16> = [
        22, 80, 443, 1433, 1521, 2375, 2376, 2379, 3306, 5432, 6379, 9042, 9200, 11211, 27017,
    ]

    /// Whether a service names the port of an entry point.
    package static func areIn(_ spec: ServiceSpec) -> Bool {
        [spec.labels, spec.taskTemplate.containerSpec?.labels].contains { labels in
            labels?.keys.contains { $0.hasPrefix(bytes: Label.traefikEntryPoints.prefix) } ?? false
        }
    }

    /// Adds the missing labels for routers that take all connections of an entry point. Its port is the number at the end of its name,
    /// as in `tcp-2222`, or else the server's port. A server that has a route for TCP or a published port gets none.
    package static func addLabels(to spec: inout ServiceSpec) {
        let labels = TraefikLabels(of: spec)
        let routed = RouteSet(of: spec, ProxySettings()).routes.filter { $0.tcpPort != nil }
        let published = (spec.endpointSpec?.ports ?? []).filter { $0.transport ?? .tcp == .tcp }
        let taken = Set(
            routed.flatMap { [$0.port, $0.tcpPort] }
                + published.flatMap { [$0.targetPort, $0.publishedPort ?? 0] }.map { UInt16(exactly: $0) })
        for (_, router) in labels.all("tcp.routers") {
            guard (try? TraefikRule.routes(of: router["rule"] ?? ""))?.map(\.host) == [.any],
                let target = (try? labels.service(of: router, "tcp"))?["loadbalancer.server.port"].flatMap({
                    UInt16($0)
                })
            else { continue }
            for name in further(of: router) where labels.entryPoints[name] == nil {
                let named = name.split { "-_".contains($0) }.last.flatMap { UInt16($0) }
                // A small number counts entry points, as in `mqtt-2`.
                let port = named.flatMap { $0 > 20 ? $0 : nil } ?? target
                guard !unsafePorts.contains(port), taken.isDisjoint(with: [port, target]) else { continue }
                spec.labels = (spec.labels ?? [:]).merging([Label.traefikEntryPoints.prefix + name: "\(port)"]) { $1 }
            }
        }
    }

    /// The entry points of a router, sorted. Empty if one of them is that for HTTP or HTTPS.
    static func further(of router: TraefikLabels.Settings) -> [String] {
        let names = Set(RouteValue.list(router["entrypoints"] ?? "").map { $0.lowercased() })
        return names.isDisjoint(with: plain.union(secure)) ? names.sorted() : []
    }

    /// The places of a router for TCP: the ports of its entry points, or else the hosts of its rule.
    static func places(of router: TraefikLabels.Settings, hosts: [WebRoute], _ labels: TraefikLabels)
        throws(RouteMistake) -> [WebRoute]
    {
        let names = further(of: router)
        guard !names.isEmpty else {
            guard hosts.contains(where: { $0.host == .any }) else { return hosts }
            throw RouteMistake("HostSNI(`*`) needs an entry point other than those for HTTP and HTTPS")
        }
        guard !TraefikLabels.asksForTLS(router) || router["tls.passthrough"].flatMap(TraefikLabels.flag) == true else {
            throw RouteMistake(
                "the proxy terminates TLS only for HTTP. Give the server a certificate, and set tls.passthrough=true")
        }
        return try names.filter { labels.entryPoints[$0] != "off" }.map { name throws(RouteMistake) in
            guard let port = labels.entryPoints[name] else {
                throw RouteMistake(
                    "its entry point has no port. Add the label \(Label.traefikEntryPoints.prefix)\(RouteMistake.shown(name))=PORT"
                )
            }
            var route = WebRoute(tcpPort: try RouteValue.port(port), port: 0)
            route.port = nil
            route.options.timeout = RouteGroup.tcpTimeout
            return route
        }
    }
}
