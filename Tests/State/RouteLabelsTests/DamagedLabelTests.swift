import Model
import TestSupport
import Testing

@testable import RouteLabels

@Suite struct DamagedLabelTests {
    private static let corpus = [
        """
        martlet.route=shop.test/api:8000,*.shop.test
        martlet.route.header.X-A=b
        martlet.route.sticky=task
        martlet.route.canary-cookie=try=yes
        martlet.route.redirect=https://b.test:8443/x
        """,
        "martlet.routes.a=a.test\nmartlet.routes.a.allow=::1,10.0.0.0/8\nmartlet.routes.a.body-limit=9G\nmartlet.routes.a.hsts=30d",
        """
        traefik.http.routers.a.rule=(Host(`a.test`) || Host(`www.a.test`)) && PathPrefix(`/x`)
        traefik.http.routers.a.middlewares=m
        traefik.http.middlewares.m.stripprefix.prefixes=/x
        traefik.http.middlewares.m.ratelimit.average=10
        traefik.http.middlewares.m.redirectregex.regex=^https://www.(.*)
        traefik.http.middlewares.m.redirectregex.replacement=https://$1
        traefik.http.middlewares.m.basicauth.users=ops:$apr1$saltsalt$hhhhhhhhhhhhhhhhhhhhhh
        """,
        """
        martlet.route=a.test
        martlet.route.forward-auth=http://auth:9091/api/verify?rd=x
        martlet.route.login-exempt=/health
        martlet.routes.b=2222:22/tcp
        """,
        """
        traefik.http.routers.a.rule=HostRegexp(`{name:[a-z]+}.a.test`) || HostRegexp(`^(www.)?b.test$`)
        traefik.http.routers.a.middlewares=m
        traefik.http.middlewares.m.replacepathregex.regex=^/(a|b)/([^/]+)/(.*)
        traefik.http.middlewares.m.replacepathregex.replacement=/${2}/$3
        traefik.http.middlewares.m.forwardauth.address=http://auth/
        """,
    ]

    @Test func damagedLabelsGiveOnlyValuesThatAreSafeInMaps() async throws {
        let spice = ["'", "\"", " ", "#", "%[", "\r", "\\", "$", "(", "||", "..", "//", "99999999999999999999", "é"]
        let mutator = Mutator(Self.corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 30)
        try await mutator.feed { bytes, _ in
            let routes = RouteSet(lines: String(decoding: bytes, as: UTF8.self)).routes
            for route in routes {
                let options = route.options
                let words = [route.host.text, route.path, options.stickyCookie ?? "", options.canaryCookie?.name ?? ""]
                #expect(words.joined().utf8.allSatisfy { WebRoute.isPathByte($0) || $0 == UInt8(ascii: "*") })
                let sent =
                    [options.forwardAuth?.target, options.forwardAuth?.host]
                    + (options.rewrites ?? []).map(\.replacement)
                #expect(sent.compactMap(\.self).joined().utf8.allSatisfy { (0x21...0x7E).contains($0) })
                #expect((options.responseHeaders ?? []).flatMap(\.value.utf8).allSatisfy { $0 >= 0x20 })
            }
            return !routes.isEmpty
        }
    }
}
