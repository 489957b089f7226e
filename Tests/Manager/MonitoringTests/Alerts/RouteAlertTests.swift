import Channels
import Model
import Platform
import Proxy
import Store
import Testing

@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct RouteAlertTests {
    /// Probes begin after five intervals, so these labels shorten the tests.
    private static let quick = ["martlet.alert.route-down.interval": "10s"]

    @Test func aHealthyServiceGetsOneProbeAMinuteThroughEachProxyInTurn() async throws {
        let cluster = try WatchedRoutes()
        cluster.visits = .init(requests: 100, errors: 2)
        try await cluster.run(seconds: 295)
        #expect(cluster.sent.isEmpty)
        try await cluster.run(seconds: 130)
        #expect(cluster.sent.map(\.proxy) == ["node1", "node2", "node3"])
        #expect(cluster.sent.allSatisfy { $0.sender != $0.proxy && $0.url == "https://shop.test/" })
        #expect(cluster.messages.isEmpty && cluster.listed.isEmpty)
    }

    @Test(arguments: [302, 401, 403, 404, 429, 501]) func aRefusalIsAnAnswer(status: Int) async throws {
        let cluster = try WatchedRoutes(labels: Self.quick)
        cluster.answer { _ in .status(status) }
        try await cluster.run(seconds: 250)
        #expect(cluster.sent.count > 10 && cluster.messages.isEmpty)
    }

    @Test(arguments: [1, 3]) func anOutageOfTwoRoutesIsOneAlertAcrossLeaders(nodes: Int) async throws {
        let cluster = try WatchedRoutes(nodes: nodes, routes: "shop.test:80,b.test:80,c.test:80", labels: Self.quick)
        cluster.answer { $0.url == "https://b.test/" || $0.url == "https://shop.test/" ? .status(200) : .silence }
        try await cluster.run(seconds: 160)
        #expect(cluster.listed.isEmpty)
        try await cluster.run(seconds: 60)
        #expect(cluster.listed.map(\.reason) == ["web: https://c.test/ gets no response within 10s"])
        cluster.changeLeader()
        try await cluster.run(seconds: 200)
        #expect(cluster.messages == ["critical route-down web"])
        cluster.answer { _ in .status(200) }
        try await cluster.run(seconds: 60)
        #expect(cluster.messages == ["critical route-down web", "end of web"])
    }

    @Test func aFirewallBetweenTheNodesRaisesNothing() async throws {
        let cluster = try WatchedRoutes(labels: Self.quick)
        cluster.answer { $0.sender == $0.proxy ? .status(200) : .silence }
        try await cluster.run(seconds: 250)
        #expect(cluster.messages.isEmpty)
        #expect(cluster.sent.count { $0.sender != $0.proxy } == 3, "each proxy is tried from another node only once")
    }

    @Test func aProxyThatAloneFailsIsAnAlertAboutItsNode() async throws {
        let cluster = try WatchedRoutes(labels: Self.quick)
        cluster.answer { .status($0.proxy == "node3" ? 503 : 200) }
        try await cluster.run(seconds: 230)
        cluster.changeLeader()
        try await cluster.run(seconds: 200)
        #expect(cluster.messages == ["warning route-down node3"])
        cluster.answer { _ in .status(200) }
        try await cluster.run(seconds: 40)
        #expect(cluster.messages.last == "end of node3")
    }

    @Test func aProxyWithTheWrongCertificateRaisesAnAlert() async throws {
        let cluster = try WatchedRoutes(labels: Self.quick)
        let now: Timestamp = cluster.world.now
        let site = try CertificateAuthority.make(clusterID: "c1", now: now)
            .issue(forSite: "shop.test", validity: .seconds(90 * 86_400), now: now)
        var row = SiteCertificate(host: try #require(RouteHost("shop.test")), createdAt: now)
        row.issued = .init(pem: site.pem, directory: nil, notBefore: now, notAfter: site.certificate.notAfter)
        try cluster.world.commit { [row] in try $0.put(row) }
        cluster.answer { $0.checksCertificate && $0.proxy == "node3" ? .wrongCertificate(status: 200) : .status(200) }
        try await cluster.run(seconds: 230)
        #expect(cluster.messages == ["warning route-down node3"])
        let alert = try #require(cluster.listed.first)
        #expect(alert.reason.hasSuffix("https://shop.test/ is served with the wrong certificate"))
        #expect(alert.command == "systemctl restart clusterd")
    }

    @Test func probesDoNotCountAsErrorsOfVisitors() async throws {
        let labels = ["martlet.alert.route-down.after": "1h", "martlet.alert.route-errors.count": "1"]
        let cluster = try WatchedRoutes(labels: labels.merging(Self.quick) { $1 })
        cluster.answer { _ in .status(500) }
        try await cluster.run(seconds: 250)
        #expect(cluster.sent.count > 20 && cluster.messages.isEmpty)
    }

    @Test func errorsOfVisitorsAreOneAlertAcrossLeadersAndEndWithTheirWindow() async throws {
        let cluster = try WatchedRoutes()
        cluster.visits = .init(requests: 2, errors: 1)
        try await cluster.run(seconds: 150)
        #expect(cluster.listed.isEmpty, "20 errors take 100 s, and must last for a minute")
        try await cluster.run(seconds: 30)
        #expect(cluster.listed.first?.reason.contains("shop.test responded to 36 of 72 requests") == true)
        cluster.changeLeader()
        try await cluster.run(seconds: 200)
        #expect(cluster.messages == ["warning route-errors web"])
        cluster.visits.errors = 0
        try await cluster.run(seconds: 320)
        #expect(cluster.messages == ["warning route-errors web", "end of web"])
    }

    @Test func errorsThatTurnIntoAnOutageStayTheSameAlert() async throws {
        let cluster = try WatchedRoutes(labels: Self.quick)
        cluster.visits = .init(requests: 50, errors: 50)
        cluster.answer { _ in .status(500) }
        try await cluster.run(seconds: 220)
        #expect(
            cluster.messages == ["warning route-errors web", "critical route-down web"] && cluster.listed.count == 1)
    }

    @Test func aServiceWithoutTasksHasOnlyItsOwnAlertAlsoAfterItRecovers() async throws {
        let cluster = try WatchedRoutes(labels: Self.quick)
        try cluster.world.route("web", "shop.test:80", labels: Self.quick) {
            $0.taskTemplate.placement = Placement(constraints: ["node.labels.x==y"])
        }
        for task in cluster.world.snapshot.tasks(ofService: "web") {
            try cluster.world.commit { $0.delete(ClusterTask.self, task.id) }
        }
        try cluster.world.reconcile()
        cluster.visits = .init(requests: 50, errors: 50)
        cluster.answer { _ in .status(503) }
        try await cluster.run(seconds: 200)
        try cluster.world.change(Node.self, "node1") { $0.spec.labels = ["x": "y"] }
        try cluster.world.settle()
        cluster.answer { _ in .status(200) }
        try await cluster.run(seconds: 5)
        cluster.visits.errors = 0
        try await cluster.run(seconds: 120)
        #expect(cluster.messages == ["critical service-degraded web", "end of web"] && !cluster.sent.isEmpty)
    }

    @Test(arguments: [
        ["martlet.stopped": "true"], ["martlet.route.maintenance": "true"],
        ["martlet.alert.route-down.after": "never", "martlet.alert.route-errors.after": "never"],
    ])
    func aRouteThatIsOffOnPurposeRaisesNothing(labels: [String: String]) async throws {
        let cluster = try WatchedRoutes(labels: labels.merging(Self.quick) { $1 })
        cluster.visits = .init(requests: 50, errors: 50)
        try await cluster.run(seconds: 120)
        #expect(cluster.sent.isEmpty && cluster.messages.isEmpty)
    }

    @Test(
        arguments: [
            ("*.shop.test:80", [:], ["https://martlet-probe.shop.test/"]),
            ("shop.test/api:80", ["martlet.route.tls": "off"], ["http://shop.test/api"]),
            ("shop.test:80", ["martlet.route.tls": "passthrough"], []),
            ("shop.test:80", ["martlet.update.check": "/health"], ["https://shop.test/health"]),
            ("shop.test:80", ["martlet.update.check": "off"], []),
            ("shop.test/api:80", ["martlet.update.check": "/health"], []),
            (
                "shop.test/api:80", ["martlet.update.check": "off", "martlet.alert.route-down.path": "/api/up?x=1"],
                ["https://shop.test/api/up?x=1"]
            ),
        ] as [(String, [String: String], [String])])
    func probesAskForAURLThatTheRouteServes(route: String, labels: [String: String], urls: [String]) async throws {
        let cluster = try WatchedRoutes(routes: route, labels: labels.merging(Self.quick) { $1 })
        try await cluster.run(seconds: 55)
        #expect(cluster.sent.map(\.url) == urls)
    }
}
