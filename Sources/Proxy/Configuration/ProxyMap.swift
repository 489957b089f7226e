import Model

/// The tables that HAProxy reads for each request, by the name of their file. Keys and values contain no white space.
enum ProxyMap: String, CaseIterable {
    /// `SCHEME://HOST/PATH/` to `BACKEND:SERVICE-ID:SERVICE`. The longest key that a request's key begins with counts.
    case routes = "routes.map"
    /// A TLS server name to the same, for passthrough.
    case names = "names.map"
    /// The token of an ACME challenge to its answer.
    case challenges = "challenges.map"
    /// A backend to the server that gets the requests with the canary's header or cookie.
    case canaries = "canaries.map"
    /// The host of a hidden route to the same value as in `routes`.
    case hidden = "hidden.map"
    /// `RouteVisitor.key` to `LoginRules.entry`.
    case visitors = "visitors.map"
    /// The IDs of the services whose requests wait for their stack to wake.
    case sleeping = "sleeping.map"
    /// The IDs of the services with `SleepRules` that have had a request. HAProxy adds them, and the daemon takes them out.
    case used = "used.map"

    /// The entries of all maps for a table.
    static func entries(for table: ProxyTable, _ backends: [String: Backend]) -> [ProxyMap: [String: String]] {
        var (routes, names, canaries) = ([String: String](), [String: String](), [String: String]())
        var (redirects, hidden) = ([String: String](), [String: String]())
        var sleeping: [String: String] = [:]
        for (id, entry) in table.routes {
            let (route, backend) = (entry.route, backends[id])
            let service = ":\(entry.serviceID):\(entry.serviceName)"
            let sleeps = entry.sleep == .asleep && backend?.profile.sleep != nil
            if sleeps { sleeping[entry.serviceID] = "1" }
            let waits =
                entry.expectsTask && backend != nil && (route.tls != .passthrough || route.tcpPort != nil)
                && route.options.isInMaintenance != true && !sleeps
            let value =
                (backend?.name ?? SharedSections.closedBackend) + service + (waits ? SharedSections.holdMark : "")
            guard !route.host.isHidden else {
                if backend != nil { hidden[route.host.text] = value }
                continue
            }
            let key = "://\(route.host)\(route.key)"
            if route.needsCertificate { routes["https" + key] = value }
            if route.tls == .passthrough, backend != nil { names[route.host.text] = value }
            if route.tls == .off || route.tls == .optional {
                routes["http" + key] = value
            } else {
                redirects["http" + key] = SharedSections.secureBackend + service
            }
            if let backend, route.options.canaryHeader != nil || route.options.canaryCookie != nil,
                let place = entry.targets.firstIndex(where: \.isCanary)
            {
                canaries[backend.name] = backend.servers[place].name
            }
        }
        return [
            .routes: routes.merging(redirects) { own, _ in own }, .names: names, .challenges: table.challenges,
            .canaries: canaries, .hidden: hidden, .sleeping: sleeping, .used: [:],
            .visitors: (table.visitors ?? [:]).mapValues { LoginRules.entry(of: $0, backends) },
        ]
    }
}
