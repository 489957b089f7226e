import DockerAPI
import Model
import Platform

/// Turns Traefik's middlewares into the options of a route.
struct TraefikMiddlewares {
    /// The middlewares that do not depend on who the client is.
    static let harmlessKinds: Set<Substring> = [
        "redirectscheme", "redirectregex", "compress", "stripprefix", "headers", "ratelimit", "buffering", "addprefix",
        "stripprefixregex",
    ]
    /// Middlewares of one router, with those of its chains.
    private static let limit = 64
    private static let rewriteLimit = 4
    /// Settings of `headers` that are true or false, with the header that they stand for.
    private static let switches = [
        "framedeny": ("X-Frame-Options", "DENY"), "contenttypenosniff": ("X-Content-Type-Options", "nosniff"),
        "browserxssfilter": ("X-XSS-Protection", "1; mode=block"),
    ]
    /// Settings of `headers` whose value is that of a header.
    private static let values = [
        "customframeoptionsvalue": "X-Frame-Options", "custombrowserxssvalue": "X-XSS-Protection",
        "referrerpolicy": "Referrer-Policy", "contentsecuritypolicy": "Content-Security-Policy",
        "permissionspolicy": "Permissions-Policy",
    ]

    let labels: TraefikLabels
    /// `http` or `tcp`.
    let kind: String

    /// The kinds of a router's middlewares, by their names. One that the labels do not define has the kind `unknown`.
    static func kinds(of router: TraefikLabels.Settings, _ labels: TraefikLabels) -> [String: Set<Substring>] {
        RouteValue.list(router["middlewares"] ?? "").reduce(into: [:]) { kinds, name in
            let settings = try? labels.object("http.middlewares", name)
            kinds[name] = Set(settings?.keys.map { $0.cut(byte: ".").before } ?? ["unknown"])
        }
    }

    func apply(_ list: String, to route: inout WebRoute) throws(RouteMistake) {
        var waiting = RouteValue.list(list)
        var count = 0
        while !waiting.isEmpty {
            let name = waiting.removeFirst()
            count += 1
            guard count <= Self.limit else { throw RouteMistake("it has more than \(Self.limit) middlewares") }
            let all = try labels.object("\(kind).middlewares", name)
            for type in Set(all.keys.map { String($0.cut(byte: ".").before) }).sorted() {
                var settings: TraefikLabels.Settings = [:]
                for (key, value) in all { if let own = key.after(bytes: "\(type).") { settings[String(own)] = value } }
                do throws(RouteMistake) {
                    if type == "chain" {
                        waiting = RouteValue.list(settings.removeValue(forKey: "middlewares") ?? "") + waiting
                    } else if all[type]?.lowercased() != "false" {
                        try Self.apply(type, &settings, to: &route)
                    }
                    if let key = settings.keys.min() {
                        throw RouteMistake("\(RouteMistake.shown(key)) is not supported")
                    }
                } catch { throw RouteMistake("in its middleware \(RouteMistake.shown(name)), \(error)") }
            }
        }
    }

    /// Removes from `settings` what it has understood.
    private static func apply(
        _ type: String, _ settings: inout TraefikLabels.Settings, to route: inout WebRoute
    ) throws(RouteMistake) {
        func take(_ key: String) -> String? { settings.removeValue(forKey: key) }
        func once(_ present: (some Any)?) throws(RouteMistake) {
            if present != nil { throw RouteMistake("a second \(type) is not supported") }
        }
        switch type {
        case "redirectscheme":
            guard take("scheme") == "https" else { throw RouteMistake("only the scheme https is supported") }
            _ = take("port")
            let isPermanent = try RouteValue.flag(take("permanent") ?? "false")
            route.options.redirect = route.options.redirect ?? .init(to: nil, isPermanent: isPermanent)
        case "redirectregex":
            let isPermanent = try RouteValue.flag(take("permanent") ?? "false")
            let (pattern, replacement) = (take("regex") ?? "", take("replacement") ?? "")
            do {
                let origin = try origin(pattern, replacement, for: route)
                if let origin { route.options.redirect = .init(to: origin, isPermanent: isPermanent) }
            } catch {
                try add(BoundedPattern.rewrite(pattern, to: replacement, status: isPermanent ? 308 : 307), to: &route)
            }
        case "replacepathregex":
            try add(BoundedPattern.rewrite(take("regex") ?? "", to: take("replacement") ?? ""), to: &route)
        case "replacepath": try add(BoundedPattern.rewrite("^.*", to: RouteValue.path(take("path") ?? "")), to: &route)
        case "addprefix":
            try add(BoundedPattern.rewrite("^", to: RouteValue.segments(take("prefix") ?? "")), to: &route)
        case "stripprefixregex":
            let pattern = take("regex") ?? ""
            guard !pattern.contains(byte: ",") else { throw RouteMistake("several expressions are not supported") }
            try add(BoundedPattern.rewrite("^(?:\(pattern))/?", to: "/"), to: &route)
        case "forwardauth":
            try once(route.options.forwardAuth)
            route.options.forwardAuth = try forwardAuth(&settings)
        case "stripprefix":
            try once(route.options.strippedPrefix)
            guard route.options.rewrites?.contains(where: { $0.status == nil }) != true else {
                throw RouteMistake("a stripprefix after another change of the path is not supported")
            }
            _ = take("forceslash")
            route.options.strippedPrefix = try prefix(RouteValue.list(take("prefixes") ?? ""), of: route)
        case "headers":
            try setCrossOrigin(&settings, in: &route.options)
            try setHeaders(&settings, in: &route.options)
        case "basicauth":
            try once(route.options.login)
            let users = try RouteValue.users(RouteValue.list(take("users") ?? ""))
            route.options.login = .init(users: users, realm: try RouteValue.name(take("realm") ?? "traefik", also: " "))
            if try RouteValue.flag(take("removeheader") ?? "false") {
                try RouteValue.set("Authorization", "", in: &route.options.requestHeaders)
            }
        case "ipallowlist", "ipwhitelist":
            try once(route.options.allowedRanges)
            route.options.allowedRanges = try RouteValue.ranges(RouteValue.list(take("sourcerange") ?? ""))
        case "ratelimit":
            try once(route.options.rateLimit)
            let average = try RouteValue.number(take("average") ?? "0", in: 0...1_000_000)
            let burst = try RouteValue.number(take("burst") ?? "1", in: 0...1_000_000)
            let period = take("period") ?? "1"
            let seconds = try RouteValue.seconds(Int(period) == nil ? period : period + "s", upTo: 86_400)
            // A longer period at the same rate lets the burst through.
            let periods = average == 0 ? 0 : min(max(1, (burst + average - 1) / average), 86_400 / seconds)
            if average > 0 { route.options.rateLimit = .init(requests: average * periods, seconds: seconds * periods) }
        case "buffering":
            let bytes = try RouteValue.number(take("maxrequestbodybytes") ?? "0", in: 0...Int.max)
            if bytes > 0 { route.options.bodyLimit = min(Int64(bytes), route.options.bodyLimit ?? .max) }
            _ = [take("memrequestbodybytes"), take("memresponsebodybytes")]
        case "compress": (route.options.compresses, settings) = (true, [:])
        default: throw RouteMistake("\(RouteMistake.shown(type)) is not supported")
        }
    }

    private static func add(_ rewrite: RouteOptions.Rewrite, to route: inout WebRoute) throws(RouteMistake) {
        route.options.rewrites = (route.options.rewrites ?? []) + [rewrite]
        guard route.options.rewrites?.count ?? 0 > rewriteLimit else { return }
        throw RouteMistake("more than \(rewriteLimit) expressions for one router are not supported")
    }

    private static func forwardAuth(_ settings: inout TraefikLabels.Settings) throws(RouteMistake)
        -> RouteOptions.ForwardAuth
    {
        func names(_ key: String) throws(RouteMistake) -> [String] {
            try RouteValue.names(settings.removeValue(forKey: key) ?? "")
        }
        var auth = try RouteValue.forwardAuth(settings.removeValue(forKey: "address") ?? "")
        auth.copiedHeaders = try names("authresponseheaders")
        auth.sentHeaders = try names("authrequestheaders")
        auth.copiedCookies = try names("addauthcookiestoresponse")
        if let pattern = settings.removeValue(forKey: "authresponseheadersregex") {
            guard let start = pattern.after(bytes: "^") else {
                throw RouteMistake(pattern, mustBe: "the start of a name, such as ^X-")
            }
            auth.copiedHeaders.append(try RouteValue.name(start.hasSuffix(".*") ? start.dropLast(2) : start) + "*")
        }
        // The proxy always sends X-Forwarded-* headers of its own, and never checks the certificate of a task.
        for key in ["trustforwardheader", "maxresponsebodysize", "preservelocationheader", "tls.insecureskipverify"] {
            settings[key] = nil
        }
        return auth
    }

    private static func setCrossOrigin(_ settings: inout TraefikLabels.Settings, in options: inout RouteOptions)
        throws(RouteMistake)
    {
        func list(_ key: String) -> [String] {
            RouteValue.list(settings.removeValue(forKey: "accesscontrol" + key) ?? "")
        }
        let addsVary = try RouteValue.flag(settings.removeValue(forKey: "addvaryheader") ?? "false")
        guard settings.keys.contains(where: { $0.hasPrefix("accesscontrol") }) else { return }
        var sharing = RouteOptions.CrossOrigin()
        sharing.addsVary = addsVary
        sharing.origins = try list("alloworiginlist").map(RouteValue.line)
        var preflight: [RouteOptions.Field]?
        for (key, name) in [
            ("allowmethods", "Allow-Methods"), ("allowheaders", "Allow-Headers"), ("maxage", "Max-Age"),
        ] {
            let value = list(key).joined(separator: ",")
            if !value.isEmpty { try RouteValue.set("Access-Control-" + name, value, in: &preflight) }
        }
        sharing.preflightHeaders = preflight ?? []
        if case let exposed = list("exposeheaders"), !exposed.isEmpty {
            try RouteValue.set(
                "Access-Control-Expose-Headers", exposed.joined(separator: ","), in: &options.responseHeaders)
        }
        if try RouteValue.flag(list("allowcredentials").first ?? "false") {
            try RouteValue.set("Access-Control-Allow-Credentials", "true", in: &options.responseHeaders)
        }
        guard options.crossOrigin == nil, sharing.origins.count <= limit else {
            throw RouteMistake("CORS is supported once for a router, with up to \(limit) origins")
        }
        options.crossOrigin = sharing
    }

    private static func prefix(_ words: [String], of route: WebRoute) throws(RouteMistake) -> String? {
        let prefixes = try words.map(RouteValue.segments).filter { !$0.isEmpty }
        if let own = prefixes.first(where: route.path.hasPrefix) { return own }
        let below = prefixes.filter { $0.hasPrefix(route.path) }
        guard below.count <= 1 else { throw RouteMistake("several prefixes for one route are not supported") }
        return below.first
    }

    private static func setHeaders(
        _ settings: inout TraefikLabels.Settings, in options: inout RouteOptions
    ) throws(RouteMistake) {
        func isSet(_ key: String) throws(RouteMistake) -> Bool {
            try RouteValue.flag(settings.removeValue(forKey: key) ?? "false")
        }
        let seconds = try RouteValue.number(settings.removeValue(forKey: "stsseconds") ?? "0", in: 0...Int(Int32.max))
        let rest =
            try (isSet("stsincludesubdomains") ? "; includeSubDomains" : "") + (isSet("stspreload") ? "; preload" : "")
        _ = try isSet("forcestsheader")
        if seconds > 0 {
            try RouteValue.set("Strict-Transport-Security", "max-age=\(seconds)\(rest)", in: &options.responseHeaders)
        }
        if try isSet("sslredirect") { options.redirect = options.redirect ?? .init(to: nil) }
        for (key, header) in switches.sorted(by: { $0.key < $1.key }) where try isSet(key) {
            try RouteValue.set(header.0, header.1, in: &options.responseHeaders)
        }
        for (key, value) in settings.sorted(by: { $0.key < $1.key }) {
            if let name = values[key] ?? key.after(bytes: "customresponseheaders.").map(String.init) {
                try RouteValue.set(name, value, in: &options.responseHeaders)
            } else if let name = key.after(bytes: "customrequestheaders.") {
                try RouteValue.set(String(name), value, in: &options.requestHeaders)
            } else {
                continue
            }
            settings[key] = nil
        }
    }

    /// Where an expression sends all requests of a route; nil if it matches none of them.
    ///
    /// An expression that looks only at the host, as those for `www` do, is tried here on two URLs, so that its route needs no tasks.
    ///
    /// - Throws: `RouteMistake` for any other expression.
    private static func origin(_ pattern: String, _ replacement: String, for route: WebRoute) throws(RouteMistake)
        -> String?
    {
        let unsupported = RouteMistake("the expression does not keep the path")
        var head = pattern.hasSuffix("$") ? String(pattern.dropLast()) : pattern
        if let tail = ["/?(.*)", "/(.*)", "/(.+)", "(/.*)?", "(/.*)"].first(where: head.hasSuffix) {
            head.removeLast(tail.count)
        }
        guard let host = head.cut(bytes: "://").after, !host.contains(byte: "/"), !route.host.isPattern,
            let expression = try? RegularExpression(pattern, .init(bytes: 1024, steps: 4096, capturesGroups: true))
        else { throw unsupported }
        let own = "\(route.tls == .off ? "http" : "https")://\(route.host)"
        let origins = try ["/one", "/two/2"].map { path throws(RouteMistake) -> String? in
            guard let groups = expression.groups(in: own + path) else { return nil }
            var target = replacement
            for (number, text) in groups.enumerated().reversed() {
                for mark in ["${\(number)}", "$\(number)"] {
                    target = target.split(separator: mark, omittingEmptySubsequences: false).joined(separator: text)
                }
            }
            guard target.hasSuffix(path) else { throw unsupported }
            return try RouteValue.origin(String(target.dropLast(path.count)))
        }
        guard origins[0] == origins[1] else { throw unsupported }
        return origins[0] == own ? nil : origins[0]
    }
}
