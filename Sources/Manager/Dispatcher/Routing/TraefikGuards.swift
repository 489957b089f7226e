import Model
import RouteLabels

/// Closes what Traefik would give to a protecting router of another service, and the proxy to an open route. `TraefikPrecedence` orders
/// the routers of one service. Only services of the same team count, so that no team can close the routes of another. Pure.
struct TraefikGuards {
    private struct Ranked {
        let entry: ProxyRoute
        let rank: TraefikRank
        let team: Team?
    }

    private var byHost: [RouteHost: [Ranked]] = [:]

    init(_ services: [String: RoutedService]) {
        for routed in services.values where !routed.claims.ranks.isEmpty {
            for entry in routed.routes {
                guard let rank = routed.claims.ranks[entry.route.id] else { continue }
                byHost[entry.route.host, default: []].append(
                    Ranked(entry: entry, rank: rank, team: routed.service.team))
            }
        }
    }

    func close(_ table: inout ProxyTable) {
        let open = byHost.values.joined().filter { !$0.rank.guards && $0.entry.route.reachesTasks }
        for route in open.sorted(by: { $0.entry.route.id < $1.entry.route.id }) {
            let own = route.entry.route
            guard table.routes[own.id]?.serviceID == route.entry.serviceID else { continue }
            let hosts = Set([own.host, own.host.wildcard, .any].compactMap(\.self))
            let guards = hosts.flatMap { byHost[$0] ?? [] }.filter { Self.outranks($0, route) }.map(\.entry)
            for other in guards.sorted(by: { $0.route.id < $1.route.id }) {
                var closed = route.entry
                if !other.route.covers(own) {
                    // On the same host, the longer path of the other route wins anyway.
                    closed.route = other.route.moved(to: own.host)
                    guard own.covers(closed.route), table.routes[closed.route.id] == nil, other.route.host != own.host
                    else { continue }
                    closed.route.tls = own.tls
                }
                closed.route.options = RouteOptions()
                closed.route.problem =
                    "\(other.serviceName) has a router with a higher priority, which may protect this route"
                table.routes[closed.route.id] = closed
            }
        }
    }

    private static func outranks(_ other: Ranked, _ route: Ranked) -> Bool {
        let schemes = Set([other.entry.route.tls, route.entry.route.tls])
        return other.rank.guards && other.rank.priority > route.rank.priority && schemes != [.off, .required]
            && other.entry.serviceID != route.entry.serviceID && other.team == route.team
            && other.entry.route.place != route.entry.route.place
    }
}
