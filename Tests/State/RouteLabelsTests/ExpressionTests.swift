import Model
import Testing

@testable import RouteLabels

@Suite struct ExpressionTests {
    @Test(arguments: [
        (
            "https://(.*)/.well-known/(card|cal)dav", "https://${1}/dav/", "https://a.test/.well-known/caldav",
            "https://a.test/dav/"
        ),
        (
            "https?://([^/]*)(/.well-known[^#]*)", "https://${1}/index.php${2}",
            "http://a.test/.well-known/webfinger?a", "https://a.test/index.php/.well-known/webfinger?a"
        ),
        (#"(^.*\/vault$)"#, "$1/", "https://a.test/vault", "https://a.test/vault/"),
        (#"^https?:\/\/(.+?)\/(.+)$"#, "https://b.test/${2}", "http://a.test/x/y", "https://b.test/x/y"),
        ("/v[0-9]+", "/api$3", "/a/v12/b", "/a/api/b"), ("^/$", "/index", "/", "/index"),
    ])
    func usualExpressionsReplaceTheirFirstMatch(expression: String, replacement: String, text: String, result: String)
        throws
    {
        let rewrite = try BoundedPattern.rewrite(expression, to: replacement)
        let match = try #require(try Regex(rewrite.pattern).wholeMatch(in: text))
        let replaced = rewrite.replacement.replacing(/\\(\d)/) { match[Int($0.1) ?? 0].substring ?? "" }
        #expect(replaced == result)
    }

    @Test(arguments: [
        "(a+)+$", "(a|aa)*b", "^.*a.*b.*c", ".*a.*b", "^a|.*a.*b", "^a{1000}", "^a?a?a?a?a?a?b", #"^(a)\1"#, "(?i)^a",
        "(*ANY)a", "a.*b([^#]*)$", "^(?R)",
        "^a++", "^[[:alpha:]]", "^(a", "^a)(", "^[a", #"^\Qa"#, "^a b", "",
    ])
    func expressionThatMayTakeLongOrIsMisreadIsRefused(expression: String) {
        #expect(throws: RouteMistake.self) { try BoundedPattern.rewrite(expression, to: "/") }
    }

    @Test(
        arguments: [
            (#"^.+\.a\.test$"#, ["*.a.test"]), ("{subdomain:[a-z0-9-]+}.a.test", ["*.a.test"]),
            ("{name}.a.test", ["*.a.test"]),
            ("{host:.+}", ["*"]), ("^.+$", ["*"]), (#"^(www\.)?a\.test$"#, ["www.a.test", "a.test"]),
            (#"^(a|b)\.c\.test$"#, ["a.c.test", "b.c.test"]), (#"^.+a\.test$"#, nil), (#"^[0-9]+\.a\.test$"#, nil),
            (#"^a\..+$"#, nil),
        ] as [(String, [String]?)])
    func usualHostPatternsBecomeHosts(expression: String, hosts: [String]?) {
        #expect((try? HostPattern.hosts(matching: expression))?.map(\.text) == hosts)
    }

    @Test func protectingHostPatternClosesDeeperNamesThatItWouldMatch() {
        let set = RouteSet(
            lines: #"""
                traefik.http.routers.all.rule=HostRegexp(`^.+\.a\.test$`)
                traefik.http.routers.all.middlewares=m
                traefik.http.middlewares.m.ipallowlist.sourcerange=10.0.0.0/8
                traefik.http.routers.deep.rule=Host(`x.y.a.test`)
                """#)
        #expect(set.routes.filter { $0.problem == nil }.map(\.place) == ["*.a.test"] && set.routes.count == 2)
    }

    @Test(arguments: [
        "login=jane rob", "login=team:a", "login=", "login=true\nmartlet.route.tls=optional", "login-exempt=/a",
        "login=true\nmartlet.route.login-exempt=/", "login=true\nmartlet.route.forward-auth=http://a/",
        "forward-auth=auth:9091",
        "forward-auth=http://a/../b", "forward-auth=http://u@a/", "forward-auth-headers=A", "proxy-protocol=v2",
    ])
    func loginOptionThatWouldNotProtectIsAMistake(option: String) {
        #expect(RouteSet(lines: "martlet.route=a.test\nmartlet.route.\(option)").mistake != nil)
    }

    @Test func routeForTCPHasAPortAndFewOptions() {
        #expect(
            RouteSet(lines: "martlet.route=2222:22/tcp, 25/tcp").routes.map { "\($0.id) \($0.port ?? 0)" } == [
                "2222/tcp 22", "25/tcp 25",
            ])
        for lines in [
            "0/tcp", "25/tcp\nmartlet.route.login=true", "25/tcp\nmartlet.route.tls=off", "25.martlet.invalid",
            "*\nmartlet.route.login=true",
        ] {
            #expect(RouteSet(lines: "martlet.route=" + lines).mistake != nil, "\(lines)")
        }
        #expect(RouteLabels.moving(["martlet.route": "25/tcp"]) { _ in "a.test" }.isEmpty)
    }
}
