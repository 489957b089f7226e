import Model
import Platform

/// The section of HAProxy's configuration for one route. Its servers change at run time; its profile needs a reload.
struct Backend {
    /// What the rules of the section follow from.
    struct Profile: Equatable {
        var options = RouteOptions()
        var isPassthrough = false
        var sleep: SleepRules?

        init() {}

        init(of entry: ProxyRoute) {
            options = entry.route.options
            isPassthrough = entry.route.tls == .passthrough
            sleep = SleepRules(of: entry)
            // It only sets weights.
            options.canaryShare = nil
            // The map of visitors says who is admitted.
            if options.audience != nil { options.audience = .readers }
        }
    }

    /// A task as HAProxy knows it.
    struct Server: Equatable {
        static let fullWeight = 256

        /// `SLOT.TASK.PORT`
        let name: String
        let address: String
        var weight: Int

        /// The ID of the task in the name of a server; nil for the proxy's own servers.
        static func taskID(in name: some StringProtocol) -> String? {
            let parts = name.split(byte: ".")
            return parts.count == 3 ? String(parts[1]) : nil
        }
    }

    private static let compressedTypes =
        "text/html text/plain text/css text/csv text/xml text/javascript application/javascript application/json "
        + "application/xml application/rss+xml application/atom+xml application/wasm image/svg+xml"

    let name: String
    let profile: Profile
    /// Those that get requests, in the order of the targets.
    var servers: [Server] = []
    /// The names of former servers. They stay in maintenance until the next reload, because HAProxy deletes only unused ones.
    var retired: Set<String> = []

    /// The servers for the targets of a route, with the weights that give canaries their share. Without canaries, the tasks of other sites
    /// get the least weight while this site has one: they still take the requests that fail here.
    static func servers(of route: ProxyRoute, at site: String? = nil) -> [Server] {
        let options = route.route.options
        let canaries = route.targets.count(where: \.isCanary)
        let share = options.canaryShare ?? (options.canaryHeader == nil && options.canaryCookie == nil ? nil : 0)
        let parts = share.map { (canary: $0 * (route.targets.count - canaries), other: (100 - $0) * canaries) }
        let prefersSite = canaries == 0 && route.targets.contains { $0.site == site }
        return route.targets.map { target in
            var weight = prefersSite && target.site != site ? 1 : Server.fullWeight
            if let parts, canaries > 0, canaries < route.targets.count {
                let (own, most) = (target.isCanary ? parts.canary : parts.other, max(parts.canary, parts.other))
                weight = own == 0 ? 0 : max(1, (own * Server.fullWeight + most / 2) / most)
            }
            return Server(
                name: "\(target.slot).\(target.taskID).\(target.port)", address: "\(target.address):\(target.port)",
                weight: weight)
        }
    }

    /// What follows the name of a server, in the file and in `add server`.
    func definition(of server: Server) -> String {
        let transport = [.h2c: " proto h2", .https: " ssl verify none"][profile.options.upstream ?? .http] ?? ""
        // Servers that HAProxy 2.6 adds at run time lack these defaults, and would get a new connection for each request. With this delay, idle
        // connections end after about a second. A request would fail if a task closed one just then, as gunicorn does after two.
        return "\(server.address) weight \(server.weight) pool-max-conn -1 pool-purge-delay 200ms\(transport)"
            + (profile.options.proxyProtocol.map { $0 == .v1 ? " send-proxy" : " send-proxy-v2" } ?? "")
    }

    /// The pages that its rules refer to, by path.
    var pages: [String: [UInt8]] {
        [errorPage: profile.options.errorPage?.bytes, maintenancePage: profile.options.maintenancePage?.bytes]
            .compactMapValues(\.self)
    }

    private var errorPage: String { "\(ProxyFiles.pageFolder)/\(name)-error" }
    private var maintenancePage: String { "\(ProxyFiles.pageFolder)/\(name)-maintenance" }

    func text(_ listeners: ProxyListeners) -> String {
        let options = profile.options
        var lines = options.timeout.map { ["timeout server \($0)s", "timeout tunnel \(max($0, 3600))s"] } ?? []
        lines += profile.sleep?.entry ?? []
        if let ranges = options.allowedRanges {
            let refusal = profile.isPassthrough ? "tcp-request content reject" : "http-request deny deny_status 403"
            lines +=
                SharedSections.acl("allowed src", ranges) + [ranges.isEmpty ? refusal : "\(refusal) unless allowed"]
        }
        lines +=
            profile.isPassthrough
            ? ["mode tcp"] : admission(listeners) + rewriting + (profile.sleep?.lines(of: name) ?? []) + choice
        if !profile.isPassthrough { lines += unanswered + [StreamCounts.rule(for: options)] }
        lines += servers.map { "server \($0.name) \(definition(of: $0))" }
        let users = (options.login?.users ?? []).filter { !Self.needsScript($0) }.map {
            "user \(HAProxyWord.literal($0.name)) password \(HAProxyWord.literal($0.value))"
        }
        return (options.login == nil ? "" : SharedSections.section("userlist \(name)", users))
            + SharedSections.section("backend \(name)", lines) + (profile.sleep?.frontend(of: name) ?? "")
    }

    /// The rules that answer a request without a task.
    private func admission(_ listeners: ProxyListeners) -> [String] {
        let options = profile.options
        let html = "content-type 'text/html; charset=utf-8' hdr cache-control no-store file"
        var lines =
            options.errorPage == nil ? [] : [502, 503, 504].map { "http-error status \($0) \(html) \(errorPage)" }
        if let limit = options.rateLimit {
            lines += [
                "stick-table type ipv6 size 100k expire \(2 * limit.seconds)s store gpc0_rate(\(limit.seconds)s)",
                // One client often has a whole /64. Refused requests do not count, or a client that is too fast would get nothing.
                "http-request track-sc0 src,ipmask(32,64)",
                "http-request deny deny_status 429 if { sc_gpc0_rate(0) ge \(limit.requests) }",
                "http-request sc-inc-gpc0(0)",
            ]
        }
        if let redirect = options.redirect {
            let code = redirect.isPermanent ? 308 : 307
            lines.append(
                redirect.origin.map { "http-request redirect prefix \(HAProxyWord.format($0)) code \(code)" }
                    ?? SharedSections.redirectToHTTPS(listeners, code: code))
        }
        // A browser sends no credentials with a preflight request.
        if let sharing = options.crossOrigin { lines += rules(for: sharing) }
        if let login = options.login { lines += rules(for: login) }
        lines += LoginRules(backend: name, options: options).lines + RewriteRules.redirects(options.rewrites ?? [])
        if options.isInMaintenance == true {
            let page = options.maintenancePage == nil ? "" : " \(html) \(maintenancePage)"
            lines.append("http-request deny deny_status 503\(page)")
        }
        guard let limit = options.bodyLimit else { return lines }
        let hasLength = "{ req.hdr(content-length) -m found }"
        return lines + [
            "http-request deny deny_status 413 if { req.hdr_val(content-length) gt \(limit) }",
            // HAProxy cannot count a body while it passes it on.
            "http-request wait-for-body time 60s at-least 1 unless \(hasLength)",
            "http-request deny deny_status 411 content-type text/plain string \(HAProxyWord.literal("411 Length Required\n")) "
                + "if !\(hasLength) { req.body_len gt 0 }",
        ]
    }

    /// crypt(3) does not know Apache's hashes.
    private static func needsScript(_ user: RouteOptions.Field) -> Bool { user.value.hasPrefix("$apr1$") }

    private func rules(for login: RouteOptions.Login) -> [String] {
        let hashes = login.users.filter(Self.needsScript).map { user in
            "http-request set-var(txn.hash) str(\(HAProxyWord.literal(user.value))) "
                + "if { http_auth_user -m bin \(HAProxyWord.bytes(user.name)) }"
        }
        return hashes + [
            "http-request track-sc1 req.fhdr(authorization),concat(/\(name)),sha2 table logins",
            "acl known sc_get_gpt0(1) gt 0",
            "http-request sc-set-gpt0(1) 1 if !known { http_auth(\(name)) } "
                + "|| !known { var(txn.hash) -m found } { lua.matches_apr1 -m bool }",
            "http-request auth realm \(HAProxyWord.literal(login.realm)) unless known",
        ]
    }

    private func rules(for sharing: RouteOptions.CrossOrigin) -> [String] {
        let origins = sharing.origins.map { origin in
            origin == "*"
                ? "http-request set-var(txn.origin) str(*)"
                : "http-request set-var(txn.origin) req.fhdr(origin) if { req.fhdr(origin) -m bin \(HAProxyWord.bytes(origin)) }"
        }
        let headers = sharing.preflightHeaders.map {
            " hdr \(HAProxyWord.literal($0.name)) \(HAProxyWord.format($0.value))"
        }
        return origins + [
            "http-request return status 200\(headers.joined()) "
                + "if METH_OPTIONS { req.fhdr(origin) -m found } { req.fhdr(access-control-request-method) -m found }",
            "http-after-response set-header Access-Control-Allow-Origin %[var(txn.origin)] if { var(txn.origin) -m found }",
        ] + (sharing.addsVary ? ["http-after-response add-header Vary Origin"] : [])
    }

    /// The rules that change a request or its answer.
    private var rewriting: [String] {
        let options = profile.options
        var lines: [String] = []
        if let prefix = options.strippedPrefix {
            let pattern = "^" + prefix.split(byte: "/").map { "/+" + HAProxyWord.pattern($0) }.joined()
            lines += [
                "http-request set-header X-Forwarded-Prefix \(HAProxyWord.format(prefix)) "
                    + "if { path_reg \(HAProxyWord.literal(pattern)) }",
                "http-request replace-path \(HAProxyWord.literal(pattern + "/*(.*)")) /\\1",
            ]
        }
        lines += RewriteRules.paths(options.rewrites ?? [])
        for (phase, headers) in [("request", options.requestHeaders), ("after-response", options.responseHeaders)] {
            for header in headers ?? [] {
                let (name, value) = (HAProxyWord.literal(header.name), HAProxyWord.format(header.value))
                lines.append(
                    "http-\(phase) " + (header.value.isEmpty ? "del-header \(name)" : "set-header \(name) \(value)"))
            }
        }
        return lines + LoginRules(backend: name, options: options).cacheRules
            + (options.compresses == true ? ["compression algo gzip", "compression type \(Self.compressedTypes)"] : [])
    }

    /// The rules that log and count a request that HAProxy resets, because its task closed the connection without a response.
    private var unanswered: [String] {
        // A timeout looks like a closed connection, so the rules stop waiting shortly before it.
        let milliseconds = (profile.options.timeout ?? SharedSections.responseSeconds) * 1000 - 100
        return [
            "tcp-response inspect-delay \(milliseconds)ms",
            "tcp-response content lua.deny_unanswered unless { http_first_req } || { status -m found }",
        ]
    }

    /// The rules that choose a certain task.
    private var choice: [String] {
        let options = profile.options
        let canary = "str(\(name)),map(\(ProxyMap.canaries.rawValue))"
        let canaries = [("req.hdr", options.canaryHeader), ("req.cook", options.canaryCookie)].compactMap {
            fetch, field in
            field.map {
                "use-server %[\(canary)] if { \(fetch)(\($0.name)) -m bin \(HAProxyWord.bytes($0.value)) } { \(canary) -m found }"
            }
        }
        guard let cookie = options.stickyCookie else { return canaries }
        let (set, isOther) = (
            "http-response add-header Set-Cookie '\(cookie)=%s; Path=/; HttpOnly; SameSite=Lax",
            "!{ srv_name,strcmp(txn.task) eq 0 }"
                + (profile.sleep == nil ? "" : " !{ srv_name \(SleepRules.successor) }")
        )
        return [
            "http-request set-var(txn.task) req.cook(\(cookie))",
            "\(set); Secure' if \(isOther) { var(txn.scheme) -m str https }",
            "\(set)' if \(isOther) { var(txn.scheme) -m str http }",
        ] + canaries + ["use-server %[var(txn.task)] if { var(txn.task) -m found }"]
    }
}
