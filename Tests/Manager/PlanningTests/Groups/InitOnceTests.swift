import Model
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Init tasks that run once for each version of their main service.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct InitOnceTests {
    private func create(_ name: String, id: String, labels: [String: String]? = nil, in world: inout World) throws {
        let spec = ServiceSpec(
            name: name, labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: name)))
        try world.commit { transaction in
            let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
            try transaction.put(try rules.create(spec, id: id, at: transaction.now))
        }
        try world.settle()
    }

    @Test func aMainServiceThatIsRemovedAndCreatedAgainGetsItsOwnRun() throws {
        var world = try World(seed: 3, nodes: 2)
        world.finite = ["migrate"]
        let labels = [Label.initOf.name: "web", Label.initOnce.name: "true"]
        try create("migrate", id: "migrate", labels: labels, in: &world)
        try create("web", id: "first", in: &world)
        let first = try #require(world.snapshot.get(Service.self, "first"))
        try world.commit { try $0.remove(first) }
        try world.settle()
        try create("web", id: "second", in: &world)
        let task = try #require(world.running("second").first)
        #expect(world.snapshot.tasks(ofService: "migrate").contains { $0.mainTask?.id == task.id })
    }
}
