import Model
import Platform

/// The rules of a backend for `login` and `forward-auth` (docs/design/logins.md).
struct LoginRules {
    /// The table of open WebSockets and event streams. A key is `SERVICE-ID|VISITOR|ADDRESS:PORT`.
    static let streamTable = "streams"

    private static let groupBytes = 8 << 10
    private static let hasToken =
        "{ req.fhdr(authorization) -i -m beg \(HAProxyWord.literal("Bearer \(AccessToken.prefix)")) }"

    let backend: String
    let options: RouteOptions

    var lines: [String] {
        guard options.hidesLogin == true || options.audience != nil || options.forwardAuth != nil else { return [] }
        // The path counts as it was sent, so that no other spelling is exempt. One with `..` was refused before.
        let exempt = (options.exemptPaths ?? []).map {
            "acl exempt var(txn.plain) -m beg \(HAProxyWord.literal($0 + "/"))"
        }
        // An application that decodes twice, or loosely, may find `..` in these codes.
        let plain = "http-request set-var(txn.plain) path,concat(/) unless { path -i -m sub %25 %00 %c0 %c1 }"
        return (exempt.isEmpty ? ["acl exempt always_false"] : [plain] + exempt)
            + (options.audience == nil ? [] : admission)
            + (options.hidesLogin == true ? hiding : []) + (options.audience == nil ? [] : naming)
            + (options.forwardAuth.map(rules) ?? [])
    }

    /// Tells shared caches not to keep the answers of a protected route. A CDN would give them to everybody.
    var cacheRules: [String] {
        let hasLogin = options.audience != nil || options.forwardAuth != nil
        guard hasLogin || options.login != nil || options.allowedRanges != nil else { return [] }
        // The other protections have no exempt paths.
        let isGuarded = options.login == nil && options.allowedRanges == nil ? "!exempt" : "TRUE"
        let rules = [
            "replace-value Cache-Control (?i)^(public|s-maxage=.*)$ private if",
            "replace-header Cache-Control ^(.*)$ private,\\1 if !{ res.hdr(cache-control) -m str -i private no-store }",
            "set-header Cache-Control private if !{ res.hdr(cache-control) -m found }",
            // CDNs read these in its place.
            "del-header CDN-Cache-Control -m end if", "del-header Surrogate-Control if",
        ]
        return rules.map { "http-after-response \($0) \(isGuarded)" }
    }

    /// The value of a visitor in `ProxyMap.visitors`: `END|,BACKEND,BACKEND,|NAME|EMAIL|GROUPS`, with the last three percent-encoded.
    static func entry(of visitor: RouteVisitor, _ backends: [String: Backend]) -> String {
        var groups: [String] = []
        var size = 0
        // A comma in a name would make two groups of it.
        for group in visitor.groups.map({ $0.replacing(",", with: "%2C") }) {
            size += group.utf8.count + 1
            if size <= groupBytes { groups.append(group) }
        }
        let texts = [visitor.name, visitor.email ?? "", groups.joined(separator: ",")].map { text in
            text.utf8.map { $0.isAlphanumeric ? String(Unicode.Scalar($0)) : "%" + Digest.hex([$0]) }.joined()
        }
        let admitted = visitor.routes.compactMap { backends[$0]?.name }.joined(separator: ",")
        return (["\(visitor.expiresAt?.seconds ?? .max)", ",\(admitted),"] + texts).joined(separator: "|")
    }

    private var admission: [String] {
        let (known, text) = (
            "{ var(txn.person) -m found }", "content-type text/plain hdr cache-control no-store string"
        )
        let refusal =
            "403 Forbidden: this application does not admit you. \(ProxyRoute.loginPath)/logout logs you out\n"
        return [
            "http-request set-var(txn.visitor) req.cook(\(ProxyRoute.loginCookie)),sha2,hex,concat(@,txn.host)",
            "http-request set-var(txn.visitor) req.fhdr(authorization),field(3,-),sha2,hex,concat(@*) if \(Self.hasToken)",
            "http-request set-var(txn.person) var(txn.visitor),map(\(ProxyMap.visitors.rawValue))",
            "http-request set-var(txn.now) date",
            "http-request unset-var(txn.person) unless { var(txn.person),field(1,|),sub(txn.now) -m int gt 0 }",
            "acl admitted var(txn.person),field(2,|) -m sub ,\(backend),",
            "http-request deny deny_status 403 \(text) \(HAProxyWord.literal(refusal)) if !admitted !exempt \(known)",
            "http-request redirect location \(ProxyRoute.loginPath)/login%[pathq] code 302 "
                + "if !admitted !exempt METH_GET { req.hdr(accept) -m beg text/html } !\(Self.hasToken)",
            "http-request deny deny_status 401 hdr www-authenticate Bearer \(text) "
                + "\(HAProxyWord.literal("401 Unauthorized: log in with a browser, or send a token that this route admits\n")) "
                + "if !admitted !exempt",
        ]
    }

    /// Keeps our cookie and our tokens from the task, and a client's own claims about who it is.
    private var hiding: [String] {
        let cookie = HAProxyWord.literal("^(.*;[ ]*)?\(ProxyRoute.loginCookie)=[^;]*;?[ ]*(.*)$")
        let token = "-m reg \(AccessToken.prefix)[0-9a-z]{\(Identifier.length)}-"
        return [
            "http-request replace-header Cookie \(cookie) \\1\\2",
            // Only a spelling that browsers do not use leaves our cookie in the header.
            "http-request del-header Cookie if { req.fhdr(cookie) -m len 0 } { req.fhdr_cnt(cookie) eq 1 } "
                + "|| { req.fhdr(cookie) -m sub \(ProxyRoute.loginCookie) }",
            "http-request del-header Authorization if \(Self.hasToken) || { req.fhdr(authorization) \(token) } "
                + "|| { http_auth_pass \(token) }",
            "http-request del-header Remote -m beg",
        ]
    }

    private var naming: [String] {
        let headers = ["User", "Email", "Groups"].enumerated().map { index, name in
            "http-request add-header Remote-\(name) %[var(txn.person),field(\(index + 3),|),url_dec] if admitted"
        }
        return headers + [
            "acl lasting req.fhdr(upgrade) -m found", "acl lasting req.fhdr(accept) -m beg text/event-stream",
            "http-request set-var-fmt(txn.stream) %[var(txn.route),field(2,:)]|%[var(txn.visitor)]|%[fc_src]:%[fc_src_port] if lasting admitted",
            "http-request track-sc2 var(txn.stream) table \(Self.streamTable) if { var(txn.stream) -m found }",
        ]
    }

    private func rules(for auth: RouteOptions.ForwardAuth) -> [String] {
        let arguments = [
            auth.route?.text ?? "-", auth.host + (auth.port.map { ":\($0)" } ?? ""), auth.target,
            auth.copiedHeaders.joined(separator: ",") + ",",
            auth.sentHeaders.isEmpty ? "*" : auth.sentHeaders.joined(separator: ","),
            auth.copiedCookies.joined(separator: ",") + ",",
        ]
        return [
            // The script also runs for exempt paths, to remove the headers that only the service may set.
            "http-request set-var(txn.admitted) bool(true) if exempt",
            "http-request lua.forward_auth " + arguments.map(HAProxyWord.literal).joined(separator: " "),
            "http-request deny deny_status 503 unless { var(txn.admitted) -m found }",
            "http-response lua.add_auth_cookies if { var(txn.auth_cookies) -m found }",
        ]
    }
}
