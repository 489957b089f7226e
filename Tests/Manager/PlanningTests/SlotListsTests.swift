import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

struct SlotListsTests {
    private func world() throws -> World {
        var world = try World(seed: 1, nodes: 2)
        let template = TaskSpec(
            containerSpec: ContainerSpec(image: "etcd:1"), networks: [.init(target: "appnet", aliases: ["etcd"])])
        let spec = ServiceSpec(
            name: "shop_etcd", labels: [StackLabel.name: "shop"], taskTemplate: template, mode: .replicated(3))
        try world.commit { try $0.put(Service(id: "etcd", createdAt: World.start, spec: spec)) }
        try world.settle()
        return world
    }

    @Test func firstTasksKnowAllSlotsByTheShortName() throws {
        let task = try #require(try world().running("etcd").first { $0.slot == 2 })
        #expect(
            task.slotVariables == [
                "MARTLET_SLOT_NAME=slot-2.etcd", "MARTLET_SLOT_NAMES=slot-1.etcd,slot-2.etcd,slot-3.etcd",
            ])
    }

    @Test func scalingReplacesNoTaskAndLaterTasksGetTheRemainingSlots() throws {
        var world = try world()
        let second = try #require(world.running("etcd").first { $0.slot == 2 })
        try world.change(ClusterTask.self, second.id) { $0.status.state = .failed }
        try world.updateService("etcd") { $0.mode = .replicated(2) }
        try world.settle()
        #expect(world.running("etcd").map(\.slots) == [[1, 2, 3], [1, 2, 3]])
        try world.updateService("etcd") { $0.taskTemplate.forceUpdate = 1 }
        try world.settle()
        #expect(world.running("etcd").map(\.slots) == [[1, 3], [1, 3]])
    }
}
