import Model

/// The sections of HAProxy's configuration that all routes share. They find a request's backend in maps, which change at run time.
struct SharedSections: Equatable {
    /// The backends for a route that is not served, and for the redirect to HTTPS.
    static let closedBackend = "closed"
    static let secureBackend = "secure"
    /// Ends the value of a route whose requests wait for a task.
    static let holdMark = ":hold"
    /// The condition for a request that the cluster has sent to check a route.
    static let isProbe = "{ var(txn.probe) -m found }"
    /// The first of the descriptors that HAProxy inherits: HTTP and HTTPS for IPv4, then the same for IPv6.
    static let firstDescriptor: Int32 = 3
    /// How long a task may take to respond, unless its route has a timeout.
    static let responseSeconds = 300

    private static let pages = [
        (400, "Bad Request"), (403, "Forbidden"), (404, "Not Found: no service has this host name and path"),
        (413, "Content Too Large"), (429, "Too Many Requests"),
        (502, "Bad Gateway: the service sent no valid response"),
        (503, "Service Unavailable"), (504, "Gateway Timeout: the service did not respond in time"),
    ]

    private static let logging = ["log stdout len 4096 format raw daemon info", "option dontlognull"]
    /// `AccessLog` reads the lines. The host is last, because only it can contain spaces.
    private static let logStart = "%Ts.%ms %[var(txn.route)] %s"
    /// The client's address as text. Formatting an address is slow, so it is done once for each connection.
    private static let peerVariable = "sess.client"
    /// A reload may begin while a request waits for a task.
    private static let dispatch = [
        "use_backend relay if { stopping } || { var(txn.relay) -m found }", "use_backend %[var(txn.route),field(1,:)]",
        "default_backend unknown",
    ]

    let listeners: ProxyListeners
    let hasIPv6: Bool
    /// Passthrough costs all other TLS connections a second hop, so that it is set up only when a route asks for it.
    private let hasPassthrough: Bool
    private let tcpPorts: [UInt16]
    let hostNetwork: String

    init(_ table: ProxyTable, hasIPv6: Bool, hostNetwork: String) {
        listeners = table.listeners
        self.hasIPv6 = hasIPv6
        self.hostNetwork = hostNetwork
        hasPassthrough = table.routes.values.contains { $0.route.tls == .passthrough && $0.route.tcpPort == nil }
        tcpPorts = table.tcpPorts
    }

    var text: String {
        ([global, defaults] + (hasPassthrough ? passthrough : []) + [web, checks] + tcpPorts.map(frontend) + relay
            + backends).joined()
    }

    static func section(_ title: String, _ lines: [String]) -> String {
        title + "\n" + lines.map { "    \($0)\n" }.joined()
    }

    private static func requestLog(client: String = "%ci") -> [String] {
        logging + ["log-format '\(logStart) %ST/%ts %B %Ta \(client) %HM %HPO %[var(txn.host)]'"]
    }

    /// The rule that sends a request to the same URL by HTTPS.
    static func redirectToHTTPS(_ listeners: ProxyListeners, code: Int) -> String {
        "http-request redirect location \(listeners.origin(of: "%[var(txn.host)]", isSecure: true))%[pathq] code \(code)"
    }

    private var global: String {
        Self.section(
            "global",
            [
                "default-path config", "uid 65534", "gid 65534", "chroot \(ProxyFiles.emptyFolder)",
                "stats socket unix@\(ProxyFiles.workerSocket) mode 600 level admin", "fd-hard-limit 200000",
                "tune.bufsize 65536", "tune.maxrewrite 5120", "tune.http.maxhdr 1000",
                // Long lists are trees, and a short one is searched more quickly than the cache.
                "tune.pattern.cache-size 0",
                // An upload by HTTP/2 sends this much in each round trip.
                "tune.h2.initial-window-size 4194304", "ssl-load-extra-files none",
                // Otherwise it loads all of the system's roots, for a client that nothing uses.
                "httpclient.ssl.verify none", "lua-load-per-thread \(ProxyFiles.script)",
            ])
    }

    private var defaults: String {
        let pages = Self.pages.map { status, text in
            "http-error status \(status) content-type text/plain string \(HAProxyWord.literal("\(status) \(text)\n")) "
                + "hdr cache-control no-store"
        }
        return Self.section(
            "defaults",
            [
                "mode http", "balance roundrobin", "option http-no-delay", "option idle-close-on-response",
                "option redispatch 1", "retries 3", "timeout connect 2s",
                "timeout client 60s", "timeout http-request 30s", "timeout http-keep-alive 75s",
                "timeout server \(Self.responseSeconds)s",
                "timeout tunnel 1h",
                // Requests to a task on a lost node end after 15 s, however long the task may be silent.
                "option srvtcpka", "srvtcpka-idle 5s", "srvtcpka-intvl 2s", "srvtcpka-cnt 5",
            ] + pages)
    }

    /// - Parameter offset: 0 for HTTP, 1 for HTTPS.
    private func binds(_ offset: Int32, _ options: String = "") -> [String] {
        (hasIPv6 ? [offset, offset + 2] : [offset]).map { "bind fd@\(Self.firstDescriptor + $0) \(options)" }
    }

    private var proxyProtocol: [String] {
        guard !listeners.proxyProtocolRanges.isEmpty else { return [] }
        return Self.acl("balancer src", listeners.proxyProtocolRanges)
            + ["tcp-request connection expect-proxy layer4 if balancer"]
    }

    /// A line can have 64 words, and the lines of one list add up.
    static func acl(_ head: String, _ ranges: [String]) -> [String] {
        ranges.map { "acl \(head) \(HAProxyWord.literal($0))" }
    }

    private var passthrough: [String] {
        let front =
            ["mode tcp"] + binds(1) + Self.logging + proxyProtocol + [
                "log-format '\(Self.logStart) - %B %Tt %ci TLS - %[var(txn.host)]'", "tcp-request inspect-delay 10s",
                "tcp-request content set-var(txn.host) req.ssl_sni,lower",
                "tcp-request content set-var(txn.route) var(txn.host),map(\(ProxyMap.names.rawValue))",
                "tcp-request content accept if { req.ssl_hello_type 1 }", "use_backend %[var(txn.route),field(1,:)]",
                "default_backend terminate",
            ]
        let back = [
            "mode tcp", "timeout tunnel 7d", "tcp-request content set-log-level silent",
            "server web abns@tls send-proxy-v2",
        ]
        return [Self.section("frontend tls", front), Self.section("backend terminate", back)]
    }

    /// The frontend of a route for TCP. A connection that waits for a task is held like a request. After a reload, the former worker passes
    /// it on to the current one, because its own servers no longer change.
    private func frontend(forTCP port: UInt16) -> String {
        let sockets = (hasIPv6 ? ["0.0.0.0:\(port)", "[::]:\(port) v6only"] : ["0.0.0.0:\(port)"]).map {
            "bind \($0) namespace \(HAProxyWord.literal(hostNetwork))"
        }
        let host = WebRoute(tcpPort: port, port: port).host
        let relay = [
            "mode tcp", "timeout server 7d", "timeout tunnel 7d", "tcp-request content set-log-level silent",
            "server current abns@tcp\(port) send-proxy-v2",
        ]
        let front = Self.section(
            "frontend tcp\(port)",
            ["mode tcp", "option clitcpka", "bind abns@tcp\(port) accept-proxy"] + sockets + Self.logging
                + proxyProtocol + [
                    "log-format '\(Self.logStart) - %B %Tt %ci TCP - :\(port)'", "tcp-request inspect-delay 35s",
                    "tcp-request content set-var(txn.route) str(\(host)),map(\(ProxyMap.hidden.rawValue))",
                    "tcp-request content lua.await_task if { var(txn.route) -m end \(Self.holdMark) }",
                    "use_backend relay\(port) if { stopping }", "use_backend %[var(txn.route),field(1,:)]",
                ])
        return front + Self.section("backend relay\(port)", relay)
    }

    /// Takes the questions of `forward-auth` to their services.
    private var checks: String {
        Self.section(
            "frontend checks",
            [
                "bind abns@checks",
                "http-request set-var(txn.route) req.hdr(x-martlet-check),map(\(ProxyMap.hidden.rawValue))",
                "http-request lua.await_task if { var(txn.route) -m end \(Self.holdMark) }",
                "use_backend %[var(txn.route),field(1,:)]",
                "default_backend \(Self.closedBackend)",
            ])
    }

    private var web: String {
        let tls = "ssl crt-list \(ProxyFiles.certificateList) alpn h2,http/1.1"
        let sockets = binds(0) + (hasPassthrough ? ["bind abns@tls accept-proxy \(tls)"] : binds(1, tls))
        let choice = [
            "acl grpc req.hdr(content-type) -m beg application/grpc",
            "http-request set-var(txn.relay) bool(true) if { stopping } || !METH_GET !{ http_first_req } !grpc",
            "http-request allow if { var(txn.relay) -m found }",
        ]
        // Behind a trusted proxy, the requests of one connection have different clients.
        let start =
            listeners.trustedRanges.isEmpty
            ? Self.requestLog(client: "%[var(\(Self.peerVariable))]") + proxyProtocol
                + ["tcp-request session set-var(\(Self.peerVariable)) src,lower"]
            : Self.requestLog() + proxyProtocol
        return Self.section(
            "frontend web",
            sockets + start + probes + forwarding + choice + lookUp + Self.dispatch)
    }

    /// Keeps the cluster's own probes out of the log, and their key from the tasks.
    private var probes: [String] {
        guard let key = listeners.probeKey else { return [] }
        return [
            "http-request set-var(txn.probe) bool(true) if { req.fhdr(\(RouteProbe.keyField)) -m str \(HAProxyWord.literal(key)) }",
            "http-request set-log-level silent if \(Self.isProbe)",
            "http-request del-header \(RouteProbe.keyField)",
        ]
    }

    /// A second hop, on which a request is the first of a new connection to the current worker. Two kinds of requests take it:
    /// - After a reload, the former worker still gets one request on each idle connection, and its servers can no longer be changed.
    /// - If a task ends without an answer, HAProxy answers 502 only to the first request of an HTTP/1 connection. Otherwise it makes
    ///   the client repeat the request, which is not safe for a POST.
    private var relay: [String] {
        let back = [
            "timeout server 7d", "timeout tunnel 7d", "http-reuse never",
            "option http-server-close", "http-request set-log-level silent",
            "use-server h2 if { req.hdr(content-type) -m beg application/grpc }", "server h1 abns@relay send-proxy-v2",
            "server h2 abns@relay-h2 send-proxy-v2 proto h2 weight 0",
        ]
        let front = [
            "bind abns@relay accept-proxy", "bind abns@relay-h2 accept-proxy proto h2",
            "http-request set-var(txn.scheme) req.hdr(x-forwarded-proto)",
        ]
        return [
            Self.section("backend relay", back),
            Self.section("frontend relayed", front + Self.requestLog() + lookUp + Self.dispatch),
        ]
    }

    /// Tells the task who the client is.
    private var forwarding: [String] {
        let scheme = ["http-request set-var(txn.scheme) ssl_fc,iif(https,http)"]
        // Some servers read `_` as `-`.
        let removals = ["X-Forwarded -m beg", "X_Forwarded -m beg", "Forwarded", "X_Real_IP"].map {
            "http-request del-header \($0)"
        }
        let (client, host) = ("X-Forwarded-For", "http-request add-header X-Forwarded-Host %[req.fhdr(host)]")
        let port = "http-request add-header X-Forwarded-Port %[dst_port]"
        let proto = "X-Forwarded-Proto %[var(txn.scheme)]"
        guard !listeners.trustedRanges.isEmpty else {
            let peer = "%[var(\(Self.peerVariable))]"
            return scheme + removals + [
                "http-request add-header \(client) \(peer)", host, port, "http-request add-header \(proto)",
                "http-request set-header X-Real-IP \(peer)",
            ]
        }
        let isSecure = "{ req.hdr(x-forwarded-proto) -i https }"
        let fromPeer = [
            "http-request set-var(txn.scheme) str(https) if \(isSecure)",
            "http-request lua.join_forwarded_for if { req.fhdr_cnt(\(client)) gt 1 }",
            "http-request set-header \(client) '%[req.fhdr(\(client))], %[src]' if { req.fhdr(\(client)) -m found }",
            "http-request set-header \(client) %[src] unless { req.fhdr(\(client)) -m found }",
            host + " unless { req.fhdr(x-forwarded-host) -m found }",
            "acl has_port req.fhdr(x-forwarded-port) -m found",
            "http-request set-header X-Forwarded-Port 443 if \(isSecure) !has_port", port + " unless has_port",
        ]
        let trust = Self.acl("trusted src", listeners.trustedRanges) + scheme + removals.map { "\($0) unless trusted" }
        return trust + fromPeer + Self.takeClient(from: client, entry: -2) + Self.takeClient(from: client, entry: -3)
            + ["http-request set-header \(proto)", "http-request set-header X-Real-IP %[src]"]
    }

    /// Makes an entry of the header the client's address, if the present one is trusted. An entry that is no address gives 0.0.0.0,
    /// because the entries before it are the client's own claim. `req.hdr` would let the client hide entries behind a quotation mark.
    private static func takeClient(from header: String, entry: Int) -> [String] {
        let variable = "txn.hop\(-entry)"
        let withoutPort = #"regsub("^\[([^]]*)\](:[0-9]+)?$","\1"),regsub("^([0-9.]+):[0-9]+$","\1")"#
        return [
            #"http-request set-var(\#(variable)) 'req.fhdr(\#(header)),word(\#(entry),", "),\#(withoutPort)' if trusted"#,
            "http-request set-src ipv4(0.0.0.0) if { var(\(variable)) -m len gt 0 }",
            "http-request set-src var(\(variable)) if { var(\(variable)) -m len gt 0 }",
        ]
    }

    /// Looks up scheme, host and path: for the exact host, then for its wildcard, then for the default.
    private var lookUp: [String] {
        let search = { (host: String) in
            "http-request set-var(txn.route) var(txn.scheme),concat(://,\(host)),concat(,txn.path,/?),"
                + "map_beg(\(ProxyMap.routes.rawValue))"
        }
        let unknown = "unless { var(txn.route) -m found }"
        let answer = "path,field(4,/),map(\(ProxyMap.challenges.rawValue))"
        return [
            "http-request set-var(txn.host) req.fhdr(host),field(1,:/),rtrim(.),lower",
            "http-request set-var(txn.path) path", #"acl unusual path_sub /. % // ; \\"#,
            // Most requests need no further rule. The path of a challenge is unusual, because it contains `/.`.
            "\(search("txn.host")) unless unusual",
            "http-request allow if { var(txn.route) -m found } !{ var(txn.route) -m end \(Self.holdMark) }",
            "http-request return content-type text/plain lf-string %[\(answer)] "
                + "if { path_beg /.well-known/acme-challenge/ } { \(answer) -m found }",
            // The path is compared as the most lenient server would read it, so that no spelling gets round a route's protection.
            "http-request deny deny_status 400 if unusual !{ path,url_dec -m found }",
            #"http-request set-var(txn.path) 'path,url_dec,regsub("[/\\\\;?]+(\\.[/\\\\;?]+)*",/,g)' if unusual"#,
            "http-request deny deny_status 400 if unusual { var(txn.path),concat(/) -m sub /../ }",
            "\(search("txn.host")) if unusual",
            #"http-request set-var(txn.wider) 'var(txn.host),regsub("^[^.]*",*)' \#(unknown)"#,
            "\(search("txn.wider")) \(unknown)", "http-request set-var(txn.wider) str(*) \(unknown)",
            "\(search("txn.wider")) \(unknown)",
            "http-request lua.await_task if { var(txn.route) -m end \(Self.holdMark) }",
        ]
    }

    private var backends: [String] {
        [
            Self.section("backend unknown", ["http-request deny deny_status 404"]),
            Self.section("backend \(Self.closedBackend)", ["http-request deny deny_status 503"]),
            Self.section("backend \(Self.secureBackend)", [Self.redirectToHTTPS(listeners, code: 308)]),
            Self.section("backend \(LoginRules.streamTable)", ["stick-table type string len 420 size 200k expire 10s"]),
            StreamCounts.section,
            // Passwords that were right, because checking a hash takes milliseconds.
            Self.section("backend logins", ["stick-table type binary len 32 size 10k expire 10m store gpt0"]),
        ]
    }
}
