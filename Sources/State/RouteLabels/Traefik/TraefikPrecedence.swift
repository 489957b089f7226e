public import Model
import Platform

/// Decides as Traefik does which router gets the requests of each place.
///
/// Traefik takes the matching router with the highest priority. The proxy takes the most specific host, and then the longest path. The
/// result has the places at which these two ways agree.
struct TraefikPrecedence {
    /// What the decision needs of a router.
    struct Router {
        let rank: TraefikRank
        /// What may keep clients out: the names of middlewares, or that of another service.
        let protection: Set<String>
        let tls: WebRoute.TLS
        let redirectsToHTTPS: Bool
        let places: [WebRoute]
    }

    /// The routers of a place, by their indices. Nil leaves a scheme to the routes around it.
    struct Choice {
        let place: WebRoute
        var http: Int?
        var https: Int?
    }

    let routers: [Router]

    /// Nil if the routers overlap in too many ways.
    var choices: [Choice]? {
        let own = routers.flatMap(\.places)
        let (hosts, patterns) = (Set(own.map(\.host)), own.filter(\.host.isPattern))
        guard hosts.count * patterns.count <= 4 * RouteSet.limit else { return nil }
        // A router for many hosts may outrank that of a single one in a part of its paths.
        let shared = hosts.flatMap { host in patterns.filter { $0.host.covers(host) }.map { $0.moved(to: host) } }
        // The proxy gives `/api` to the route of `/api/`. Traefik does not.
        let bare = (own + shared).filter { $0.match == .segments && !$0.path.isEmpty }.map { route in
            var exact = route
            exact.match = .exact
            return exact
        }
        let named = Set((own + shared).map(\.place))
        let places = Dictionary((own + shared + bare).map { ($0.place, $0) }) { first, _ in first }.values
        var choices: [Choice] = []
        for place in places.sorted(by: { ($0.key, $0.place) < ($1.key, $1.place) }) {
            let around = choices.filter { $0.place.host == place.host && place.key.hasPrefix($0.place.key) }
            guard let choice = choice(at: place, within: around) else { continue }
            let guards = [choice.http, choice.https].contains { $0.map { routers[$0].rank.guards } == true }
            if guards || named.contains(place.place) { choices.append(choice) }
        }
        return choices.sorted { $0.place.place < $1.place.place }
    }

    /// The other routers that have the same place, schemes and priority as this one.
    func rivals(of index: Int, at place: WebRoute) -> [Int] {
        routers.indices.filter {
            $0 != index && owns($0, place) && routers[$0].tls == routers[index].tls
                && routers[$0].rank.priority == routers[index].rank.priority
        }
    }

    /// A router that is at least as narrow as the protecting winner of a place, and has protection that the winner lacks. Neither may
    /// serve the place then.
    func contender(of index: Int, at place: WebRoute, for tls: WebRoute.TLS) -> Int? {
        let winner = routers[index]
        guard winner.rank.guards, let own = narrowness(of: index, at: place) else { return nil }
        return routers.indices.first { other in
            guard let narrowness = narrowness(of: other, at: place),
                Set([routers[other].tls, tls]) != [.off, .required]
            else { return false }
            return !routers[other].protection.isSubset(of: winner.protection)
                && (narrowness > own || narrowness == own && routers[other].tls == winner.tls)
        }
    }

    /// Nil if the place needs no route, because the routes `around` it lead to the right routers. The nearest of them is the last.
    private func choice(at place: WebRoute, within around: [Choice]) -> Choice? {
        let (http, https) = (first(at: place) { $0 != .required }, secure(at: place))
        // A route for HTTPS alone redirects HTTP, which needs no protection.
        let (outerHTTP, outerHTTPS) = (around.last?.http, around.last { $0.https != nil }?.https)
        func isNeeded(_ router: Int?, _ outer: Int?, for tls: WebRoute.TLS) -> Bool {
            guard let router else { return false }
            return owns(router, place) || outer != nil && outer != router
                || contender(of: router, at: place, for: tls) != nil
        }
        var choice = Choice(place: place)
        if isNeeded(https, outerHTTPS, for: .required) { choice.https = https }
        if isNeeded(http, outerHTTP, for: .off) { choice.http = http }
        if http == https, choice.http != nil || choice.https != nil { (choice.http, choice.https) = (http, https) }
        // Traefik's own service may have redirected HTTP, so a wider router must not open what has TLS here.
        if let secure = choice.https, secure != http, let http, !owns(http, place) { choice.http = nil }
        return choice.http == nil && choice.https == nil ? nil : choice
    }

    /// The router for HTTPS. Whether a router without `tls` took part depended on Traefik's own service, so protection decides.
    private func secure(at place: WebRoute) -> Int? {
        guard let all = first(at: place, where: { $0 != .off }) else { return nil }
        let explicit = first(at: place) { $0 == .required }
        if let explicit, routers[explicit].rank.guards { return explicit }
        if routers[all].rank.guards { return all }
        if let explicit, all == explicit || owns(explicit, place) || routers[all].redirectsToHTTPS { return explicit }
        let plain = first(at: place) { $0 != .required }
        return plain.map { routers[$0].rank.guards } == true ? plain : all
    }

    /// The matching router with the highest priority. A protecting router keeps a place that is at least as narrow as that of the
    /// winner, whatever its priority: earlier versions chose by the path alone, and an upgrade must not open anything.
    private func first(at place: WebRoute, where serves: (WebRoute.TLS) -> Bool) -> Int? {
        let matching = routers.indices.filter { serves(routers[$0].tls) }.compactMap { index in
            narrowness(of: index, at: place).map { (index: index, rank: routers[index].rank, narrowness: $0) }
        }
        guard let top = matching.max(by: { ($0.rank.priority, $0.narrowness) < ($1.rank.priority, $1.narrowness) })
        else { return nil }
        if top.rank.guards || routers[top.index].redirectsToHTTPS { return top.index }
        let guards = matching.filter {
            $0.rank.guards && ($0.narrowness >= top.narrowness || $0.rank.priority == top.rank.priority)
        }
        return (guards.max { $0.narrowness < $1.narrowness } ?? top).index
    }

    /// Nil if the router does not match all requests of the place.
    private func narrowness(of router: Int, at place: WebRoute) -> Int? {
        routers[router].places.filter { $0.covers(place) }.map(\.narrowness).max()
    }

    private func owns(_ router: Int, _ place: WebRoute) -> Bool {
        routers[router].places.contains { $0.place == place.place }
    }
}

/// The standing of a router of Traefik among those that match a request.
public struct TraefikRank: Sendable, Equatable {
    public let priority: Int
    /// Whether it may keep clients out.
    public let guards: Bool
}

extension WebRoute {
    /// Whether Traefik matches it to all requests of the other route.
    public func covers(_ other: WebRoute) -> Bool {
        let isBare = match == .segments && other.match == .exact && other.path == path
        return host.covers(other.host) && other.key.hasPrefix(key) && !isBare
    }

    /// The proxy prefers the route with the higher value.
    fileprivate var narrowness: Int { (host == .any ? 0 : host.isPattern ? 1 : 2) << 16 + key.utf8.count }

    /// The same path on another host, without settings.
    public func moved(to host: RouteHost) -> WebRoute {
        var route = WebRoute(host: host, path: path)
        route.match = match
        return route
    }
}
