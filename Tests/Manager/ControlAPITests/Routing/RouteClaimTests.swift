import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RouteClaimTests {
    private func rule(_ hosts: String...) -> [String: String] {
        ["traefik.http.routers.a.rule": hosts.map { "Host(`\($0)`)" }.joined(separator: " || ")]
    }

    private func publishing(_ port: UInt32, _ mode: PortConfig.PublishMode = .host) -> (inout ServiceSpec) -> Void {
        { $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: port, publishMode: mode)]) }
    }

    private func refusal(_ body: () throws -> Void) -> String {
        #expect(throws: Refusal.self) { try body() }.map { "\($0)" } ?? ""
    }

    /// The name of the service that serves each route.
    private func served(_ world: World) -> [String: String] {
        AssignmentPlan(world.snapshot).proxies.table.routes.mapValues(\.serviceName)
    }

    @Test(arguments: [nil, "red"])
    func protectingRouterOfAnotherServiceClosesTheRoutesOfItsTeamOnly(team: String?) throws {
        var world = try World.withTeamsAndDomains()
        try world.changeProxy { $0.readsTraefikLabels = true }
        try world.route("shop", nil, as: team) { [open = rule("red.test")] in
            $0.labels = ($0.labels ?? [:]).merging(open) { $1 }
        }
        try world.route("block", nil) {
            $0.labels = [
                "traefik.http.routers.b.rule": "PathPrefix(`/admin`)",
                "traefik.http.routers.b.service": "noop@internal",
            ]
        }
        let routes = AssignmentPlan(world.snapshot).proxies.table.routes.mapValues(\.route.reachesTasks)
        #expect(routes["red.test"] == true && routes["red.test/admin*"] == (team == nil ? false : nil))
    }

    @Test func teamCannotPublishAPortOfTheProxyInHostMode() throws {
        var world = try World.withTeamsAndDomains()
        try world.route("shop", "shop.test")
        for port: UInt32 in [80, 443] {
            #expect(
                refusal { try world.route("thief", nil, as: "red", change: publishing(port)) }.contains(
                    "in use by the proxy"))
        }
        try world.route("other", nil, as: "red", change: publishing(8080))
        try world.route("own-proxy", nil, change: publishing(80))
        #expect(
            refusal { try world.changeProxy { $0.httpPort = 8080 } }.contains(
                "other of another team publishes port 8080"))
    }

    @Test func routeIsRefusedWhileAnotherTeamHasThePortOfTheProxy() throws {
        var world = try World.withTeamsAndDomains()
        try world.route("early", nil, as: "red", change: publishing(443))
        #expect(
            refusal { try world.route("shop", "shop.test") }.contains(
                "the service early of another team publishes port 443"))
        #expect(refusal { try world.route("blue", "blue.test", as: "blue") }.hasPrefix("a service of another team"))
        try world.route("red", "red.test", as: "red")
    }

    @Test(arguments: [true, false]) func traefikLabelsTakeNoHostFromAnotherTeamWhenTheyAreTurnedOn(isEarlier: Bool)
        throws
    {
        var world = try World.withTeamsAndDomains()
        if !isEarlier { try world.route("blue", "shared.test/app", as: "blue") }
        try world.route("red", nil, as: "red", labels: rule("shared.test", "new.shared.test"))
        if isEarlier { try world.route("blue", "shared.test/app", as: "blue") }
        world.elapsed += .seconds(1)
        try world.route("late", nil, as: "blue", labels: rule("new.shared.test"))
        try world.changeProxy { $0.readsTraefikLabels = true }
        #expect(served(world) == ["shared.test/app": "blue", "new.shared.test": "red"])
    }

    @Test(arguments: [true, false]) func automaticRollbackTakesNoHostThatAnotherTeamHasGot(isTaken: Bool) throws {
        var world = try World.withTeamsAndDomains()
        try world.route("red", "shared.test", as: "red")
        try world.settle()
        try world.route("red", nil, as: "red", change: World.breakingUpdate)
        if isTaken { try world.route("blue", "shared.test", as: "blue") }
        try world.failUpdate(of: "red")
        let status = try #require(world.snapshot.get(Service.self, "red")?.updateStatus)
        #expect(served(world) == ["shared.test": isTaken ? "blue" : "red"])
        #expect(
            (status.message?.contains("cannot be restored: the route shared.test is in use by another") == true)
                == isTaken)
    }

    @Test func automaticRollbackDoesNotServeAHostThatWasDenied() throws {
        var world = try World.withTeamsAndDomains()
        try world.route("red", nil, as: "red", labels: rule("blue.test"))
        try world.settle()
        try world.route("red", nil, as: "red", change: World.breakingUpdate)
        try world.failUpdate(of: "red")
        try world.changeProxy { $0.readsTraefikLabels = true }
        #expect(world.snapshot.get(Service.self, "red")?.spec.labels?.count == 2 && served(world) == [:])
    }
}

extension World {
    fileprivate static func breakingUpdate(_ spec: inout ServiceSpec) {
        spec.taskTemplate.containerSpec?.image = "broken:1"
        spec.updateConfig = UpdateConfig(failureAction: "rollback")
    }

    fileprivate mutating func failUpdate(of id: String) throws {
        broken = ["broken:1"]
        for _ in 0..<100
        where [nil, UpdateState.updating].contains(snapshot.get(Service.self, id)?.updateStatus?.state) {
            try reconcile()
            try stepAgents()
        }
    }
}
