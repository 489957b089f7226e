import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10))) struct AnswerCheckTests {
    private func world(_ routes: String = "shop.test:80", labels: [String: String] = [:]) throws -> World {
        var world = try World(seed: 55, nodes: 2)
        try world.route("web", routes, labels: labels) { $0.mode = .replicated(1) }
        try world.settle()
        return world
    }

    /// Begins an update whose task stays in `starting`, and returns that task.
    private func update(_ world: inout World) throws -> ClusterTask {
        world.unhealthy = ["bb:2"]
        try world.apply("web") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try world.reconcile()
        return try #require(world.snapshot.tasks(ofService: "web").first { $0.spec.containerSpec?.image == "bb:2" })
    }

    @Test func firstTaskIsAskedAsItsRoutesWouldAsk() throws {
        let world = try world(
            "shop.test/cart:80,other.test:80",
            labels: [
                "martlet.routes.api": "*.api.test/v1:81", "martlet.routes.api.strip-path": "true",
                "martlet.routes.api.protocol": "h2c", "martlet.routes.api.tls": "off",
                "martlet.routes.raw": "raw.test:82",
                "martlet.routes.raw.tls": "passthrough",
            ])
        #expect(
            world.running("web").first?.routing?.checks == [
                .init(port: 80, host: "shop.test", path: "/cart", upstream: .http, isSecure: true),
                .init(port: 81, host: "www.api.test", path: "/", upstream: .h2c, isSecure: false),
            ])
    }

    @Test(arguments: [("/up?full=1", ["/up?full=1"]), ("off", nil)] as [(String, [String]?)])
    func labelNamesAnotherPathOrTurnsTheCheckOff(value: String, paths: [String]?) throws {
        let world = try world(labels: ["martlet.update.check": value])
        #expect(world.running("web").first?.routing?.checks?.map(\.path) == paths)
        #expect(throws: Refusal.self) { try self.world(labels: ["martlet.update.check": "up"]) }
    }

    @Test(arguments: [200, nil]) func restartIsAskedOnlyIfItsVersionHasNeverAnswered(answer: Int?) throws {
        var world = try world()
        let first = try #require(world.running("web").first)
        try world.change(ClusterTask.self, first.id) {
            $0.status.state = .failed
            $0.status.containerStatus = .init(containerID: "c")
            $0.status.containerStatus?.answer = answer
        }
        try world.settle()
        let second = try #require(world.running("web").first)
        #expect(second.id != first.id && (second.routing?.checks == nil) == (answer != nil))
    }

    @Test(arguments: [200, 500]) func errorPassesOnlyIfTheFormerVersionAnswersWithOne(former: Int) throws {
        var world = try world()
        let old = try #require(world.running("web").first)
        let new = try update(&world)
        #expect(new.routing?.checks != nil && new.routing?.acceptsErrors == nil && new.routing?.failsAtErrors == true)
        #expect(world.snapshot.get(ClusterTask.self, old.id)?.routing?.askedAt != nil)
        try world.change(ClusterTask.self, old.id) {
            $0.status.containerStatus = .init(containerID: "c")
            $0.status.containerStatus?.answer = former
        }
        try world.reconcile()
        #expect(world.snapshot.get(ClusterTask.self, new.id)?.routing?.acceptsErrors == (former == 500 ? true : nil))
    }

    @Test func taskThatIsBeingStoppedIsNotAskedBesideOneThatServes() throws {
        var world = try world()
        try world.updateService("web") { $0.mode = .replicated(2) }
        try world.settle()
        let old = world.running("web").map(\.id)
        try #require(old.count == 2)
        try world.change(ClusterTask.self, old[0]) { $0.desiredState = .shutdown }
        _ = try update(&world)
        #expect(old.filter { world.snapshot.get(ClusterTask.self, $0)?.routing?.askedAt != nil } == [old[1]])
    }
}
