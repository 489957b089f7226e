import DockerAPI
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

struct ComposeLifetimeTests {
    /// A release under way, with one service whose tasks end with status 0.
    private func world(with trait: String = "") throws -> World {
        var world = try World(seed: 1, nodes: 2)
        world.finite = ["app:1"]
        var spec = ServiceSpec(
            name: "shop_migrate", labels: [StackLabel.name: "shop", Label.replicas.name: "1"],
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "app:1")), mode: .replicated(1))
        var settings = StackSettings(of: "shop", at: world.now)
        settings.owner = .init(team: nil)
        var release = StackRelease(stack: "shop", number: 1, reason: "deploy", at: world.now)
        switch trait {
        case "policy": spec.taskTemplate.restartPolicy = RestartPolicy(condition: .any)
        case "port": spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        case "route": spec.labels?["martlet.route"] = "shop.example.com:80"
        case "check": spec.taskTemplate.containerSpec?.healthcheck = HealthCheck(test: ["CMD", "true"])
        case "docker": spec.labels?[Label.replicas.name] = nil
        case "old manager": settings.owner = nil
        case "ended release": release.state = .done
        case "timeout": release.timeout = 900_000_000_000
        default: break
        }
        try world.commit {
            try $0.put(settings)
            try $0.put(release)
            try $0.put(Service(id: "migrate", createdAt: World.start, spec: spec))
        }
        try world.settle(limit: 40)
        return world
    }

    private func states(_ world: World) -> [TaskState] {
        world.snapshot.tasks(ofService: "migrate").map(\.status.state)
    }

    @Test func serviceThatEndsDuringItsReleaseRunsOnceForEachRestart() throws {
        var world = try world()
        try world.change(StackRelease.self, "shop.1") { $0.state = .done }
        try world.changeLeader()
        try world.settle()
        #expect(states(world) == [.complete])
        try world.updateService("migrate") { $0.taskTemplate.forceUpdate = 1 }
        try world.settle()
        #expect(states(world) == [.complete, .complete])
        try world.updateService("migrate") { $0.taskTemplate.restartPolicy = RestartPolicy(condition: .any) }
        try world.settle(limit: 40)
        #expect(states(world).count > 3)
    }

    @Test func taskThatAUserHasStoppedIsNotFinal() throws {
        let snapshot = try world().snapshot
        let service = try #require(snapshot.get(Service.self, "migrate"))
        var task = try #require(snapshot.tasks(ofService: "migrate").first)
        #expect(ComposeLifetime.isFinal(task, in: service, snapshot))
        task.status.reason = .stopped
        #expect(!ComposeLifetime.isFinal(task, in: service, snapshot))
    }

    @Test func copyForADrillGetsTheTimeLimitOfItsOriginal() throws {
        let world = try world(with: "timeout")
        var draft = Draft(world.snapshot, now: world.now, monotonic: .zero, identifiers: RandomIdentifiers())
        let limits = ["shop_migrate", "shop_migrate", "shop_gone"].map { name -> Int64? in
            let task = TaskSpec(containerSpec: ContainerSpec(image: "app:1"))
            let spec = ServiceSpec(name: "copy", labels: [Label.copyOf.name: name], taskTemplate: task)
            return draft.startLimit(of: Service(id: name, createdAt: World.start, spec: spec))
        }
        #expect(limits == [900_000_000_000, 900_000_000_000, nil])
    }

    @Test(arguments: ["policy", "port", "route", "check", "docker", "old manager", "ended release"])
    func otherServicesAreRestarted(trait: String) throws { #expect(states(try world(with: trait)).count > 1) }

    @Test(
        arguments: [("ended release", 300), ("timeout", 900), ("docker", nil), ("old manager", nil)]
            as [(String, Int64?)])
    func everyTaskGetsTheTimeLimitOfTheRelease(trait: String, seconds: Int64?) throws {
        let limits = try world(with: trait).snapshot.tasks(ofService: "migrate").map(\.startLimit)
        #expect(Set(limits) == [seconds.map { $0 * 1_000_000_000 }])
    }
}
