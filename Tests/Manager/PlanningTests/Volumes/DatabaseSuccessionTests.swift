import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Planning

struct DatabaseSuccessionTests {
    private func add(_ name: String, on node: String? = nil, to test: inout FolderWorld) throws {
        let placement = node.map { Placement(constraints: ["node.hostname==\($0)"]) }
        try test.world.add(name, labels: [StackLabel.name: "shop"], placement: placement) {
            $0.taskTemplate.containerSpec = ContainerSpec(image: "postgres:17")
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["\(name):/var/lib/postgresql/data"])
        }
        try test.settle()
    }

    private func choose(_ former: String, _ next: String, copies: Bool = true, _ test: inout FolderWorld) throws {
        try test.world.commit { transaction in
            let rules = OperationRules(view: AccessView(whole: transaction.snapshot), now: transaction.now)
            for record in try rules.records(noting: .init(of: former, by: next, copies: copies)) {
                try transaction.put(record)
                try DatabaseSuccession.endDelays(on: record.nodeID, in: &transaction)
            }
        }
    }

    @Test(arguments: ["node1", "node2", "node3"]) func renamedDatabaseGoesToTheNodeOfItsDataWithTheChoice(node: String)
        throws
    {
        var test = try FolderWorld()
        test.volumeLabels = [StackLabel.name: "shop"]
        try add("db", on: node, to: &test)
        try test.world.remove("db")
        try choose("db", "database", &test)
        try add("database", to: &test)
        let task = try #require(test.world.running("database").first)
        #expect(task.nodeID == node && task.data?.stackServices == ["database"])
        #expect(task.data?.choices == [.init(of: "db", by: "database", copies: true)])
    }

    @Test(arguments: [true, false]) func renamedDatabaseGetsTheHostNameOnlyWithACopyOfTheData(copies: Bool) throws {
        var test = try FolderWorld()
        test.volumeLabels = [StackLabel.name: "shop"]
        try add("db", to: &test)
        let name = try #require(test.world.running("db").first?.data?.hostname)
        try test.world.remove("db")
        // A task that was rejected before the choice has left this.
        let rejected = SlotHostname(id: "database.1", slot: "database.1", hostname: "other", at: test.world.now)
        try choose("db", "database", copies: copies, &test)
        try test.world.add("database", labels: [StackLabel.name: "shop"]) {
            $0.taskTemplate.containerSpec = ContainerSpec(image: "postgres:17")
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["database:/var/lib/postgresql/data"])
        }
        try test.world.commit { try $0.put(rejected) }
        try test.settle()
        #expect(test.world.running("database").map(\.data?.hostname) == [copies ? name : "other"])
    }

    @Test(arguments: ["client", "tmpfs", "server"]) func onlyAServerWaitsForTheDataOfARemovedDatabase(kind: String)
        throws
    {
        var test = try FolderWorld()
        test.volumeLabels = [StackLabel.name: "shop"]
        try add("db", on: "node2", to: &test)
        try test.world.remove("db")
        let placement = Placement(constraints: ["node.hostname==node3"])
        try test.world.add("other", labels: [StackLabel.name: "shop"], placement: placement) {
            var container = ContainerSpec(image: "postgres:17")
            if kind == "client" { container.command = ["bash", "-c", "psql -U postgres"] }
            if kind == "tmpfs" {
                container.mounts = [Mount(type: .tmpfs, source: nil, target: "/var/lib/postgresql/data")]
            }
            $0.taskTemplate.containerSpec = container
        }
        try test.settle()
        #expect(test.world.nodes("other") == (kind == "server" ? [] : ["node3"]))
    }

    @Test(arguments: [("node1", DataChange.Outcome.undecided), ("node2", .leave)])
    func databaseNeedsAChoiceForAPlaceThatOnlyAnotherNodeHas(node: String, outcome: DataChange.Outcome) throws {
        var test = try FolderWorld()
        try add("db", on: "node2", to: &test)
        test.disks[node]?["other"] = .init(rows: 1)
        try test.settle()
        var task = try #require(test.world.running("db").first)
        task.spec.containerSpec?.mounts = FolderWorld.mounts(["other:/var/lib/postgresql/data"])
        #expect(DataChange.all(of: task, test.world.snapshot).map(\.outcome) == [outcome])
        try choose("db", "other", copies: false, &test)
        #expect(DataChange.all(of: task, test.world.snapshot).map(\.outcome) == [.leave])
    }

    @Test func databaseWithoutItsMountWaitsForTheNodeOfItsDataUntilThatIsReleased() throws {
        var test = try FolderWorld()
        try add("db", to: &test)
        let home = try #require(test.world.nodes("db").first)
        test.world.machines[home]?.isUp = false
        try test.world.change(Node.self, home) { $0.status.state = .down }
        try test.world.updateService("db") { $0.taskTemplate.containerSpec?.mounts = nil }
        try test.settle()
        let wanted = test.world.snapshot.tasks(ofService: "db").filter { $0.desiredState <= .running }
        #expect(!wanted.isEmpty && wanted.allSatisfy { $0.nodeID ?? home == home })
        try test.world.decide("db.1") { try $0.release() }
        #expect(test.world.nodes("db").count == 1 && test.world.nodes("db") != [home])
    }

    @Test(arguments: [("postgres:17", false, true), ("postgres:17", true, true), ("redis:7", false, false)])
    func anonymousVolumeKeepsADatabaseThatMayRunTwice(image: String, isScaledUp: Bool, waits: Bool) throws {
        var test = try FolderWorld()
        try test.world.add("db", labels: [StackLabel.name: "shop"]) {
            $0.taskTemplate.containerSpec = ContainerSpec(image: image)
            $0.updateConfig = UpdateConfig(order: "start-first")
        }
        try test.world.settle()
        let home = try #require(test.world.nodes("db").first)
        var volume = NodeVolume(name: "anonymous", owner: "db.1")
        volume.target = "/var/lib/postgresql/data"
        try test.world.report([volume], from: home)
        try test.world.settle()
        if isScaledUp { try test.world.updateService("db") { $0.mode = .replicated(2) } }
        try test.world.set(home, .drain)
        try test.world.settle()
        #expect(test.world.running("db").contains { $0.slot == 1 && $0.nodeID != home } == !waits)
    }

    /// The service `db` has three replicas, each with an anonymous volume.
    private func worldWithReplicas(of image: String) throws -> World {
        var world = try FolderWorld().world
        try world.add("db", replicas: 3, labels: [StackLabel.name: "shop"]) {
            $0.taskTemplate.containerSpec = ContainerSpec(image: image)
        }
        try world.settle()
        for task in world.running("db") {
            var volume = NodeVolume(name: "anonymous\(task.slot ?? 0)", owner: task.slotName)
            volume.target = "/var/lib/postgresql/data"
            try world.report([volume], from: try #require(task.nodeID))
            try world.settle()
        }
        return world
    }

    @Test(arguments: [("postgres:17", true), ("redis:7", false)])
    func anonymousVolumesKeepEachReplicaOfADatabaseOnItsNode(image: String, waits: Bool) throws {
        var world = try worldWithReplicas(of: image)
        let home = try #require(world.running("db").first { $0.slot == 2 }?.nodeID)
        try world.set(home, .drain)
        try world.settle()
        #expect(world.running("db").contains { $0.slot == 2 && $0.nodeID != home } == !waits)
    }

    @Test func scalingADatabaseDownRemovesItsHighestSlots() throws {
        var world = try worldWithReplicas(of: "postgres:17")
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        #expect(world.running("db").map(\.slot) == [1])
        #expect(world.snapshot.all(ClusterVolume.self).flatMap(\.slots) == ["db.1"])
    }

    @Test(arguments: [false, true]) func rollbackAcrossARenameWaitsIfTheDataIsOnAnotherNode(copies: Bool) throws {
        var test = try worldWithoutDatabase()
        try choose("shop_db", "shop_database", copies: false, &test)
        test.world.elapsed += .seconds(60)
        try add("shop_database", on: "node3", to: &test)
        try test.world.remove("shop_database")
        try test.settle()
        try add("shop_db", to: &test)
        let wait = try #require(test.world.waits("shop_db").first)
        #expect(wait.contains("'clusterctl volume move shop_database node2'"))
        #expect(wait.hasSuffix("on the older files, run 'clusterctl volume replace --empty shop_database shop_db'"))
        #expect(test.world.nodes("shop_db").isEmpty)
        // A copy needs both volumes on one node.
        try choose("shop_database", "shop_db", copies: copies, &test)
        try test.settle()
        #expect(test.world.nodes("shop_db") == (copies ? [] : ["node2"]))
    }

    @Test(arguments: ["node1", "node2"]) func renamedGlobalDatabaseWaitsUnlessItRunsOnTheNodeOfItsData(node: String)
        throws
    {
        var test = try FolderWorld()
        func addGlobal(_ name: String, on node: String) throws {
            let placement = Placement(constraints: ["node.hostname==\(node)"])
            try test.world.add(name, labels: [StackLabel.name: "shop"], placement: placement) {
                $0.mode = .global
                $0.taskTemplate.containerSpec = ContainerSpec(image: "postgres:17")
                $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["\(name):/var/lib/postgresql/data"])
            }
            try test.settle()
        }
        test.disks["node2"]?["shop_db"] = .init()
        try test.settle()
        try addGlobal("shop_db", on: "node2")
        try test.world.remove("shop_db")
        try addGlobal("shop_database", on: node)
        #expect(
            test.world.running("shop_database").map(\.data?.renamedData?.source) == (node == "node2" ? ["shop_db"] : [])
        )
        try choose("shop_db", "shop_database", copies: false, &test)
        try test.settle()
        #expect(test.world.running("shop_database").map(\.nodeID) == [node])
    }

    /// `shop_db` has been renamed to `shop_pg`, with a copy of its data.
    private func worldAfterRename() throws -> FolderWorld {
        var test = try worldWithoutDatabase()
        try choose("shop_db", "shop_pg", &test)
        test.world.elapsed += .seconds(60)
        try add("shop_pg", to: &test)
        return test
    }

    @Test func usedChoiceReachesNoLaterTask() throws {
        var test = try worldAfterRename()
        try test.world.remove("shop_pg")
        try add("shop_pg", to: &test)
        #expect(try #require(test.world.running("shop_pg").first).data?.choices == nil)
    }

    @Test func databaseThatGetsItsFirstNameBackIsComparedWithItsCurrentData() throws {
        var test = try worldAfterRename()
        try test.world.remove("shop_pg")
        try test.world.add("again", labels: [StackLabel.name: "shop"]) {
            $0.name = "shop_db"
            $0.taskTemplate.containerSpec = ContainerSpec(image: "postgres:17")
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["third:/var/lib/postgresql/data"])
        }
        let service = try #require(test.world.snapshot.get(Service.self, "again"))
        let (task, snapshot) = (service.example(slot: 1), test.world.snapshot)
        #expect(DataChange.all(of: task, snapshot).isEmpty)
        #expect(RenamedDatabase(for: task, of: service, snapshot)?.use.source == "shop_pg")
        let stale = try #require(snapshot.volume("shop_db", on: "node2"))
        #expect(VolumeOverview(snapshot, nil, at: test.world.now).summary(of: stale).users == ["shop_db.1 (previous)"])
    }

    @Test func databaseOfAnotherStackIsNoPredecessor() throws {
        var test = try FolderWorld()
        for name in ["db", "database"] { try add(name, to: &test) }
        var old = try #require(test.world.running("db").first)
        var new = try #require(test.world.running("database").first)
        new.changeData { $0.stackServices = ["database"] }
        #expect(new.maySucceed(renamed: old))
        old.labels = [StackLabel.name: "other"]
        #expect(!new.maySucceed(renamed: old))
    }

    /// `shop_db` has left the stack, and has its data on `node2`. The volumes have no labels, like external ones.
    private func worldWithoutDatabase() throws -> FolderWorld {
        var test = try FolderWorld()
        try add("shop_db", on: "node2", to: &test)
        try test.world.remove("shop_db")
        return test
    }

    @Test(arguments: ["is down", "does not fit", "needs shop_database on node1"])
    func renamedDatabaseThatCannotReachItsDataWaitsForAChoice(cause: String) throws {
        var test = try worldWithoutDatabase()
        if cause == "is down" {
            test.world.machines["node2"]?.isUp = false
            try test.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        } else if cause != "does not fit" {
            test.disks["node1"]?["shop_database"] = .init()
            try test.settle()
        }
        try add("shop_database", on: cause == "does not fit" ? "node1" : nil, to: &test)
        let wait = try #require(test.world.waits("shop_database").first)
        #expect(wait.contains(cause) && wait.hasSuffix("'clusterctl volume replace --empty shop_db shop_database'"))
        #expect(test.world.nodes("shop_database").isEmpty)
        try choose("shop_db", "shop_database", copies: false, &test)
        try test.settle()
        #expect(test.world.nodes("shop_database").count == 1)
    }

    @Test func renamedDatabaseWaitsIfOnlyAnotherNodeHasItsNewDirectory() throws {
        var test = try worldWithoutDatabase()
        test.disks["node1"]?["/srv/new"] = .init(rows: 1)
        try test.add("shop_database", ["/srv/new:/var/lib/postgresql/data"])
        try test.settle()
        #expect(test.world.waits("shop_database").first?.contains("needs /srv/new on node1") == true)
        try choose("shop_db", "/srv/new", copies: false, &test)
        try test.settle()
        #expect(test.world.nodes("shop_database") == ["node1"])
    }

    @Test func renamedDatabasesWithExternalVolumesEachGoToTheirOwnData() throws {
        var test = try FolderWorld()
        try add("shop_db", on: "node2", to: &test)
        try add("shop_stats", on: "node3", to: &test)
        for name in ["shop_db", "shop_stats"] { try test.world.remove(name) }
        for (name, previous, node) in [("shop_db2", "shop_db", "node2"), ("shop_stats2", "shop_stats", "node3")] {
            try add(name, to: &test)
            let task = try #require(test.world.running(name).first)
            #expect(task.nodeID == node && task.data?.renamedData?.source == previous)
        }
    }

    @Test func databaseOfAnotherStackHoldsNoNewOne() throws {
        var test = try FolderWorld()
        try add("wiki_db", on: "node2", to: &test)
        try test.world.remove("wiki_db")
        try add("shop_db", on: "node1", to: &test)
        #expect(test.world.nodes("shop_db") == ["node1"])
    }

    @Test func choiceEndsTheRestartDelayOfARejectedTask() throws {
        var test = try FolderWorld()
        try add("db", on: "node2", to: &test)
        try add("database", on: "node2", to: &test)
        let (id, now) = (try #require(test.world.running("database").first).id, test.world.now)
        try test.world.change(ClusterTask.self, id) {
            $0.desiredState = .ready
            $0.status = TaskStatus(timestamp: now, state: .rejected)
            ($0.notBefore, $0.quickEnds) = (now + .seconds(60), 7)
        }
        try choose("db", "database", &test)
        let task = try #require(test.world.snapshot.get(ClusterTask.self, id))
        #expect(task.notBefore == now && task.quickEnds == nil)
    }

    @Test func renamedServerRunsUntilItsSuccessorIsDue() throws {
        var test = try FolderWorld()
        try add("db", on: "node2", to: &test)
        try add("database", on: "node2", to: &test)
        let old = try #require(test.world.running("db").first)
        let (id, now) = (try #require(test.world.running("database").first).id, test.world.now)
        try test.world.change(ClusterTask.self, id) { task in
            task.desiredState = .ready
            task.status = TaskStatus(timestamp: now, state: .ready)
            task.status.containerStatus = .init(containerID: "new")
            task.status.containerStatus?.awaitedTask = old.id
            task.notBefore = now + .seconds(1)
            task.changeData {
                $0.stackServices = ["database"]
                $0.choices = [.init(of: "db", by: "database", copies: true)]
            }
        }
        let service = try #require(test.world.snapshot.get(Service.self, "database"))
        for (time, isDue) in [(now, false), (now + .seconds(1), true)] {
            var draft = Draft(test.world.snapshot, now: time, monotonic: .zero, identifiers: test.world.ids)
            DatabaseSuccession.stopRenamed(for: service, &draft)
            #expect(draft.snapshot.get(Service.self, "db")?.spec.isStopped == isDue)
        }
    }

    @Test func summaryNamesTheAnonymousVolumeThatGetsACopy() throws {
        var test = try FolderWorld()
        try add("db", on: "node2", to: &test)
        try choose("db", String(repeating: "a", count: 12), &test)
        let record = try #require(test.world.snapshot.volume("db", on: "node2"))
        let summary = VolumeSummary(record, status: "ok", users: [])
        #expect(summary.isCopied(toAnonymous: String(repeating: "a", count: 64)))
        #expect(!summary.isCopied(toAnonymous: String(repeating: "b", count: 64)))
    }

    @Test func choiceWithinAVolumeIsKeptUntilTheOppositeOneIsMade() throws {
        var test = try FolderWorld()
        try add("db", on: "node2", to: &test)
        for (former, next) in [("db/18", "db/19"), ("db/19", "db/18")] {
            try choose(former, next, &test)
            try test.settle()
            #expect(
                test.world.snapshot.volume("db", on: "node2")?.replacements == [
                    .init(of: former, by: next, copies: true)
                ])
        }
    }

    @Test(arguments: [false, true]) func oldServerStopsFirstOnceItsNodeReportsTheSameFiles(isBlueGreen: Bool) throws {
        var world = try World(seed: 3, nodes: 1)
        try world.add("db", labels: isBlueGreen ? [Label.updateStrategy.name: "blue-green"] : [:]) {
            $0.updateConfig = UpdateConfig()
            $0.updateConfig?.order = "start-first"
        }
        try world.settle()
        let old = try #require(world.running("db").first)
        world.unhealthy = ["postgres:18"]
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "postgres:18" }
        try world.settle()
        #expect(world.running("db").map(\.id) == [old.id])
        let new = try #require(world.snapshot.tasks(ofService: "db").first { $0.status.state == .starting })
        try world.change(ClusterTask.self, new.id) {
            $0.status.containerStatus = .init(containerID: "new")
            $0.status.containerStatus?.awaitedTask = old.id
        }
        try world.settle()
        #expect(world.running("db").isEmpty)
        world.unhealthy = []
        try world.settle()
        #expect(world.running("db").map(\.id) == [new.id])
        #expect(world.snapshot.get(Service.self, "db")?.updateStatus?.state == UpdateState.completed)
    }
}
