import Model
import Testing

@testable import RouteLabels

@Suite struct TraefikLabelTests {
    private static let rule = "traefik.http.routers.web.rule"

    @Test(arguments: [
        ("Host(`a.test`)", ["a.test"]), ("Host(`a.test`, \"b.test\")", ["a.test", "b.test"]),
        ("PathPrefix(`/`)", ["*"]), ("Host(`a.test`) && Path(`/x`) || Host(`b.test`)", ["a.test/x$", "b.test"]),
        ("(Host(`a.test`)||Host(`b.test`)) && PathPrefix(`/api`)", ["a.test/api*", "b.test/api*"]),
    ])
    func ruleGivesOneRouteForEachAlternative(rule: String, places: [String]) {
        #expect(RouteSet([Self.rule: rule]).routes.map(\.place) == places)
    }

    @Test(arguments: [
        ("Host(`a.test`) && ClientIP(`192.0.2.1`)", "ClientIP"), ("Host(`a.test`) && !Path(`/x`)", "from '!Path"),
        ("Host(`a.test`", "incomplete"), ("Host(`a.test`) && Host(`b.test`)", "two hosts"),
        (String(repeating: "(", count: 10_000), "parentheses"),
    ])
    func unknownRuleIsNotServed(rule: String, words: String) {
        let set = RouteSet([Self.rule: rule])
        #expect(set.routes.isEmpty && set.notes.first?.contains(words) == true, "\(set)")
    }

    @Test func ruleOfTraefik1GivesANote() {
        let set = RouteSet(["traefik.frontend.rule": "Host:a.test"])
        #expect(set.routes.isEmpty && set.notes.first?.contains("Traefik 1") == true)
    }

    @Test func labelsCountOnlyWhereTheyAreTurnedOn() {
        let labels = [Self.rule: "Host(`a.test`)"]
        #expect(RouteSet([:], onContainers: labels).routes.count == 1)
        #expect(RouteSet(labels, readsTraefik: false).routes.isEmpty)
        #expect(RouteSet(["traefik.enable": "false"], onContainers: labels).routes.isEmpty)
    }

    @Test func usualPairOfRoutersIsOneRoute() throws {
        let set = RouteSet(
            lines: """
                traefik.http.routers.plain.rule=Host(`a.test`)
                traefik.http.routers.plain.entrypoints=web
                traefik.http.routers.plain.middlewares=secure
                traefik.http.middlewares.secure.redirectscheme.scheme=https
                traefik.http.routers.web.rule=Host(`a.test`)
                traefik.http.routers.web.tls.certresolver=any
                traefik.http.routers.web.middlewares=all@docker
                traefik.http.middlewares.all.chain.middlewares=office,small
                traefik.http.middlewares.office.ipAllowList.sourceRange=192.0.2.0/24
                traefik.http.middlewares.small.buffering.maxRequestBodyBytes=1000
                traefik.http.services.web.loadbalancer.server.port=8000
                traefik.http.services.web.loadbalancer.sticky.cookie.name=task
                """)
        var route = WebRoute(host: try #require(RouteHost("a.test")), port: 8000)
        route.options.allowedRanges = ["192.0.2.0/24"]
        (route.options.bodyLimit, route.options.stickyCookie) = (1000, "task")
        #expect(set.routes == [route] && set.notes.isEmpty)
    }

    @Test(arguments: [("sso", "digestauth is not supported"), ("sso@file", "is not defined")])
    func routerWithUnknownMiddlewareKeepsItsPlaceClosed(middleware: String, words: String) {
        let set = RouteSet([
            Self.rule: "Host(`a.test`)", "traefik.http.routers.web.middlewares": middleware,
            "traefik.http.middlewares.sso.digestauth.users": "a:b:c",
        ])
        #expect(set.routes.map { $0.problem?.contains(words) } == [true], "\(set)")
    }

    @Test func unknownRuleWithProtectionClosesTheOtherRouters() {
        let set = RouteSet([
            Self.rule: "Host(`a.test`)", "traefik.http.routers.admin.rule": "PathRegexp(`/admin.*`)",
            "traefik.http.routers.admin.middlewares": "office",
            "traefik.http.middlewares.office.ipallowlist.sourcerange": "192.0.2.0/24",
        ])
        #expect(set.routes.map(\.reachesTasks) == [false])
    }

    @Test func expressionForWWWBecomesARedirect() {
        let set = RouteSet([
            Self.rule: "Host(`a.test`) || Host(`www.a.test`)", "traefik.http.routers.web.middlewares": "www",
            "traefik.http.middlewares.www.redirectregex.regex": #"^https?://www\.(.+)"#,
            "traefik.http.middlewares.www.redirectregex.replacement": "https://${1}",
        ])
        #expect(set.routes.map(\.options.redirect?.origin) == [nil, "https://a.test"], "\(set)")
    }
}
