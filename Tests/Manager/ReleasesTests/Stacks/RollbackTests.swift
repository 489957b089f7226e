import Compose
import ControlAPI
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning
@testable import Releases
@testable import Stacks

struct RollbackTests {
    private let author = ReleaseAuthor(name: nil, tokenID: nil)

    /// The stack `shop` after its first release, with one service. The image `once:1` ends with status 0.
    private func world(image: String, mounts: [String] = []) throws -> World {
        var world = try World(seed: 1, nodes: 2)
        world.finite = ["once:1"]
        var container = ContainerSpec(image: image)
        container.mounts = FolderWorld.mounts(mounts)
        let spec = ServiceSpec(
            name: "shop_app", labels: [StackLabel.name: "shop", Label.replicas.name: "1"],
            taskTemplate: TaskSpec(containerSpec: container), mode: .replicated(1))
        var stack = Stack(named: "shop")
        stack.adopt(spec)
        var settings = StackSettings(of: "shop", at: world.now)
        settings.owner = .init(team: nil)
        try world.commit {
            try $0.put(settings)
            _ = try $0.add(ReleaseSpec(stack, prunes: true), by: author)
            try $0.put(Service(id: "shop_app", createdAt: World.start, spec: spec))
        }
        try world.settle()
        let release = try #require(world.snapshot.get(StackRelease.self, "shop.1"))
        try world.commit { try $0.end(release, as: .done) }
        return world
    }

    private func rollback(in world: World) throws -> ReleaseSpec {
        try world.snapshot.rollback(to: try #require(world.snapshot.get(StackRelease.self, "shop.1")))
    }

    @Test(arguments: ["once:1", "server:1"]) func failingMigrationIsRestoredAndAFailingServerIsNot(image: String)
        throws
    {
        var world = try world(image: image)
        try world.updateService("shop_app") { $0.taskTemplate.containerSpec?.image = "next:1" }
        try world.settle()
        // The failures fill the history of tasks.
        for _ in 1...5 { try world.fail("shop_app") }
        #expect(try rollback(in: world).restored == (image == "once:1" ? ["shop_app"] : []))
    }

    @Test(arguments: [RestartPolicy.Condition.none, .any])
    func restoredServiceGetsNoTaskAndOnlyAMigrationMayFinish(condition: RestartPolicy.Condition) throws {
        var world = try world(image: "once:1")
        try world.updateService("shop_app") {
            $0.taskTemplate.containerSpec?.image = "next:1"
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: condition)
        }
        try world.settle()
        let withdrawn = world.running("shop_app").map(\.id)
        try #require(withdrawn.count == 1)
        try world.change(Service.self, "shop_app") { service in
            service.spec.taskTemplate.containerSpec?.image = "once:1"
            service.spec.taskTemplate.forceUpdate = 1
            service.specVersion = service.version
            service.isRestored = true
        }
        try world.changeLeader()
        try world.settle()
        #expect(world.running("shop_app").map(\.id) == (condition == .any ? [] : withdrawn))
        #expect(!world.snapshot.tasks(ofService: "shop_app").contains { $0.spec.forceUpdate == 1 })
    }

    @Test(arguments: [false, true]) func rollbackTakesBackOnlyTheRenewalOfTheFailedRelease(isOwn: Bool) throws {
        var world = try world(image: "server:1")
        let first = try #require(world.snapshot.get(StackRelease.self, "shop.1"))
        var failed = try world.snapshot.spec(of: first)
        failed.stack.services[0].spec.renewal = "7"
        if !isOwn { try world.updateService("shop_app") { $0.renewal = "7" } }
        failed.renewal = failed.newRenewal(among: world.snapshot.services(of: "shop"))
        try world.commit { _ = try $0.add(failed, by: author) }
        try world.updateService("shop_app") { $0.renewal = "7" }
        let rollback = try world.snapshot.rollback(to: first, after: failed)
        #expect(rollback.stack.services[0].spec.renewal == (isOwn ? "undo-7" : "7"))
        #expect(try rollback.digest == first.digest)
    }

    @Test(arguments: [RestartPolicy.Condition.none, .any])
    func onlyAServiceWithoutRestartsFailsForGood(condition: RestartPolicy.Condition) throws {
        var world = try world(image: "server:1")
        try world.updateService("shop_app") {
            $0.taskTemplate.containerSpec?.image = "next:1"
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: condition)
        }
        try world.settle()
        try world.fail("shop_app")
        let service = try #require(world.snapshot.get(Service.self, "shop_app"))
        let tasks = world.snapshot.tasks(ofService: "shop_app").filter { $0.spec.containerSpec?.image == "next:1" }
        let rule = OneTimeServices(among: [service], tasks: tasks)
        #expect(rule.hasFailedForGood(service) == (condition == .none))
    }

    @Test func rollbackUpdatesADirectoryThatALaterReleaseHasUpdated() {
        func spec(_ image: String, updates: Bool?) -> ServiceSpec {
            var mount = Mount(type: .volume, source: "conf", target: "/conf")
            mount.volumeOptions = .init()
            mount.volumeOptions?.seed = VolumeSeed(image: image)
            mount.volumeOptions?.seed?.updates = updates
            var container = ContainerSpec(image: "server:1")
            container.mounts = [mount]
            return ServiceSpec(name: "shop_app", taskTemplate: TaskSpec(containerSpec: container))
        }
        for updates in [nil, true] {
            var rollback = ReleaseSpec(Stack(named: "shop"), prunes: true)
            rollback.stack.adopt(spec("files:1", updates: nil))
            let running = Service(id: "app", createdAt: World.start, spec: spec("files:2", updates: updates))
            rollback.takeBackFiles(of: [running], withdrawn: [], isAutomatic: true)
            #expect(rollback.stack.services[0].spec.taskTemplate == spec("files:1", updates: updates).taskTemplate)
        }
    }

    @Test func serviceKeepsItsSentFilesOnlyAfterAMove() throws {
        var world = try world(image: "server:1", mounts: ["data:/data", "/srv/shop/conf:/conf:ro"])
        let sent = Mount(type: .image, source: "files:1", target: "/conf", readOnly: true)
        try world.updateService("shop_app") { $0.taskTemplate.containerSpec?.mounts?[1] = sent }
        try world.settle()
        #expect(try rollback(in: world).stack.services[0].spec.taskTemplate.containerSpec?.mounts?[1].type == .bind)
        try world.bind("shop_app", to: world.nodes("shop_app") == ["node1"] ? "node2" : "node1", allowsEmpty: true)
        try world.settle()
        let spec = try rollback(in: world)
        #expect(spec.stack.services[0].spec.taskTemplate.containerSpec?.mounts?[1] == sent)
        #expect(spec.reason == "rollback to 1 (moved services keep their sent files)")
    }
}
