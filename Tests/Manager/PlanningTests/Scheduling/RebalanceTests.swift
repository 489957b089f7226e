import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Balancing
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// scenarios.md, Scheduling: moves to other nodes.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RebalanceTests {
    /// Begins the moves that are planned, as the API does.
    private func begin(_ world: inout World) throws -> [TaskMove] {
        let moves = RebalancePlan.moves(world.snapshot)
        let now = world.now
        try world.commit { try $0.put(Rebalance(createdAt: now, moves: moves)) }
        return moves
    }

    private func moves(_ world: World) -> [TaskMove] {
        world.snapshot.get(Rebalance.self, Rebalance.onlyID)?.moves ?? []
    }

    /// Six tasks on two of three nodes: the third one was away.
    private func unevenWorld(seed: UInt64 = 3, change: (inout ServiceSpec) -> Void = { _ in }) throws -> World {
        var world = try World(seed: seed, nodes: 3)
        try world.stop("node3")
        try world.add("web", replicas: 6, change: change)
        try world.settle()
        try world.restart("node3")
        try world.settle()
        return world
    }

    /// moby #24103, #28989, #30666
    @Test func aNodeThatReturnsGetsTasksOnlyWhenAsked() throws {
        var world = try unevenWorld()
        #expect(world.spread("web") == ["node1": 3, "node2": 3])
        let planned = try begin(&world)
        #expect(planned.count == 2 && planned.allSatisfy { $0.to == "node3" })
        #expect(planned.first?.reason.hasSuffix("runs 3 tasks of web, node3 0") == true)
        while moves(world).contains(where: { !$0.isOver }) {
            try world.reconcile()
            #expect(world.running("web").count >= 6, "the new one runs before the old one stops")
            let live = world.snapshot.tasks(ofService: "web").filter { $0.desiredState <= .running }
            #expect(live.count <= 7, "one at a time")
            try world.stepAgents()
        }
        try world.settle()
        #expect(world.spread("web") == ["node1": 2, "node2": 2, "node3": 2])
        #expect(moves(world).allSatisfy { $0.state == .done })
        #expect(RebalancePlan.moves(world.snapshot).isEmpty, "nothing moves to gain little")
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func leadersThatChangeNeitherDoubleNorLoseAMove(seed: UInt64) throws
    {
        var world = try unevenWorld(seed: seed)
        _ = try begin(&world)
        for _ in 0..<400 where moves(world).contains(where: { !$0.isOver }) {
            // Lost between any two writes.
            try world.reconcile(batches: 1, size: 1)
            if world.random.chance(20) { try world.changeLeader() }
            try world.stepAgents()
            let live = world.snapshot.tasks(ofService: "web").filter { $0.desiredState <= .running }
            #expect(live.count <= 7)
        }
        try world.settle()
        #expect(moves(world).allSatisfy { $0.state == .done }, "\(moves(world))")
        #expect(world.spread("web") == ["node1": 2, "node2": 2, "node3": 2])
    }

    @Test func aTaskThatDoesNotStartElsewhereStays() throws {
        var world = try unevenWorld()
        let before = Set(world.running("web").map(\.id))
        _ = try begin(&world)
        while moves(world).contains(where: { !$0.isOver }) {
            try world.reconcile()
            for task in world.snapshot.tasks(onNode: "node3") where task.status.state == .preparing {
                let now = world.now
                try world.change(ClusterTask.self, task.id) {
                    $0.status = TaskStatus(timestamp: now, state: .rejected, error: "no such image")
                }
            }
            try world.stepAgents()
        }
        try world.settle()
        #expect(Set(world.running("web").map(\.id)) == before)
        #expect(moves(world).map(\.message) == ["no such image", "not tried after \(moves(world)[0].taskName)"])
    }

    @Test func volumesConstraintsAndSingleWritersStay() throws {
        for kind in 0..<3 {
            var world = try unevenWorld { spec in
                switch kind {
                case 0:
                    spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
                case 1: spec.taskTemplate.placement = Placement(constraints: ["node.id!=node3"])
                default: spec.labels = ["martlet.placement.lost-node": "wait"]
                }
            }
            #expect(try begin(&world).isEmpty)
        }
    }

    /// moby #38322: only node1 may run the queue, and others that could be elsewhere have its memory.
    @Test func movableTasksMakeRoomForBoundOnes() throws {
        var world = try World(seed: 3, nodes: 2)
        try world.stop("node2")
        try world.add("web", replicas: 2, memory: 3)
        try world.settle()
        try world.restart("node2")
        try world.add("queue", memory: 4, placement: Placement(constraints: ["node.id==node1"]))
        try world.settle()
        #expect(world.running("queue").isEmpty)
        let explanation = try PlacementExplanation(try AccessView(world.snapshot, tokenID: nil), "queue").report()
        let named = explanation.sections.first { $0.title.hasPrefix("Tasks that could move") }
        #expect(named?.lines.count == 1 && named?.lines.first?.hasSuffix("from node1 to node2") == true)
        let planned = try begin(&world)
        #expect(planned.map(\.reason) == ["frees capacity for queue.1"])
        try world.settle()
        #expect(world.spread("queue") == ["node1": 1])
        #expect(world.running("web").count == 2)
    }

    @Test func preferencesAreEvenedOutFirst() throws {
        var world = try World(seed: 3, nodes: 4)
        for (node, zone) in [("node1", "a"), ("node2", "a"), ("node3", "b"), ("node4", "b")] {
            try world.change(Node.self, node) { $0.spec.labels = ["zone": zone] }
        }
        for node in ["node3", "node4"] { try world.stop(node) }
        let spread = Placement(preferences: [.init(spread: .init(descriptor: "node.labels.zone"))])
        try world.add("web", replicas: 4, placement: spread)
        try world.settle()
        for node in ["node3", "node4"] { try world.restart(node) }
        #expect(try begin(&world).first?.reason == "'a' has 4 tasks of web, 'b' 0")
        try world.settle()
        #expect(world.spread("web") == ["node1": 1, "node2": 1, "node3": 1, "node4": 1])
    }
}
