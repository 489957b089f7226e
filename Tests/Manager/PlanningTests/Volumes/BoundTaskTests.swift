import DataPlanning
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// A task runs on the node of its data, or waits.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BoundTaskTests {
    @Test func aTaskOnANodeThatIsDownIsNotReplacedAndSaysWhy() throws {
        var world = try World.withDatabase()
        let task = try #require(world.running("db").first)
        try world.stop("node2")
        world.elapsed += .seconds(3 * 86_400)
        try world.settle()
        #expect(world.snapshot.tasks(ofService: "db").map(\.id) == [task.id])
        #expect(
            world.waits("db") == [
                "waiting for volume data on node node2: the node is down. Bring it back, or abandon the data with "
                    + "'clusterctl volume release db.1'"
            ])
        try world.restart("node2")
        try world.settle()
        #expect(world.running("db").map(\.id) == [task.id] && world.waits("db").isEmpty)
    }

    @Test(arguments: [NodeAvailability.drain, .pause])
    func aTaskKeepsRunningAndRestartsOnAClosedNode(availability: NodeAvailability) throws {
        var world = try World.withDatabase()
        let task = try #require(world.running("db").first)
        try world.set("node2", availability)
        try world.settle()
        #expect(world.running("db").map(\.id) == [task.id])
        #expect(world.running("db").first?.boundVolumes == ["data"])
        try world.fail("db")
        #expect(world.nodes("db") == ["node2"])
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.nodes("db") == ["node2"] && world.running("db").first?.spec.containerSpec?.image == "bb:2")
    }

    @Test func aSidecarRestartsBesideItsTaskOnADrainedNode() throws {
        var world = try World.withDatabase()
        try world.add("backup", labels: [Label.group.name: "db"])
        try world.settle()
        try world.set("node2", .drain)
        try world.fail("backup")
        #expect(world.nodes("backup") == ["node2"])
    }

    @Test(arguments: [true, false]) func aTaskThatWasStoppedWithItsNodeStartsThereAgain(isShutdown: Bool) throws {
        var world = try World.withDatabase()
        try world.change(Node.self, "node2") { node in
            if isShutdown { node.isShuttingDown = true } else { node.spec.labels = [Label.drainStopsAll.name: "true"] }
            if !isShutdown { node.spec.availability = .drain }
        }
        try world.settle()
        #expect(world.running("db").isEmpty)
        let advice =
            isShutdown
            ? "The task starts when the host is back"
            : "'clusterctl node activate node2', or move the data with 'clusterctl volume move data'"
        #expect(world.waits("db").first?.hasSuffix(advice) == true)
        try world.change(Node.self, "node2") { ($0.isShuttingDown, $0.spec.availability) = (nil, .active) }
        try world.settle()
        #expect(world.nodes("db") == ["node2"])
    }

    @Test func anUpdateThatDoesNotFitTheNodeWaitsThere() throws {
        var world = try World.withDatabase()
        try world.add("filler", memory: 6, placement: Placement(constraints: ["node.hostname==node2"]))
        try world.settle()
        try world.updateService("db") {
            $0.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 4 << 30))
        }
        try world.settle()
        #expect(Set(world.snapshot.tasks(ofService: "db").compactMap(\.nodeID)) == ["node2"])
        #expect(
            world.waits("db").first?.hasPrefix("waiting for volume data on node node2: 2048 MB of memory short") == true
        )
    }

    @Test func aCacheMovesWhenItsNodeIsDrained() throws {
        var world = try World.withDatabase(labels: [Label.lostNode.name: "replace"])
        try world.fail("db")
        #expect(world.nodes("db") == ["node2"])
        try world.set("node2", .drain)
        try world.settle()
        #expect(world.running("db").count == 1 && world.nodes("db") != ["node2"])
    }

    @Test func aServiceThatIsCreatedAgainFindsItsCopyAmongSeveral() throws {
        var world = try World.withDatabase()
        try world.remove("db")
        try world.report([NodeVolume(name: "data")], from: "node1")
        try world.add("web", replicas: 3, placement: Placement(constraints: ["node.hostname==node2"]))
        try world.deploy("db", volumes: ["data"])
        #expect(world.nodes("db") == ["node2"])
    }

    @Test func theTaskOfANewServiceWaitsUntilThatOfTheRemovedOneHasStopped() throws {
        var world = try World.withDatabase()
        world.machines["node2"]?.isUp = false
        try world.commit { $0.delete(Service.self, "db") }
        try world.deploy("renamed", volumes: ["data"])
        #expect(world.snapshot.tasks(ofService: "renamed").map(\.desiredState) == [.ready])
        world.machines["node2"]?.isUp = true
        try world.settle()
        #expect(world.nodes("renamed") == ["node2"])
    }

    @Test func aNewServiceTakesTheOnlyVolumeOfItsName() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.report([NodeVolume(name: "data")], from: "node3")
        try world.add("web", replicas: 3, placement: Placement(constraints: ["node.hostname==node3"]))
        try world.deploy("db", volumes: ["data"])
        #expect(world.nodes("db") == ["node3"])
    }

    @Test func aNewServiceWaitsForAChoiceAmongCopies() throws {
        var world = try World(seed: 3, nodes: 3)
        for node in ["node1", "node3"] { try world.report([NodeVolume(name: "data")], from: node) }
        try world.deploy("db", volumes: ["data"])
        #expect(
            world.waits("db") == [
                "waiting for volume data: data is on node1, node3. Choose a node with 'clusterctl volume bind db.1 NODE'"
            ])
        #expect(throws: Refusal.self) { try world.bind("db", to: "node2") }
        try world.bind("db", to: "node3")
        #expect(world.nodes("db") == ["node3"])
        try world.bind("db.1", to: "node2", allowsEmpty: true)
        #expect(world.nodes("db") == ["node2"])
    }

    @Test func servicesThatConstraintsKeepApartMayUseOneName() throws {
        var world = try World(seed: 3, nodes: 3)
        for number in 1...3 { try world.deploy("pg\(number)", volumes: ["data"], on: "node.hostname==node\(number)") }
        #expect((1...3).flatMap { world.nodes("pg\($0)") } == ["node1", "node2", "node3"])
    }

    @Test func aReleasedTaskStartsElsewhereAndIgnoresOlderCopies() throws {
        var world = try World.withDatabase()
        try world.report([NodeVolume(name: "data")], from: "node1")
        try world.set("node1", .pause)
        try world.stop("node2")
        try world.settle()
        #expect(try world.decide("db") { try $0.release() } == ["node2/data", "node1/data"])
        #expect(world.nodes("db") == ["node3"])
        try world.restart("node2")
        try world.fail("db")
        #expect(world.nodes("db") == ["node3"])
        try world.bind("db", to: "node2")
        #expect(world.nodes("db") == ["node2"])
    }

    @Test func eachSlotReturnsToTheVolumeWithItsNumber() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: ["data-{{.Task.Slot}}"], replicas: 3)
        let nodes = world.nodes("db")
        #expect(world.snapshot.volumes(named: "data-2").map(\.nodeID) == [nodes[1]])
        try world.remove("db")
        try world.add("web", replicas: 5, placement: Placement(constraints: ["node.hostname==\(nodes[0])"]))
        try world.deploy("other", volumes: ["data-{{.Task.Slot}}"], replicas: 3)
        #expect(world.nodes("other") == nodes)
    }

    @Test func scalingDownGivesUpTheHighestSlots() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: ["data"], replicas: 3)
        let nodes = world.nodes("db")
        try world.change(Node.self, nodes[0]) { $0.isShuttingDown = true }
        try world.settle()
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        try world.change(Node.self, nodes[0]) { $0.isShuttingDown = nil }
        try world.settle()
        #expect(world.nodes("db") == [nodes[0]])
    }

    @Test func aNodeThatCouldNotPrepareTheFirstTaskDoesNotKeepTheSlot() throws {
        var world = try World(seed: 3, nodes: 2)
        try world.add("db") {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        try world.reconcile()
        let first = try #require(world.snapshot.tasks(ofService: "db").first)
        let now = world.now
        try world.change(ClusterTask.self, first.id) { $0.status = TaskStatus(timestamp: now, state: .rejected) }
        try world.settle()
        #expect(world.running("db").count == 1 && world.running("db").first?.nodeID != first.nodeID)
        #expect(world.snapshot.volumes(named: "data").map(\.nodeID) == world.nodes("db"))
    }

    @Test(arguments: [false, true], [false, true])
    func anUpdateRunsTwoTasksOnAVolumeOnlyIfALabelAllowsIt(isBlueGreen: Bool, isAllowed: Bool) throws {
        var labels = isBlueGreen ? [Label.updateStrategy.name: "blue-green"] : [:]
        labels[Label.shareVolumes.name] = isAllowed ? "true" : nil
        var world = try World.withDatabase(labels: labels) {
            if !isBlueGreen { $0.updateConfig = UpdateConfig(order: "start-first") }
        }
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        var most = 0
        for _ in 0..<100 {
            try world.reconcile()
            try world.stepAgents()
            most = max(
                most, world.snapshot.tasks(ofService: "db").count { [.starting, .running].contains($0.status.state) })
        }
        #expect(most == (isAllowed ? 2 : 1))
        let service = try #require(world.snapshot.get(Service.self, "db"))
        #expect(service.updateStatus?.state == UpdateState.completed)
        #expect(
            ServiceWarnings.list(for: service, after: nil).contains { $0.contains("stop the old task first") }
                != isAllowed)
    }

    @Test(arguments: [false, true]) func anUpdateDoesNotRunTwoSidecarsOnOneVolume(isBlueGreen: Bool) throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("app", labels: isBlueGreen ? [Label.updateStrategy.name: "blue-green"] : nil) {
            $0.updateConfig = UpdateConfig(order: "start-first")
        }
        try world.deploy("db", volumes: ["data"], labels: [Label.group.name: "app"])
        let home = world.nodes("db")
        try world.updateService("app") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        for _ in 0..<100 {
            try world.reconcile()
            try world.stepAgents()
            #expect(
                world.snapshot.tasks(ofService: "db").count { [.starting, .running].contains($0.status.state) } <= 1)
        }
        #expect(world.nodes("db") == home && world.running("app").first?.spec.containerSpec?.image == "bb:2")
    }

    /// The state is what a leader of an earlier version leaves: tasks and places, but no records.
    @Test(arguments: [UInt64(0), 1]) func anUpgradeBindsSlotsWhereTheyAre(replicas: UInt64) throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: ["data"])
        let (home, tasks) = (world.nodes("db"), world.running("db").map(\.id))
        try world.set(home[0], .drain)
        try world.updateService("db") { $0.mode = .replicated(replicas) }
        try world.settle()
        let place = VolumePlace(slot: 1, nodeID: home[0], createdAt: world.now)
        try world.change(Service.self, "db") {
            ($0.hasVolumeRecords, $0.volumePlaces) = (nil, replicas == 0 ? [place] : nil)
        }
        for task in world.snapshot.tasks(ofService: "db") {
            try world.change(ClusterTask.self, task.id) { $0.boundVolumes = nil }
        }
        try world.commit { transaction in
            for record in transaction.snapshot.all(ClusterVolume.self) {
                transaction.delete(ClusterVolume.self, record.id)
            }
        }
        var draft = Draft(world.snapshot, now: world.now, monotonic: .zero, identifiers: RandomIdentifiers())
        VolumeRecordsStep.plan(&draft)
        try world.commit { $0 = draft.transaction }
        try world.settle()
        #expect(world.snapshot.volumes(boundTo: "db.1").map(\.nodeID) == home)
        #expect(world.running("db").map(\.id) == (replicas == 0 ? [] : tasks))
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        #expect(world.nodes("db") == home)
    }
}
