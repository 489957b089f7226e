import Model
import Platform

/// The routes of one label with their options.
struct RouteGroup {
    /// The default timeout of a route for TCP, in seconds. Sessions of ssh and IMAP are silent for hours.
    static let tcpTimeout = 86_400
    /// The options that name secrets or configs.
    static let fileKinds: [String: AccessPolicy.Kind] = [
        "certificate": .secret, "auth": .secret, "error-page": .config, "maintenance-page": .config,
    ]

    private static let names = SettingTable.routeOptions.names + ["header.NAME", "request-header.NAME"]
    private static let year = 365 * 86_400
    /// The headers in which Authelia, oauth2-proxy and Authentik name the user.
    private static let usualAuthHeaders = ["Remote-*", "X-Auth-Request-*", "X-Authentik-*"]
    /// The entries of one list of people or paths.
    private static let listLimit = 256

    private var places: [WebRoute] = []
    private var tls: WebRoute.TLS?
    private var options = RouteOptions()
    private var files = RouteFiles()
    private var stripsPath = false
    private var authHeaders: [String]?
    /// Hosts that redirect to the first route.
    private var aliases: [RouteHost] = []

    mutating func setRoutes(_ text: String) throws(RouteMistake) {
        places = try RouteValue.list(text).prefix(RouteSet.limit + 1).map(RouteLabels.route)
        guard !places.isEmpty else { throw RouteMistake(text, mustBe: "a route such as shop.example.com:8000") }
    }

    mutating func set(_ option: String, to value: String) throws(RouteMistake) {
        if let name = option.after(bytes: "header.") {
            return try RouteValue.set(String(name), value, in: &options.responseHeaders)
        }
        if let name = option.after(bytes: "request-header.") {
            return try RouteValue.set(String(name), value, in: &options.requestHeaders)
        }
        switch option {
        case "tls": tls = try RouteValue.choice(value) as WebRoute.TLS
        case "protocol":
            let upstream: RouteOptions.Upstream = try RouteValue.choice(value)
            options.upstream = upstream == .http ? nil : upstream
        case "strip-path": stripsPath = try RouteValue.flag(value)
        case "sticky": options.stickyCookie = try Self.cookie(value)
        case "redirect": options.redirect = .init(to: try RouteValue.origin(value))
        case "redirect-from": aliases = try RouteValue.list(value).prefix(RouteSet.limit + 1).map(RouteValue.host)
        case "hsts": try setStrictTransport(value)
        case "allow": options.allowedRanges = try Self.ranges(value)
        case "rate-limit": options.rateLimit = try Self.rate(value)
        case "body-limit":
            guard let bytes = Quantity.bytes(value) else { throw RouteMistake(value, mustBe: "a size such as 10M") }
            options.bodyLimit = bytes
        case "compress": options.compresses = try RouteValue.flag(value) ? true : nil
        case "maintenance": options.isInMaintenance = try RouteValue.flag(value) ? true : nil
        case "timeout": options.timeout = try RouteValue.seconds(value, upTo: 7 * 86_400)
        case "canary-share":
            options.canaryShare = try RouteValue.number(
                value.hasSuffix("%") ? value.dropLast() : value[...], in: 0...100)
        case "canary-header": options.canaryHeader = try Self.field(value)
        case "canary-cookie": options.canaryCookie = try Self.field(value)
        case "certificate": files.certificate = try Self.fileNames(value, upTo: 2)
        case "auth": files.users = try Self.fileNames(value, upTo: 1)[0]
        case "login": options.audience = try Self.audience(value)
        case "login-exempt": options.exemptPaths = try Self.exemptPaths(value)
        case "forward-auth": options.forwardAuth = try RouteValue.forwardAuth(value)
        case "forward-auth-headers": authHeaders = try RouteValue.names(value, also: "*")
        case "proxy-protocol": options.proxyProtocol = try RouteValue.choice(value) as RouteOptions.ProxyProtocol
        case "error-page": files.errorPage = try Self.fileNames(value, upTo: 1)[0]
        case "maintenance-page": files.maintenancePage = try Self.fileNames(value, upTo: 1)[0]
        default:
            let advice =
                Suggestion.nearest(to: option, among: Self.names).map { "Did you mean \($0)?" }
                ?? "Routes with other options go into labels martlet.routes.NAME"
            throw RouteMistake("there is no such option. \(advice)")
        }
    }

    func routes(_ listeners: ProxyListeners) throws(RouteMistake) -> [WebRoute] {
        var routes = try places.map(route)
        guard let first = routes.first, !aliases.isEmpty else { return routes }
        guard !first.host.isPattern, !aliases.contains(.any) else {
            throw RouteMistake("redirect-from needs host names, and a first route with one")
        }
        for host in aliases {
            var alias = WebRoute(host: host)
            alias.tls = first.tls == .off ? .off : .optional
            alias.files.certificate = files.certificate
            alias.options.redirect = .init(to: listeners.origin(of: first.host.text, isSecure: first.tls != .off))
            routes.append(alias)
        }
        return routes
    }

    private func route(at place: WebRoute) throws(RouteMistake) -> WebRoute {
        var route = place
        (route.options, route.files) = (options, files)
        if stripsPath, !route.path.isEmpty { route.options.strippedPrefix = route.path }
        // Nobody issues a certificate for all names.
        route.tls = tls ?? (route.host == .any && files.certificate == nil ? .optional : .required)
        if place.tcpPort != nil {
            guard tls == nil, aliases.isEmpty else {
                throw RouteMistake("a route for TCP has no options for TLS and redirects")
            }
            route.tls = .passthrough
            route.options.timeout = options.timeout ?? Self.tcpTimeout
        }
        try setLogin(of: &route)
        if route.tls == .passthrough {
            guard !route.host.isPattern, route.path.isEmpty, route.options.suitPassthrough, files == RouteFiles() else {
                throw RouteMistake(
                    (place.tcpPort == nil
                        ? "TLS passthrough needs a host name without a path. Its"
                        : "the route for TCP needs a label of its own. Its")
                        + " only options are allow, timeout, proxy-protocol and canary-share"
                )
            }
        } else if options.proxyProtocol != nil {
            throw RouteMistake(
                "proxy-protocol is for routes for TCP and for TLS passthrough. Other routes send X-Forwarded-For")
        }
        return route
    }

    private func setLogin(of route: inout WebRoute) throws(RouteMistake) {
        route.options.forwardAuth?.copiedHeaders = authHeaders ?? Self.usualAuthHeaders
        route.options.forwardAuth?.copiedCookies = ["*"]
        guard authHeaders == nil || options.forwardAuth != nil else {
            throw RouteMistake("forward-auth-headers needs forward-auth")
        }
        guard options.exemptPaths == nil || options.audience != nil || options.forwardAuth != nil else {
            throw RouteMistake("login-exempt needs login or forward-auth")
        }
        guard options.audience != nil else { return }
        guard options.forwardAuth == nil else { throw RouteMistake("a route can have login or forward-auth, not both") }
        // With the default route, any site on the internet could ask for a visitor's code.
        guard route.tls == .required, route.host != .any else {
            throw RouteMistake("login needs a host name, and tls=required because its cookie is for HTTPS only")
        }
    }

    private static func audience(_ value: String) throws(RouteMistake) -> RouteOptions.Audience? {
        if let flag = Bool(value.lowercased()) { return flag ? .readers : nil }
        // The name of a group may have spaces.
        let entries = try RouteValue.line(value).split(byte: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
        let isEntry = { (entry: String) in
            let (kind, name) = entry.cut(byte: ":")
            return name.map { !$0.isEmpty && (kind == "group" || kind == "token") } ?? !entry.contains(byte: " ")
        }
        guard (1...listLimit).contains(entries.count), entries.allSatisfy(isEntry) else {
            throw RouteMistake(value, mustBe: "true, false, or a list with commas such as jane, group:staff, token:ci")
        }
        return .listed(entries.map { $0.contains(byte: ":") ? $0 : $0.lowercased() })
    }

    private static func exemptPaths(_ value: String) throws(RouteMistake) -> [String] {
        let paths = try RouteValue.list(value).map(RouteValue.segments)
        guard (1...listLimit).contains(paths.count), !paths.contains("") else {
            throw RouteMistake(value, mustBe: "a list of paths below /, such as /health, /api/public")
        }
        return paths
    }

    private mutating func setStrictTransport(_ value: String) throws(RouteMistake) {
        guard value != "false" else { return }
        let seconds = value == "true" ? Self.year : try RouteValue.seconds(value, upTo: 10 * Self.year)
        try RouteValue.set("Strict-Transport-Security", "max-age=\(seconds)", in: &options.responseHeaders)
    }

    private static func cookie(_ value: String) throws(RouteMistake) -> String? {
        value == "false" ? nil : value == "true" ? RouteValue.defaultCookie : try RouteValue.name(value)
    }

    private static func ranges(_ value: String) throws(RouteMistake) -> [String] {
        let ranges = try RouteValue.ranges(RouteValue.list(value))
        guard !ranges.isEmpty else { throw RouteMistake(value, mustBe: "a list of addresses and ranges") }
        return ranges
    }

    private static func rate(_ value: String) throws(RouteMistake) -> RouteOptions.RateLimit {
        let (count, unit) = value.cut(byte: "/")
        guard let seconds = unit.flatMap({ ["s": 1, "m": 60, "h": 3600][$0] }) else {
            throw RouteMistake(value, mustBe: "requests per second, minute or hour: 10/s, 100/m or 1000/h")
        }
        return .init(requests: try RouteValue.number(count, in: 1...1_000_000), seconds: seconds)
    }

    private static func field(_ text: String) throws(RouteMistake) -> RouteOptions.Field {
        let (name, value) = text.cut(byte: "=")
        guard let value, !value.isEmpty else { throw RouteMistake(text, mustBe: "NAME=VALUE") }
        return .init(try RouteValue.name(name), try RouteValue.line(value))
    }

    private static func fileNames(_ value: String, upTo most: Int) throws(RouteMistake) -> [String] {
        let names = RouteValue.list(value)
        guard (1...most).contains(names.count) else {
            throw RouteMistake(value, mustBe: most == 1 ? "one name" : "one or two names")
        }
        return try names.map { name throws(RouteMistake) in try RouteValue.name(name) }
    }
}

extension RouteOptions {
    /// Whether the proxy can apply all of them without reading HTTP.
    var suitPassthrough: Bool {
        var others = self
        others.proxyProtocol = nil
        (others.allowedRanges, others.timeout, others.canaryShare) = (nil, nil, nil)
        return others == RouteOptions()
    }
}
