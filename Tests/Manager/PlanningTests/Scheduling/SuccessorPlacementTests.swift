import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Where the next task of a slot goes.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SuccessorPlacementTests {
    @Test(arguments: 1...5 as ClosedRange<UInt64>) func anUpdateThatStartsFirstKeepsReplicasApart(seed: UInt64) throws {
        var world = try World(seed: seed, nodes: 2)
        try world.add("other", replicas: 4, placement: Placement(constraints: ["node.id==node1"]))
        try world.add("web", replicas: 2) {
            $0.updateConfig = UpdateConfig()
            $0.updateConfig?.order = "start-first"
        }
        try world.settle()
        for version in 2...4 {
            try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:\(version)" }
            try world.settle()
            #expect(world.spread("web") == ["node1": 1, "node2": 1])
        }
    }

    @Test func aTaskThatKeepsFailingOnTheEmptiestNodeIsTriedOnAnother() throws {
        var world = try World(seed: 3, nodes: 2)
        try world.add("other", replicas: 4, placement: Placement(constraints: ["node.id==node1"]))
        try world.settle()
        try world.add("app")
        try world.settle()
        var nodes = world.nodes("app")
        for _ in 0..<2 {
            // Too slow to count as a quick exit, like a failing health check.
            world.elapsed += .seconds(120)
            try world.fail("app")
            try world.settle()
            nodes += world.nodes("app")
        }
        #expect(nodes == ["node2", "node2", "node1"])
    }

    @Test func reservationsCountAgainstTheLimitForContainers() throws {
        var world = try World(seed: 3, nodes: 1)
        try world.change(Node.self, "node1") { $0.description.containerMemory = 2 << 30 }
        try world.add("big", memory: 3)
        try world.settle()
        #expect(world.reasons("big") == ["no suitable node (insufficient resources (memory) on 1 node: 1024 MB short)"])
    }

    @Test(arguments: ["stop-first", "start-first"], [false, true])
    func aSuccessorFitsWhereItsPredecessorRanOnANodeThatBecameSmaller(order: String, hasVolume: Bool) throws {
        var world = try World(seed: 3, nodes: 1)
        try world.add("db", memory: 7) {
            $0.updateConfig = UpdateConfig()
            $0.updateConfig?.order = order
            if hasVolume {
                $0.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
            }
        }
        try world.settle()
        try world.change(Node.self, "node1") {
            $0.description.containerMemory = 6 << 30
            $0.previousMemory = 8 << 30
        }
        try world.add("waiting", memory: 2)
        try world.settle()
        try world.fail("db")
        try world.settle()
        #expect(world.running("db").count == 1)
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.running("db").map(\.spec.containerSpec?.image) == ["bb:2"])
        try world.add("small", memory: 1)
        try world.settle()
        #expect(world.running("small").isEmpty && world.running("waiting").isEmpty)
    }

    @Test(arguments: [1, 2]) func aTaskThatANodeWithAConditionDoesNotStartGoesToAHealthyOne(nodes: Int) throws {
        var world = try World(seed: 3, nodes: nodes)
        if nodes == 2 { try world.set("node2", .pause) }
        world.machines["node1"]?.isUp = false
        try world.add("web")
        try world.settle()
        let first = try #require(world.snapshot.tasks(onNode: "node1").first)
        if nodes == 2 { try world.set("node2", .active) }
        try world.change(Node.self, "node1") { $0.conditions = [NodeCondition(.diskHanging, message: "it hangs")] }
        for _ in 0..<6 { try world.settle() }
        #expect(world.nodes("web") == (nodes == 2 ? ["node2"] : []))
        #expect((world.snapshot.get(ClusterTask.self, first.id)?.desiredState == .running) == (nodes == 1))
    }
}
