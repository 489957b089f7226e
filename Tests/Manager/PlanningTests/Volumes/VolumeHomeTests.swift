import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct VolumeHomeTests {
    private func world(_ mount: Mount, labels: [String: String]? = nil) throws -> World {
        var world = try World(seed: 3, nodes: 4)
        var container = ContainerSpec(image: "db:1")
        container.mounts = [mount]
        let spec = ServiceSpec(
            name: "db", labels: labels, taskTemplate: TaskSpec(containerSpec: container), mode: .replicated(1))
        let now = world.now
        try world.commit { try $0.put(Service(id: "db", createdAt: now, spec: spec)) }
        try world.settle()
        return world
    }

    /// The node of the task that follows when the present one fails.
    private func nodeAfterFailure(_ world: inout World, _ state: TaskState = .failed) throws -> String? {
        let task = try #require(world.running("db").first)
        // What ends sooner is tried again later and later.
        world.elapsed += .seconds(60)
        let now = world.now
        try world.change(ClusterTask.self, task.id) { $0.status = TaskStatus(timestamp: now, state: state) }
        try world.settle()
        return world.running("db").first?.nodeID
    }

    @Test func aTaskReturnsToTheNodeOfItsVolume() throws {
        var world = try world(Mount(type: .volume, source: "data", target: "/d"))
        let home = try #require(world.running("db").first?.nodeID)
        for _ in 0..<6 {
            let node = try nodeAfterFailure(&world)
            #expect(node == home)
        }
    }

    /// No task is left then that says where the data is, and other nodes have less to do.
    @Test(arguments: [false, true]) func aServiceThatWasScaledToZeroReturnsToItsVolume(isUpdated: Bool) throws {
        var world = try world(Mount(type: .volume, source: "data", target: "/d"))
        let home = try #require(world.running("db").first?.nodeID)
        try world.updateService("db") { $0.mode = .replicated(0) }
        try world.settle()
        #expect(world.snapshot.tasks(ofService: "db").isEmpty)
        try world.add("web", replicas: 3, placement: Placement(constraints: ["node.hostname==\(home)"]))
        try world.changeLeader()
        try world.settle()
        if isUpdated { try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" } }
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        #expect(world.running("db").map(\.nodeID) == [home])
    }

    /// The history of the slot is of these alone then.
    @Test func aTaskReturnsToItsVolumeAfterManyThatCouldNotBePrepared() throws {
        var world = try world(Mount(type: .volume, source: "data", target: "/d"))
        let home = try nodeAfterFailure(&world)
        for _ in 0..<8 {
            let node = try nodeAfterFailure(&world, .rejected)
            #expect(node == home)
        }
    }

    /// The history limit is 0, so that nothing is left of a run that is over.
    @Test func aRunOfAJobReturnsToTheVolumeOfTheOneBefore() throws {
        var world = try World(seed: 3, nodes: 4)
        world.finite = ["bb:1"]
        try world.change(Cluster.self, "cluster") {
            $0.spec.orchestration = ClusterSpec.Orchestration(taskHistoryRetentionLimit: 0)
        }
        try world.add(
            "job", mode: .replicatedJob(total: 1, atOnce: 1), labels: [Label.jobParameters.name: "DATE?"]
        ) { spec in
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        var nodes: [String] = []
        for _ in 0..<3 {
            let now = world.now
            try world.apply("job") { rules, service in try rules.run(service, with: [:], at: now).0 }
            for _ in 0..<40 {
                try world.reconcile()
                if let node = world.running("job").first?.nodeID { nodes.append(node) }
                try world.stepAgents()
            }
            try world.settle()
            #expect(world.snapshot.tasks(ofService: "job").isEmpty)
            // The busiest node from now on.
            guard let home = nodes.first, world.snapshot.get(Service.self, "web") == nil else { continue }
            try world.add("web", replicas: 3, placement: Placement(constraints: ["node.hostname==\(home)"])) { spec in
                spec.taskTemplate.containerSpec?.image = "bb:2"
            }
            try world.settle()
        }
        #expect(Set(nodes).count == 1)
    }

    @Test func aCacheWhoseNodeIsDownGoesElsewhereAndSaysSo() throws {
        var world = try world(
            Mount(type: .volume, source: "data", target: "/d"), labels: [Label.lostNode.name: "replace"])
        let home = try #require(world.running("db").first?.nodeID)
        world.machines[home]?.isUp = false
        try world.change(Node.self, home) { $0.status.state = .down }
        var note: String?
        for _ in 0..<40 where note == nil {
            try world.reconcile()
            let task = world.snapshot.tasks(ofService: "db").first { $0.status.state == .assigned }
            note = task?.status.error
            if note == nil { try world.stepAgents() }
        }
        #expect(note == "volume data stays on node \(home): down")
        let assigned = try #require(world.snapshot.tasks(ofService: "db").first { $0.status.state == .assigned }).status
        let running = TaskStatus(timestamp: world.now, state: .running)
        #expect(TaskNote.kept(from: assigned, in: running).error == note)
        let failed = TaskStatus(timestamp: world.now, state: .failed, error: "exit 1")
        #expect(TaskNote.kept(from: assigned, in: failed).error == "exit 1")
    }

    /// The one before it holds its memory and its port until it has stopped.
    @Test(arguments: ["stop-first", "start-first"]) func anUpdatedTaskStaysWithItsVolume(order: String) throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("db", memory: 5) { spec in
            spec.updateConfig = UpdateConfig(order: order)
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
            spec.endpointSpec = EndpointSpec(ports: [
                PortConfig(targetPort: 5432, publishedPort: 5432, publishMode: .host)
            ])
        }
        try world.settle()
        let home = try #require(world.running("db").first?.nodeID)
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.running("db").map(\.nodeID) == [home])
        #expect(world.running("db").first?.spec.containerSpec?.image == "bb:2")
    }

    /// The version before it has the data in use and runs on, so that nothing is lost while this one waits. Others have room.
    @Test func aVersionBesideAnotherOneWaitsForRoomAtItsVolume() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("db", memory: 5) { spec in
            spec.labels = [Label.updateStrategy.name: "blue-green", Label.shareVolumes.name: "true"]
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        try world.settle()
        let home = try #require(world.running("db").first?.nodeID)
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.running("db").map(\.spec.containerSpec?.image) == ["bb:1"])
        let reason = try #require(world.reasons("db").first)
        #expect(reason.hasPrefix("waiting for volume data on node \(home): "))
        let message = world.snapshot.get(Service.self, "db")?.updateStatus?.message
        #expect(message?.hasPrefix("update in progress, db.1 is \(reason)") == true)
        try world.change(Node.self, home) { $0.description.resources.memoryBytes = 16 << 30 }
        try world.settle()
        let updated = try #require(world.running("db").first { $0.spec.containerSpec?.image == "bb:2" })
        #expect(updated.nodeID == home)
        #expect(world.snapshot.get(Service.self, "db")?.updateStatus?.state == UpdateState.completed)
    }

    /// The run before it still uses the volume there.
    @Test func aRunOfAJobWaitsForRoomAtItsVolume() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add(
            "job", mode: .replicatedJob(total: 1, atOnce: 1), labels: [Label.jobParameters.name: "DATE?"], memory: 5
        ) { spec in
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        for _ in 0..<2 {
            let now = world.now
            try world.apply("job") { rules, service in try rules.run(service, with: [:], at: now).0 }
            try world.settle()
        }
        let first = try #require(world.running("job").first)
        #expect(world.running("job").count == 1 && world.reasons("job").count == 1)
        let now = world.now
        try world.change(ClusterTask.self, first.id) { $0.status = TaskStatus(timestamp: now, state: .complete) }
        try world.settle()
        let second = try #require(world.running("job").first)
        #expect(second.id != first.id && second.nodeID == first.nodeID)
    }

    @Test func nobodyTakesTheRoomOfAnUpdatedTaskBesideItsVolume() throws {
        var world = try World(seed: 3, nodes: 1)
        try world.add("db", memory: 5) { spec in
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        try world.settle()
        try world.add("web", memory: 4)
        try world.settle()
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.running("db").count == 1)
        #expect(world.running("web").isEmpty)
    }

    @Test func aTaskWaitsForItsNodeThatANewLeaderHasNotHeardOfYet() throws {
        var world = try world(Mount(type: .volume, source: "data", target: "/d"))
        let task = try #require(world.running("db").first)
        let home = try #require(task.nodeID)
        let now = world.now
        try world.change(ClusterTask.self, task.id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        world.machines[home]?.isUp = false
        try world.changeLeader()
        for _ in 0..<40 {
            try world.reconcile()
            try world.stepAgents()
        }
        #expect(world.running("db").isEmpty)
        world.machines[home]?.isUp = true
        try world.settle()
        #expect(world.running("db").map(\.nodeID) == [home])
    }

    /// The node was only cut off, and its container runs on: two would write to the same files.
    @Test(arguments: [(Mount.Kind.volume, "data"), (.bind, "/data")])
    func aTaskThatFollowsOnTheSameNodeWaitsForTheOneBefore(type: Mount.Kind, source: String) throws {
        var world = try World(seed: 3, nodes: 2)
        try world.add("db", placement: Placement(constraints: ["node.hostname==node1"])) { spec in
            spec.labels = [Label.lostNode.name: "replace"]
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: type, source: source, target: "/d")]
        }
        try world.settle()
        let former = try #require(world.running("db").first)
        try world.stop("node1")
        try world.settle()
        // It is back, and has not stopped anything yet.
        try world.change(Node.self, "node1") { $0.status.state = .ready }
        for _ in 0..<5 { try world.reconcile() }
        let next = try #require(world.snapshot.tasks(ofService: "db").first { $0.id != former.id })
        #expect(next.nodeID == "node1" && next.desiredState == .ready)
        try world.restart("node1")
        try world.settle()
        #expect(world.running("db").map(\.id) == [next.id])
    }

    @Test func aShareIsTheSameEverywhere() throws {
        var mount = Mount(type: .volume, source: "share", target: "/d")
        mount.volumeOptions = Mount.VolumeOptions()
        mount.volumeOptions?.driverConfig = .init(options: ["type": "nfs", "device": ":/x", "o": "addr=192.0.2.9"])
        var world = try world(mount)
        var nodes: Set<String> = []
        for _ in 0..<12 { if let node = try nodeAfterFailure(&world) { nodes.insert(node) } }
        #expect(nodes.count > 1)
    }
}
