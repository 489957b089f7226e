import Model
import Platform
import Store

/// Adds to the proxies' table what routes with a login need: the way to the managers, and the visitors that each route admits. Pure.
struct RouteLogins: Sendable {
    /// A route with a login, and whom it admits.
    private struct Gate: Equatable {
        let routeID: String
        let host: RouteHost
        let audience: RouteOptions.Audience
        /// See `RoutedService.Claims.readerLabels`.
        let readerLabels: [[String: String]]

        func admits(_ token: AccessToken, _ visitor: RouteVisitor) -> Bool {
            switch audience {
            case .readers: readerLabels.contains { token.policy.allows(.read, .service, labels: $0) }
            case .listed(let entries):
                entries.contains { entry in
                    entry.after(bytes: "group:").map { group in visitor.groups.contains { $0.hasSameBytes(as: group) } }
                        ?? entry.hasSameBytes(as: visitor.name)
                }
            }
        }
    }

    private var gates: [Gate] = []
    /// The change stamps of the tokens and users that `visitors` was computed from.
    private var stamps: [UInt64] = []
    private var visitors: [String: RouteVisitor] = [:]

    /// Whether the visitors would be the same for the same routes.
    func isCurrent(in snapshot: Snapshot) -> Bool { gates.isEmpty || stamps == Self.stamps(snapshot) }

    mutating func add(to table: inout ProxyTable, _ services: [String: RoutedService], _ snapshot: Snapshot) {
        let next = table.routes.values.compactMap { entry in
            entry.route.options.audience.map {
                Gate(
                    routeID: entry.route.id, host: entry.route.host, audience: $0,
                    readerLabels: services[entry.serviceID]?.claims.readerLabels ?? [])
            }
        }.sorted { $0.routeID < $1.routeID }
        if next != gates || !isCurrent(in: snapshot) {
            gates = next
            stamps = Self.stamps(snapshot)
            visitors = gates.isEmpty ? [:] : findVisitors(snapshot)
        }
        table.visitors = visitors.isEmpty ? nil : visitors
        if !gates.isEmpty { addRoutes(to: &table) }
    }

    private static func stamps(_ snapshot: Snapshot) -> [UInt64] {
        [snapshot.stamp(of: AccessToken.self), snapshot.stamp(of: User.self)]
    }

    /// A browser sends its cookie to all routes of a host, and a program may trust `Remote-User` on all routes of its service.
    private func addRoutes(to table: inout ProxyTable) {
        let own = Set(gates.map(\.host))
        let wider = Set(own.compactMap(\.wildcard) + [.any])
        let services = Set(gates.compactMap { table.routes[$0.routeID]?.serviceID })
        var hosts = own
        for (id, entry) in table.routes
        where !entry.isDashboard && entry.route.tls != .passthrough && !entry.route.host.isHidden {
            let host = entry.route.host
            let hasLogin = own.contains(host) || host.wildcard.map(own.contains) == true
            if hasLogin { hosts.insert(host) }
            if hasLogin, (entry.route.path + "/").hasPrefix(bytes: ProxyRoute.loginPath + "/") {
                table.routes[id] = nil
            } else if hasLogin || wider.contains(host) || services.contains(entry.serviceID) {
                table.routes[id]?.route.options.hidesLogin = true
            }
        }
        for entry in hosts.map({ ProxyRoute(forLoginsOn: $0) }) { table.routes[entry.route.id] = entry }
    }

    private func findVisitors(_ snapshot: Snapshot) -> [String: RouteVisitor] {
        let byHost = Dictionary(grouping: gates, by: \.host)
        var found: [String: RouteVisitor] = [:]
        for token in snapshot.all(AccessToken.self) {
            var person = RouteVisitor(name: token.userName ?? "token:\(token.tokenName)")
            if let user = snapshot.get(User.self, token.id) {
                person.email = user.email
                person.groups = user.groups
            }
            func add(_ hash: String, on host: RouteHost, until end: Timestamp?) {
                let reached = host == .any ? gates : [host, host.wildcard].flatMap { $0.flatMap { byHost[$0] } ?? [] }
                var visitor = person
                visitor.expiresAt = end
                visitor.routes = reached.filter { $0.admits(token, person) }.map(\.routeID).sorted()
                // A browser that no route admits is still known, so that it gets a refusal and not another login.
                guard host == .any ? !visitor.routes.isEmpty : !reached.isEmpty else { return }
                found[RouteVisitor.key(hash: hash, host: host)] = visitor
            }
            if !token.hash.isEmpty { add(token.hash, on: .any, until: token.expiresAt) }
            for session in token.sessions ?? [] {
                if session.isForTerminal == true { add(session.hash, on: .any, until: session.expiresAt) }
                for visit in session.visits ?? [] { add(visit.hash, on: visit.host, until: session.expiresAt) }
            }
        }
        return found
    }
}
