import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// scenarios.md, Scheduling: tasks of much higher priority get their place, and others wait.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct DisplacementTests {
    private static let high = ["martlet.priority": "75"]

    /// Three nodes of 8 GiB, each with two tasks of 4.
    private func fullWorld() throws -> World {
        var world = try World(seed: 5, nodes: 3)
        try world.add("web", replicas: 6, memory: 4)
        try world.settle()
        #expect(world.running("web").count == 6)
        return world
    }

    @Test func theFewestTasksGiveWayAndReturnWhenThereIsRoom() throws {
        var world = try fullWorld()
        try world.add("queue", labels: Self.high, memory: 3)
        try world.settle()
        #expect(world.running("queue").count == 1)
        #expect(world.running("web").count == 5, "one was enough")
        let displaced = world.snapshot.tasks(ofService: "web").filter {
            $0.status.error == "displaced by queue.1, priority 75 over 50"
        }
        #expect(displaced.count == 1)
        #expect(
            world.reasons("web").first?.hasPrefix("no suitable node (insufficient resources (memory) on 3 nodes")
                == true)
        try world.addNode("node4")
        try world.settle()
        #expect(world.running("web").count == 6)
        #expect(world.running("queue").count == 1)
    }

    @Test(arguments: ["41", "50", "59"]) func almostTheSamePriorityDisplacesNobody(priority: String) throws {
        var world = try fullWorld()
        try world.add("queue", labels: ["martlet.priority": priority], memory: 3)
        try world.settle()
        #expect(world.running("web").count == 6)
        #expect(world.running("queue").isEmpty)
    }

    /// nomad #4306, #9890
    @Test func anAgentGetsItsPlaceOnANodeThatJoinsAmongManyWhoWait() throws {
        var world = try World(seed: 5, nodes: 2)
        try world.add("web", replicas: 20, memory: 2)
        try world.add("batch", mode: .replicatedJob(total: 4, atOnce: 4), memory: 2)
        try world.settle()
        try world.addNode("node3")
        try world.reconcile()
        #expect(!world.snapshot.tasks(onNode: "node3").isEmpty)
        try world.add("agent", mode: .global, labels: Self.high, memory: 1)
        try world.settle()
        #expect(Set(world.spread("agent").keys) == ["node1", "node2", "node3"])
        for number in 4...9 { try world.addNode("node\(number)") }
        try world.settle()
        #expect(world.running("web").count == 20, "who had to go is back")
        #expect(world.running("batch").count == 4)
        #expect(world.running("agent").count == 9)
    }

    @Test func fewStopAtATime() throws {
        var world = try World(seed: 5, nodes: 10)
        try world.add("web", replicas: 20, memory: 4)
        try world.settle()
        try world.add("queue", replicas: 20, labels: Self.high, memory: 4)
        for _ in 0..<200 {
            try world.reconcile()
            let stopping = world.snapshot.tasks(ofService: "web").filter {
                $0.desiredState > .running && !$0.status.state.isTerminal
            }
            #expect(stopping.count <= DisplacementPass.Limits.atOnce)
            try world.stepAgents()
        }
        #expect(world.running("queue").count == 20)
        #expect(world.running("web").isEmpty)
    }

    @Test func tasksThatAreLostWhileTheyStopHoldUpNoOthers() throws {
        var world = try World(seed: 5, nodes: 6)
        try world.add("web", replicas: 12, memory: 4)
        try world.settle()
        try world.add("queue", replicas: 5, labels: Self.high, memory: 4)
        var stopping: [ClusterTask] = []
        while stopping.isEmpty {
            try world.reconcile()
            stopping = world.snapshot.tasks(ofService: "web").filter { $0.desiredState > .running }
        }
        #expect(stopping.count == DisplacementPass.Limits.atOnce)
        for node in Set(stopping.compactMap(\.nodeID)).sorted() { try world.stop(node) }
        try world.settle()
        #expect(world.running("queue").count == 5)
    }

    @Test func hostPortsAndOtherResourcesCountAndVolumesStay() throws {
        var world = try World(seed: 5, nodes: 1)
        try world.change(Node.self, "node1") {
            $0.description.resources.genericResources = [
                GenericResource("gpu", name: "GPU-1"), GenericResource("gpu", name: "GPU-2"),
            ]
        }
        func gpus(_ count: Int64) -> ResourceRequirements {
            .init(reservations: Resources(genericResources: [GenericResource("gpu", count: count)]))
        }
        try world.add("render", replicas: 2) { $0.taskTemplate.resources = gpus(1) }
        try world.add("web") {
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 80, publishMode: .host)])
        }
        try world.add("db", memory: 8) {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        try world.settle()
        let held = world.running("render").flatMap { $0.genericResources ?? [] }
        #expect(Set(held) == [GenericResource("gpu", name: "GPU-1"), GenericResource("gpu", name: "GPU-2")])
        try world.add("train", labels: Self.high) { $0.taskTemplate.resources = gpus(2) }
        try world.add("proxy", labels: Self.high) {
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 80, publishMode: .host)])
        }
        try world.add("cache", labels: Self.high, memory: 4)
        try world.settle()
        #expect(world.running("train").first?.genericResources?.count == 2)
        #expect(world.running("render").isEmpty)
        #expect(world.reasons("render").first?.contains("insufficient resources (gpu) on 1 node: 1 short") == true)
        #expect(world.running("proxy").count == 1 && world.running("web").isEmpty)
        #expect(world.running("db").count == 1 && world.running("cache").isEmpty, "its data is there")
    }

    /// The node that was cleared goes before the task could start.
    @Test func aClaimEndsWithItsNode() throws {
        var world = try fullWorld()
        try world.add("queue", labels: Self.high, memory: 3)
        var claim: ClusterTask?
        while claim == nil {
            try world.reconcile()
            claim = world.snapshot.tasks(ofService: "queue").first {
                $0.displaces != nil && $0.status.state == .pending
            }
        }
        try world.stop(try #require(claim?.nodeID))
        try world.settle()
        #expect(world.running("queue").count == 1)
        #expect(world.running("queue").first?.nodeID != claim?.nodeID)
    }
}
