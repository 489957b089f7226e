import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RouteRuleTests {
    private func refusal(_ body: () throws -> Void) -> String {
        #expect(throws: Refusal.self) { try body() }.map { "\($0)" } ?? ""
    }

    @Test func routeOfAnotherServiceIsRefusedWithItsName() throws {
        var world = try World.withTeamsAndDomains()
        try world.route("web", "shop.test")
        #expect(refusal { try world.route("other", "SHOP.test:81") }.contains("in use by the service web"))
        try world.route("api", "shop.test/api")
        try world.route("web", "www.shop.test")
        try world.route("other", "shop.test")
    }

    @Test(arguments: [
        ("blue.test", "Its domains are red.test, shared.test"), ("xred.test", "may not use the host"),
        ("*.red.test", "lacks admin"), ("*", "lacks admin"),
    ])
    func teamUsesOnlyItsDomains(route: String, words: String) throws {
        var world = try World.withTeamsAndDomains()
        try world.route("own", "red.test, a.b.red.test", as: "red")
        #expect(refusal { try world.route("web", route, as: "red") }.contains(words))
    }

    @Test func dashboardSharesItsHostWithNoService() throws {
        var world = try World.withTeamsAndDomains()
        try world.route("web", "shared.test/app", as: "red")
        var changes = ProxySettings()
        changes.dashboardHost = "shared.test"
        #expect(refusal { _ = try ProxySettings().updated(by: changes) }.contains("--dashboard-range"))
        changes.dashboardRanges = ["192.0.2.7/24"]
        let settings = try ProxySettings().updated(by: changes)
        #expect(refusal { try world.changeProxy { $0 = settings } }.contains("by the service web"))
        // Traefik's labels can bring such a route back when they are turned on.
        try world.commit { transaction in
            var configuration = transaction.proxyConfiguration
            configuration.settings = settings
            try transaction.put(configuration)
        }
        let plan = AssignmentPlan(world.snapshot).proxies
        #expect(plan.table.routes.values.map(\.route.options.allowedRanges) == [["192.0.2.0/24"]])
        #expect(plan.wantedHosts.map(\.text) == ["shared.test"])
        #expect(refusal { try world.route("other", "shared.test/x", as: "red") }.contains("in use by the dashboard"))
    }

    @Test func hostWithAllItsPathsBelongsToOneTeam() throws {
        var world = try World.withTeamsAndDomains()
        try world.route("hidden", "shared.test", as: "red")
        let message = refusal { try world.route("thief", "shared.test/login", as: "blue") }
        #expect(message.contains("in use by another service") && !message.contains("hidden"))
        try world.route("api", "shared.test/api", as: "red")
        try world.route("own", "blue.shared.test", as: "blue")
    }

    @Test func traefikLabelsOutsideOfATeamsDomainsStayUnservedWhenTheyAreTurnedOn() throws {
        var world = try World.withTeamsAndDomains()
        let rule = ["traefik.http.routers.a.rule": "Host(`red.test`) || Host(`blue.test`)"]
        try world.route("web", nil, as: "red", labels: rule)
        try world.commit { transaction in
            var configuration = transaction.proxyConfiguration
            configuration.settings.readsTraefikLabels = true
            try transaction.put(configuration)
        }
        #expect(Array(AssignmentPlan(world.snapshot).proxies.table.routes.keys) == ["red.test"])
    }

    @Test func routeOfDockerStackDeployIsAdoptedWithItsSecret() throws {
        var world = try World.withTeamsAndDomains()
        let users = Array("ops:$apr1$saltsalt$hhhhhhhhhhhhhhhhhhhhhh".utf8)
        let secret = Secret(id: "users", createdAt: world.now, spec: FileSpec(name: "shop_users", data: users))
        try world.commit { try $0.put(secret) }
        try world.route("web", nil, labels: [StackLabel.name: "shop"]) {
            $0.taskTemplate.containerSpec?.labels = ["martlet.route": "a.test", "martlet.route.auth": "users"]
        }
        let route = AssignmentPlan(world.snapshot).proxies.table.routes["a.test"]?.route
        #expect(route?.options.login?.users.map(\.name) == ["ops"])
    }

    @Test func teamCannotUseTheSecretOfAnother() throws {
        var world = try World.withTeamsAndDomains()
        let users = Array("ops:$apr1$saltsalt$hhhhhhhhhhhhhhhhhhhhhh".utf8)
        let secret = Secret(id: "users", createdAt: world.now, spec: FileSpec(name: "users", data: users))
        try world.commit { try $0.put(secret) }
        let labels = ["martlet.route.auth": "users"]
        #expect(refusal { try world.route("web", "red.test", as: "red", labels: labels) }.contains("not found: users"))
        try world.route("web", "red.test", labels: labels)
    }
}
