import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// scenarios.md, Scheduling, over the simulated world.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SchedulingTests {
    /// portainer #2260, classicswarm #977, #2166
    @Test func theStatusCountsTheCausesAndNamesTheRules() throws {
        var world = try World(seed: 3, nodes: 6)
        for node in ["node1", "node2"] { try world.change(Node.self, node) { $0.spec.labels = ["rack": "large"] } }
        try world.add("large", replicas: 2, memory: 7, placement: Placement(constraints: ["node.labels.rack==large"]))
        try world.add("web", memory: 2, placement: Placement(constraints: ["node.labels.rack == large"]))
        try world.settle()
        #expect(
            world.reasons("web") == [
                "no suitable node (scheduling constraints not satisfied on 4 nodes: node.labels.rack==large; "
                    + "insufficient resources (memory) on 2 nodes: 1024 MB short)"
            ])
        let refusal = #expect(throws: Refusal.self) {
            try world.add("wrong", placement: Placement(constraints: ["rack == large"]))
        }
        #expect(refusal?.description.contains("Did you mean 'node.labels.rack'?") == true)
    }

    @Test func tasksOfGlobalServicesAreExplainedByTheirNames() throws {
        var world = try World(seed: 3, nodes: 2)
        try world.add("agent", mode: .global)
        try world.settle()
        let report = try PlacementExplanation(try AccessView(world.snapshot, tokenID: nil), "agent.node2").report()
        #expect(report.taskName == "agent.node2")
        #expect(report.tasks.map(\.node) == ["node2"])
    }

    /// swarmkit #1054
    @Test func anAgentThatComesAndGoesBringsNoSurplus() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("web")
        try world.settle()
        for _ in 0..<20 {
            let node = world.running("web").first?.nodeID ?? "node1"
            try world.stop(node)
            for _ in 0..<10 {
                try world.reconcile()
                try world.stepAgents()
                #expect(world.running("web").count { world.machines[$0.nodeID ?? ""]?.isUp == true } <= 1)
            }
            try world.restart(node)
            for _ in 0..<33 {
                try world.reconcile()
                try world.stepAgents()
                #expect(world.running("web").count <= 1)
            }
        }
        try world.settle()
        #expect(world.running("web").count == 1)
    }

    /// swarmkit #562, classicswarm #259: of a program that must never run twice, the second one waits.
    @Test func aSingleWriterIsNotStartedElsewhere() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("db", labels: ["martlet.placement.lost-node": "wait"])
        try world.settle()
        let task = try #require(world.running("db").first)
        let node = try #require(task.nodeID)
        try world.stop(node)
        for _ in 0..<300 {
            try world.reconcile()
            try world.stepAgents()
        }
        #expect(world.snapshot.tasks(ofService: "db").map(\.id) == [task.id])
        // Also an update waits for the old one.
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        for _ in 0..<300 {
            try world.reconcile()
            try world.stepAgents()
            #expect(world.running("db").isEmpty || world.running("db").map(\.id) == [task.id])
        }
        try world.commit { $0.delete(Node.self, node) }
        try world.settle()
        #expect(world.running("db").map(\.spec.containerSpec?.image) == ["bb:2"], "the node was given up")
    }

    /// moby #39130, docker/docs #11809
    @Test(arguments: [true, false]) func restartsAndForcedUpdatesKeepTheNumberPerNode(isGlobal: Bool) throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add(
            "web", mode: isGlobal ? .global : .replicated(3), placement: isGlobal ? nil : Placement(maxReplicas: 1))
        try world.settle()
        for step in 1...3 {
            // The container that somebody restarted by hand ends first.
            let task = try #require(world.running("web").first)
            let now = world.now
            try world.change(ClusterTask.self, task.id) { $0.status = TaskStatus(timestamp: now, state: .complete) }
            try world.updateService("web") { $0.taskTemplate.forceUpdate = UInt64(step) }
            for _ in 0..<80 {
                try world.reconcile()
                try world.stepAgents()
                #expect(world.spread("web").values.allSatisfy { $0 == 1 })
            }
        }
        try world.settle()
        #expect(world.spread("web") == ["node1": 1, "node2": 1, "node3": 1])
    }

    /// moby #31249, #36934, #32377
    @Test func hostPortsAreJudgedNodeByNode() throws {
        var world = try World(seed: 3, nodes: 2)
        let port = EndpointSpec(ports: [PortConfig(targetPort: 443, publishedPort: 443, publishMode: .host)])
        for (name, node) in [("a", "node1"), ("b", "node2")] {
            try world.add(name, placement: Placement(constraints: ["node.id==\(node)"])) { $0.endpointSpec = port }
        }
        try world.settle()
        #expect(world.spread("a") == ["node1": 1] && world.spread("b") == ["node2": 1])
        // The old task stops first and frees the port.
        try world.updateService("a") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.running("a").map(\.spec.containerSpec?.image) == ["bb:2"])
    }

    /// moby #30938
    @Test func aHostPortWithoutANumberGetsOne() throws {
        var world = try World(seed: 3, nodes: 1)
        try world.add("web") { $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishMode: .host)]) }
        try world.settle()
        let port = try #require(world.running("web").first?.ports?.first?.publishedPort)
        #expect(Allocator.automaticPorts.contains(port))
        let revision = world.store.revision
        for _ in 0..<20 { try world.reconcile() }
        #expect(world.store.revision == revision)
    }

    /// moby #24394, #42723, #39039; swarmkit #2367
    @Test func quickEndsDelayRestartsMoreAndMore() throws {
        var world = try World(seed: 3, nodes: 1)
        try world.add("web") { $0.taskTemplate.restartPolicy = nil }
        world.finite = ["bb:1"]
        var made: Set<String> = []
        for _ in 0..<3_000 {
            try world.reconcile()
            try world.stepAgents()
            world.elapsed += .milliseconds(1_300)
            let tasks = world.snapshot.tasks(ofService: "web")
            made.formUnion(tasks.map(\.id))
            #expect(tasks.count <= 6)
        }
        // In 6,000 s, of which each task takes some 15.
        #expect((15...60).contains(made.count), "\(made.count)")
        let last = try #require(world.snapshot.tasks(ofService: "web").max { $0.createdAt < $1.createdAt })
        #expect(last.quickEnds ?? 0 > 10)
        let service = try #require(world.snapshot.get(Service.self, "web"))
        #expect(RestartPolicy.delay(in: service, after: last.quickEnds) == .seconds(300))
        #expect(RestartPolicy.delay(in: service, after: 5) == .seconds(5))
        #expect(RestartPolicy.delay(in: service, after: 6) == .seconds(10))
    }

    /// moby #25026
    @Test func aTaskLeavesANodeThatCannotGetItsImage() throws {
        var world = try World(seed: 3, nodes: 2)
        try world.add("other", placement: Placement(constraints: ["node.id==node2"]))
        try world.settle()
        try world.add("web")
        var rejections = 0
        while world.running("web").isEmpty {
            try world.reconcile()
            for task in world.snapshot.tasks(onNode: "node1") where task.status.state == .preparing {
                let now = world.now
                try world.change(ClusterTask.self, task.id) {
                    $0.status = TaskStatus(timestamp: now, state: .rejected, error: "cannot reach the registry")
                }
                rejections += 1
            }
            try world.stepAgents()
            try #require(rejections < 4)
        }
        #expect(world.spread("web") == ["node2": 1] && rejections > 0)
        let kept = world.snapshot.tasks(ofService: "web").filter { $0.status.error == "cannot reach the registry" }
        #expect(kept.count == rejections)
    }

    // MARK: Company

    @Test func servicesGoTogetherAndApart() throws {
        var world = try World(seed: 3, nodes: 4)
        try world.add("web", replicas: 3, labels: ["martlet.placement.with": "db"])
        try world.settle()
        #expect(world.reasons("web") == ["no suitable node (no task of db on 4 nodes)"])
        try world.add("db", replicas: 2, placement: Placement(maxReplicas: 1))
        try world.settle()
        #expect(world.running("web").count == 3)
        #expect(Set(world.spread("web").keys).isSubset(of: world.spread("db").keys))
        try world.add("batch", replicas: 5, labels: ["martlet.placement.apart": "db, cache:preferred"])
        try world.settle()
        #expect(Set(world.spread("batch").keys).isDisjoint(with: world.spread("db").keys))
        // Neither does the other one come to it.
        try world.updateService("db") { $0.mode = .replicated(4) }
        try world.settle()
        #expect(world.running("db").count == 2)
        #expect(world.reasons("db").first?.contains("to be apart from batch on 2 nodes") == true)
    }

    @Test func preferredCompanyIsNoCondition() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("db", placement: Placement(constraints: ["node.id==node2"]))
        try world.settle()
        try world.add("near", labels: ["martlet.placement.with": "db:preferred,ghost:preferred"])
        try world.add("far", labels: ["martlet.placement.apart": "db:preferred"])
        try world.settle()
        #expect(world.spread("near") == ["node2": 1])
        #expect(world.running("far").count == 1 && world.spread("far")["node2"] == nil)
    }

    @Test(arguments: [
        ["martlet.priority": "101"], ["martlet.priority": "high"], ["martlet.placement.with": ""],
        ["martlet.placement.with": "web"], ["martlet.placement.apart": "db:soft"],
        ["martlet.placement.lost-node": "never"],
        ["martlet.placement.apart": Array(repeating: "a", count: 17).joined(separator: ",")],
    ]) func wrongLabelsAreRefusedByTheirName(labels: [String: String]) throws {
        var world = try World(seed: 3, nodes: 1)
        let refusal = #expect(throws: Refusal.self) { try world.add("web", labels: labels) }
        #expect(refusal?.description.contains(try #require(labels.keys.first)) == true)
    }
}
