import Model
import Platform
import Testing

@testable import RouteLabels

@Suite struct TraefikPrecedenceTests {
    private static let login = "middlewares=login"

    /// - Parameter routers: for each, its rule and then settings.
    private static func service(_ routers: [[String]]) -> Service {
        var labels = [
            "traefik.http.middlewares.login.ipallowlist.sourcerange": "192.0.2.0/24",
            "traefik.http.middlewares.vpn.ipallowlist.sourcerange": "198.51.100.0/24",
            "traefik.http.middlewares.slow.ratelimit.average": "100",
        ]
        for (number, router) in routers.enumerated() {
            for setting in ["rule=" + router[0]] + router.dropFirst() {
                let (key, value) = setting.cut(byte: "=")
                labels["traefik.http.routers.r\(number).\(key)"] = String(value ?? "")
            }
        }
        let task = TaskSpec(containerSpec: ContainerSpec(image: "app:1"))
        return Service(id: "web", createdAt: .zero, spec: ServiceSpec(name: "web", labels: labels, taskTemplate: task))
    }

    private static let settings = {
        var settings = ProxySettings()
        settings.readsTraefikLabels = true
        return settings
    }()

    private static func routes(of service: Service) -> [String] {
        RouteSet(of: service, settings).routes.map {
            "\($0.place) \($0.tls) "
                + ($0.problem != nil ? "closed" : $0.options.allowedRanges == nil ? "open" : "guarded")
        }.sorted()
    }

    @Test(
        arguments: [
            (
                [["Host(`a.test`)"], ["PathPrefix(`/admin`)", login]],
                ["*/admin* optional guarded", "a.test optional open", "a.test/admin* optional guarded"]
            ),
            (
                [["Host(`a.test`)", "priority=100"], ["PathPrefix(`/admin`)", login]],
                ["*/admin* optional guarded", "a.test optional open"]
            ),
            (
                [["Host(`a.test`) && PathPrefix(`/api`)", "priority=1"], ["Host(`a.test`)", login]],
                ["a.test optional guarded"]
            ),
            (
                [["Host(`a.test`)", "priority=100"], ["Host(`a.test`) && PathPrefix(`/x`)", login]],
                ["a.test optional open", "a.test/x* optional guarded"]
            ),
            (
                [["Host(`a.test`)"], ["Host(`a.test`) && PathRegexp(`^/x`)", "service=noop@internal"]],
                ["a.test optional closed"]
            ),
            (
                [["Host(`a.test`)"], ["Host(`a.test`) && PathPrefix(`/x`)", "entrypoints=web", login]],
                ["a.test optional open", "a.test/x* optional guarded"]
            ),
            (
                [["Host(`a.test`)"], ["Host(`a.test`) && PathPrefix(`/x`)", "tls=true", login]],
                ["a.test optional open", "a.test/x* required guarded"]
            ),
            (
                [["Host(`a.test`)", login], ["Host(`a.test`) && PathPrefix(`/x/`)"]],
                ["a.test optional guarded", "a.test/x optional open", "a.test/x$ optional guarded"]
            ),
        ] as [([[String]], [String])])
    func requestGoesToTheRouterThatTraefikChooses(routers: [[String]], expected: [String]) {
        #expect(Self.routes(of: Self.service(routers)) == expected)
    }

    @Test(arguments: [("slow", "a.test/x* optional guarded"), ("vpn", "a.test/x* optional closed")])
    func protectionIsNotLostToAWiderRouterWithOtherMiddlewares(middleware: String, expected: String) {
        let wide = ["Host(`a.test`)", "priority=100", "middlewares=\(middleware)"]
        let service = Self.service([wide, ["Host(`a.test`) && PathPrefix(`/x`)", Self.login]])
        #expect(Self.routes(of: service).last == expected)
    }

    @Test func routerWithoutAHostIsNotRedirectedBecauseItHasNoCertificate() {
        var service = Self.service([["PathPrefix(`/x`)"]])
        service.redirectsHTTP = true
        #expect(Self.routes(of: service) == ["*/x* optional open"])
    }

    @Test(arguments: [("0", 0), ("F", 0), ("no", 0), ("1", 1), ("True", 1)])
    func enableIsReadAsGoReadsIt(value: String, count: Int) {
        let set = RouteSet(["traefik.enable": value, "traefik.http.routers.web.rule": "Host(`a.test`)"])
        #expect(set.routes.count == count && set.notes.isEmpty == (value != "no"))
    }

    @Test func newServiceRedirectsPlainHTTPAndAnOlderOneIsWarned() {
        var service = Self.service([["Host(`a.test`)"], ["Host(`b.test`)", "entrypoints=web"]])
        #expect(Self.routes(of: service) == ["a.test optional open", "b.test off open"])
        #expect(
            TraefikRedirect.warnings(about: service, Self.settings).map { $0.contains("a.test by plain") } == [true])
        #expect(TraefikRedirect.begins(for: service, after: nil) { [] })
        #expect(!TraefikRedirect.begins(for: service, after: service) { [] })
        #expect(!TraefikRedirect.begins(for: service, after: nil) { [service] })
        service.redirectsHTTP = true
        #expect(Self.routes(of: service) == ["a.test required open", "b.test off open"])
        #expect(TraefikRedirect.warnings(about: service, Self.settings).isEmpty)
        service.spec.labels?[Label.traefikRedirect.name] = "false"
        #expect(Self.routes(of: service) == ["a.test optional open", "b.test off open"])
    }

    @Test(arguments: [
        "--entryPoints.websecure.http.middlewares=sso@file", "TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES=sso@file",
    ])
    func middlewaresOfAnEntryPointAreNamed(word: String) {
        var service = Self.service([])
        service.spec.taskTemplate.containerSpec?.args = ["--entrypoints.web.address=:80", word]
        #expect(TraefikRedirect.warnings(about: service, Self.settings).map { $0.contains("sso@file") } == [true])
    }
}
