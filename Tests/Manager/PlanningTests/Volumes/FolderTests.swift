import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

struct FolderTests {
    private func deployed(_ mounts: [String] = ["/srv/db:/data"], having disks: [String: FolderWorld.Folder]) throws
        -> FolderWorld
    {
        var test = try FolderWorld()
        for (node, folder) in disks { test.disks[node]?["/srv/db"] = folder }
        try test.add("db", mounts)
        try test.settle()
        return test
    }

    @Test(arguments: ["node1", "node2", "node3"]) func firstTaskGoesToTheNodeWithContent(node: String) throws {
        var disks = ["node1", "node2", "node3"].reduce(into: [String: FolderWorld.Folder]()) { $0[$1] = .init() }
        disks[node]?.rows = 5
        let test = try deployed(["/srv//db/:/data"], having: disks)
        #expect(test.world.nodes("db") == [node])
        #expect(test.world.running("db").map(\.boundVolumes) == [["/srv/db"]])
        #expect(test.world.snapshot.count(FolderProbe.self) == 0)
    }

    @Test(arguments: ["node1", "node2", "node3"]) func emptyFolderOnOneNodeAttractsASingleTask(node: String) throws {
        #expect(try deployed(having: [node: .init()]).world.nodes("db") == [node])
    }

    @Test func contentOnSeveralNodesWaitsForAChoice() throws {
        var test = try deployed(having: ["node1": .init(rows: 1), "node3": .init(rows: 2)])
        #expect(test.world.nodes("db").isEmpty)
        #expect(test.world.waits("db").first?.contains("/srv/db is on node1, node3") == true)
        try test.world.bind("db", to: "node3")
        try test.settle()
        #expect(test.world.nodes("db") == ["node3"])
        #expect(test.world.snapshot.volumes(named: "/srv/db").map(\.nodeID) == ["node3"])
    }

    @Test(arguments: [false, true]) func silentNodeIsAwaitedUnlessItWasShutDown(wasShutDown: Bool) throws {
        var test = try FolderWorld()
        test.world.machines["node3"]?.isUp = false
        try test.world.change(Node.self, "node3") {
            $0.status.state = .unknown
            $0.isShuttingDown = wasShutDown
        }
        try test.add("web", ["/srv/logs:/logs"], replicas: 2)
        try test.settle()
        #expect(test.world.running("web").count == (wasShutDown ? 2 : 0))
    }

    @Test func servicesWithDifferentConstraintsKeepTheirOwnFolders() throws {
        var test = try FolderWorld()
        test.disks["node1"]?["/srv/db"] = .init(rows: 1)
        try test.add("first", ["/srv/db:/data"], on: "node1")
        try test.settle()
        try test.add("second", ["/srv/db:/data"], on: "node2")
        try test.settle()
        #expect(test.world.nodes("first") + test.world.nodes("second") == ["node1", "node2"])
        #expect(test.disks["node2"]?["/srv/db"] != nil)
    }

    @Test(arguments: [FolderKind.shared, .system, .unchangedFile])
    func pathThatIsNoDataBindsNothingAndIsNeverCreated(kind: FolderKind) throws {
        var test = try deployed(having: ["node2": .init(kind: kind, rows: 1)])
        #expect(test.world.nodes("db") == ["node2"])
        try test.world.set("node2", .drain)
        try test.settle()
        let task = try #require(test.world.running("db").first)
        #expect(task.nodeID != "node2" && task.data?.createdMounts == nil && task.data?.copies == nil)
    }

    @Test(arguments: ["/var/run/docker.sock", "/", "/etc", "/tmp/", "/usr/share", "/var/log/app", "/srv/../proc"])
    func systemPathIsNoFolder(path: String) {
        #expect(Mount(type: .bind, source: path, target: "/a").folder == nil)
    }

    @Test(arguments: ["/etc/letsencrypt", "/tmp/db", "/library", "/var/lib/app"]) func otherPathIsAFolder(path: String)
    {
        #expect(Mount(type: .bind, source: path, target: "/a").writableFolder == path)
    }

    @Test func pathsInsideAFolderShareItsRecordAndItsNode() throws {
        var test = try FolderWorld()
        test.disks["node3"]?["/srv/app"] = .init(rows: 1)
        let group = [Label.volumeGroup.name: "/srv/app"]
        try test.add("web", ["/srv/app/public:/www:ro"], labels: group)
        try test.add("app", ["/srv/app:/app", "/srv/app/cache:/cache"], labels: group)
        try test.settle()
        #expect(test.world.nodes("web") + test.world.nodes("app") == ["node3", "node3"])
        #expect(test.world.snapshot.all(ClusterVolume.self).map(\.slots) == [["app.1", "web.1"]])
    }

    @Test func taskWaitsWhenItsFolderIsGone() throws {
        var test = try deployed(having: ["node2": .init(rows: 1)])
        test.disks["node2"] = [:]
        try test.settle()
        try test.world.fail("db")
        #expect(test.world.nodes("db").isEmpty)
        #expect(test.world.waits("db").first?.contains("the node no longer has /srv/db") == true)
    }

    @Test func updateStopsTheOldTaskFirstOnlyForAFolderWithData() throws {
        for (kind, exclusive) in [(FolderKind.directory, "/srv/db"), (.shared, nil)] {
            let snapshot = try deployed(having: ["node2": .init(kind: kind, rows: 1)]).world.snapshot
            #expect(snapshot.exclusiveFolder(of: try #require(snapshot.get(Service.self, "db"))) == exclusive)
        }
    }

    @Test(arguments: 1...12 as ClosedRange<UInt64>) func taskNeverRunsAwayFromItsRowsUnderFaults(seed: UInt64) throws {
        var test = try FolderWorld(seed: seed)
        var random = SeededRandom(seed: seed)
        let nodes = ["node1", "node2", "node3"]
        var home = random.chance(50) ? random.pick(nodes) : nil
        if let home { test.disks[home]?["/srv/db"] = .init(rows: 1) }
        try test.add("db", ["/srv/db:/data"])
        for round in 0..<200 {
            let node = nodes[random.below(3)]
            switch random.below(40) {
            case 0, 1: try test.world.set(node, random.chance(50) ? .drain : .active)
            case 2: try test.world.changeLeader()
            case 3: try test.world.updateService("db") { $0.taskTemplate.containerSpec?.env = ["ROUND=\(round)"] }
            // A node that is down before the first question cannot answer it.
            case 4...6 where test.world.snapshot.count(ClusterVolume.self) > 0:
                let isUp = random.chance(60)
                test.world.machines[node]?.isUp = isUp
                try test.world.change(Node.self, node) { $0.status.state = isUp ? .ready : .down }
            default: break
            }
            try test.step(batches: random.chance(20) ? random.below(4) : nil)
            for node in test.world.nodes("db") where test.disks[node]?["/srv/db"] != nil {
                try #require(node == home ?? node, "seed \(seed), round \(round)")
                home = node
                test.disks[node]?["/srv/db"]?.rows += 1
            }
        }
        for node in nodes {
            test.world.machines[node]?.isUp = true
            try test.world.set(node, .active)
            try test.world.change(Node.self, node) { $0.status.state = .ready }
        }
        try test.settle()
        #expect(test.world.nodes("db").map { $0 == home ?? $0 } == [true], "seed \(seed)")
    }
}
