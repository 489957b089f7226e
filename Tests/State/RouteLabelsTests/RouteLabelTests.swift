import Model
import Testing

@testable import RouteLabels

@Suite struct RouteLabelTests {
    @Test(
        arguments: [
            ("shop.example.com", "shop.example.com", nil), ("Shop.Example.COM.:8000", "shop.example.com", 8000),
            ("a.test/api/:81", "a.test/api", 81), ("a.test:81/api/v1", "a.test/api/v1", 81),
            ("*.a.test", "*.a.test", nil), ("*:80", "*", 80),
        ] as [(String, String, UInt16?)])
    func routeHasHostPathAndPort(text: String, place: String, port: UInt16?) throws {
        let route = try RouteLabels.route(text)
        #expect(route.place == place && route.port == port)
    }

    @Test(arguments: [
        "", "8000", "https://a.test", "a..test", "a.*.test", "bücher.test", "a.test:0", "a.test:65536", "a.test:+1",
        "a.test/a//b", "a.test/a/../b", "a.test/a:1/b", "a.test\n", "a'.test", "a.test/a b", "a.test/#",
        "a.test/%[src]",
        "a.test/\"", "a.test/\nb",
    ])
    func wrongRouteIsRefused(text: String) {
        #expect(throws: RouteMistake.self) { try RouteLabels.route(text) }
    }

    @Test func optionsBelongToTheRoutesOfTheirLabel() throws {
        let set = RouteSet(
            lines: """
                martlet.route=shop.test:8000, *
                martlet.route.sticky=true
                martlet.routes.api=shop.test/api
                martlet.routes.api.strip-path=true
                martlet.routes.api.rate-limit=100/m
                martlet.routes.api.allow=192.0.2.7, 2001:db8::/32
                martlet.routes.api.header.X-Note=a "b" # %[src]
                """)
        try #require(set.routes.map(\.place) == ["shop.test", "*", "shop.test/api"], "\(set)")
        #expect(set.routes.map(\.tls) == [.required, .optional, .required])
        #expect(set.routes.map(\.options.stickyCookie) == ["martlet-web", "martlet-web", nil])
        let api = set.routes[2].options
        #expect(api.strippedPrefix == "/api" && api.rateLimit == .init(requests: 100, seconds: 60))
        #expect(api.allowedRanges == ["192.0.2.7/32", "2001:db8::/32"])
        #expect(api.responseHeaders == [.init("x-note", "a \"b\" # %[src]")])
    }

    @Test func aliasRedirectsToTheFirstRoute() {
        let set = RouteSet(["martlet.route": "shop.test", "martlet.route.redirect-from": "www.shop.test"])
        #expect(set.routes.map(\.options.redirect?.origin) == [nil, "https://shop.test"])
        #expect(set.routes.map(\.reachesTasks) == [true, false])
    }

    @Test(arguments: [
        ("martlet.route.stiky", "true", "Did you mean sticky?"), ("martlet.route.allow", "", "a list of addresses"),
        ("martlet.route.header.A", "a\nb", "one line"), ("martlet.route.header.A B", "a", "a name of letters"),
        ("martlet.route.header.Content-Length", "1", "cannot be set"),
        ("martlet.route.tls", "passthrough", "without a path"), ("martlet.routes.b", "a.test/x", "twice"),
        ("martlet.routes.b.auth", "users", "needs the label martlet.routes.b"),
        ("martlet.router", "a", "no such label"),
    ])
    func oneMistakeLeavesNoRoute(label: String, value: String, words: String) {
        let set = RouteSet(["martlet.route": "a.test/x", label: value])
        #expect(set.routes.isEmpty)
        #expect(set.mistake?.description.contains(words) == true, "\(set)")
    }

    @Test func usersAreReadWithoutShowingTheirHashes() throws {
        let (apr1, slow) = (
            "$apr1$saltsalt$" + String(repeating: "h", count: 22), "$2y$14$" + String(repeating: "h", count: 53)
        )
        #expect(try RouteValue.users(["# staff", "", "ops:\(apr1)\r"]) == [.init("ops", apr1)])
        for lines in [[], ["ops:hhhh"], ["ops:\(slow)"], ["ops:\(apr1)", "ops:\(apr1)"], ["a b:\(apr1)"], [apr1]] {
            let mistake = #expect(throws: RouteMistake.self) { try RouteValue.users(lines) }
            #expect(mistake?.description.contains("hhhh") == false)
        }
    }
}
