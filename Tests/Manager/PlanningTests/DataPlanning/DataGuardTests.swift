import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

struct DataGuardTests {
    /// A service that is written after `shop_db`, which runs PostgreSQL on `/srv/db` of node2.
    struct Second: Sendable {
        var stack: String? = "other"
        var image = "postgres:17"
        var arguments: [String]?
        var mount = "/srv/db:/var/lib/postgresql/data"
        var node: String?
        var labels: [String: String] = [:]
    }

    private func add(_ name: String, _ second: Second, to test: inout FolderWorld) throws {
        var labels = second.labels
        labels[StackLabel.name] = second.stack
        labels[Label.stackNotes.prefix + "hash"] = second.stack
        let placement = second.node.map { Placement(constraints: ["node.hostname==\($0)"]) }
        try test.world.add(name, labels: labels, placement: placement) {
            $0.taskTemplate.containerSpec = ContainerSpec(image: second.image)
            $0.taskTemplate.containerSpec?.args = second.arguments
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts([second.mount])
        }
    }

    private func update(_ id: String, in test: inout FolderWorld, _ change: (inout ServiceSpec) -> Void) throws {
        try test.world.apply(id) { rules, service in
            var spec = service.spec
            change(&spec)
            return try rules.change(service, to: spec)
        }
    }

    private func running(_ first: Second = Second(), kind: FolderKind = .directory) throws -> FolderWorld {
        var test = try FolderWorld()
        test.disks["node2"]?["/srv/db"] = .init(kind: kind, rows: 1)
        var first = first
        first.stack = "shop"
        try add("shop_db", first, to: &test)
        try test.settle()
        return test
    }

    @Test(arguments: [
        (Second(), true), (Second(image: "postgis/postgis:17-3.5"), true), (Second(stack: "shop"), true),
        (Second(stack: nil), true), (Second(arguments: ["postgres", "-c", "fsync=on"]), true),
        (Second(arguments: ["sh", "-c", "umask 077 && exec docker-entrypoint.sh postgres"]), true),
        (Second(arguments: ["sh", "-c", "exec gosu postgres postgres"]), true),
        (Second(arguments: ["sh", "-c", "pg_ctl start; sleep infinity"]), true),
        (Second(arguments: ["gosu", "postgres", "pg_dump", "postgres"]), false),
        (Second(arguments: ["sh", "-c", "pg_dump -U postgres"]), false),
        (Second(stack: "shop", image: "wal-g:3"), false), (Second(image: "files:1", mount: "/srv/db:/srv"), false),
        (Second(mount: "/srv/db:/var/lib/postgresql/data:ro"), false), (Second(node: "node3"), false),
        (Second(mount: "/srv/db/other:/var/lib/postgresql/data"), false),
        (Second(labels: [Label.shareVolumes.name: "true"]), false),
    ]) func secondServerOnTheFolderOfADatabaseIsRefused(second: Second, isRefused: Bool) throws {
        var test = try running()
        var message: String?
        do { try add("second", second, to: &test) } catch { message = "\(error)" }
        #expect(
            message?.hasPrefix("second and shop_db would run the same program on the directory /srv/db") ?? false
                == isRefused)
        let isOtherStack = second.stack != nil && second.stack != "shop"
        #expect((message?.contains("'clusterctl stack deploy shop'") == true) == (isRefused && isOtherStack))
    }

    @Test(
        arguments: [
            ("/srv/shared:/dumps", false), ("wal:/var/lib/postgresql/archive", false),
            ("wal:/var/lib/postgresql/data/archive", false), ("/srv/shared:/exchange", false),
            ("wal:/var/lib/postgresql/data/pg_wal", true),
        ], ["shop", "other"])
    func serversWithDataOfTheirOwnMayShareOtherDirectories(shared: (mount: String, isRefused: Bool), stack: String)
        throws
    {
        var test = try FolderWorld()
        test.disks["node2"]?["/srv/shared"] = .init(rows: 1)
        func add(_ name: String, to stack: String) throws {
            try test.world.add(name, labels: [StackLabel.name: stack]) {
                $0.taskTemplate.containerSpec = ContainerSpec(image: "postgres:17")
                $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts([
                    "\(name):/var/lib/postgresql/data", shared.mount,
                ])
            }
        }
        try add("first", to: "shop")
        try test.settle()
        #expect(((try? add("second", to: stack)) == nil) == shared.isRefused)
    }

    @Test(arguments: [(FolderKind.directory, true), (.unchangedFile, false), (.system, false), (.shared, false)])
    func sameProgramOfAnotherStackIsRefusedOnDataOnly(kind: FolderKind, isRefused: Bool) throws {
        let app = Second(image: "wiki:2", mount: "/srv/db:/data")
        var test = try running(app, kind: kind)
        #expect(((try? add("other_db", app, to: &test)) == nil) == isRefused)
        try add("other_worker", Second(image: "wiki:2", arguments: ["worker"], mount: "/srv/db:/data"), to: &test)
    }

    @Test(arguments: [
        (Second(image: "redis:7", mount: "/srv/db:/data"), false),
        (Second(mount: "data:/var/lib/postgresql/data"), true),
    ]) func secondServerIsRefusedBeforeANodeHasReportedTheFolder(first: Second, isBound: Bool) throws {
        var world = try World(seed: 3, nodes: 2)
        func add(_ stack: String) throws {
            var mount = FolderWorld.mounts([first.mount])[0]
            if isBound {
                mount.source = "\(stack)_data"
                mount.volumeOptions = .init()
                mount.volumeOptions?.driverConfig = .init(
                    name: "local", options: ["o": "bind", "type": "none", "device": "/srv/db/"])
            }
            try world.add("\(stack)_db", labels: [StackLabel.name: stack]) {
                $0.taskTemplate.containerSpec = ContainerSpec(image: first.image)
                $0.taskTemplate.containerSpec?.mounts = [mount]
            }
        }
        try add("shop")
        #expect(
            #expect(throws: Refusal.self) { try add("other") }?.description.contains("the directory /srv/db,") == true)
    }

    @Test func stoppedDatabaseCountsAndServicesThatShareAlreadyCanBeUpdated() throws {
        var test = try running()
        try test.world.updateService("shop_db") { $0.isStopped = true }
        try test.settle()
        #expect(throws: Refusal.self) { try add("second", Second(), to: &test) }
        try add("second", Second(labels: [Label.shareVolumes.name: "true"]), to: &test)
        try test.world.change(Service.self, "second") { $0.spec.labels?[Label.shareVolumes.name] = nil }
        try update("second", in: &test) { $0.taskTemplate.containerSpec?.image = "postgres:17.1" }
    }

    @Test func databaseGetsASecondReplicaOnlyWithFilesOfItsOwn() throws {
        var test = try running()
        #expect(throws: Refusal.self) { try update("shop_db", in: &test) { $0.mode = .replicated(2) } }
        try update("shop_db", in: &test) {
            $0.mode = .replicated(2)
            $0.taskTemplate.placement = Placement()
            $0.taskTemplate.placement?.maxReplicas = 1
        }
    }

    @Test func nodeLearnsWhichVolumesAStoppedServiceNeeds() throws {
        var world = try World.withDatabase()
        try world.report([NodeVolume(name: "data"), NodeVolume(name: "unused")], from: "node2")
        try world.report([NodeVolume(name: "data")], from: "node3")
        try world.updateService("db") { $0.isStopped = true }
        try world.settle()
        let needs = ["node2", "node3"].map { DataGuard.needs(on: $0, world.snapshot) }
        #expect(needs.map(\.named) == [["data"], ["data"]] && needs.map(\.bound) == [["data": "db.1"], [:]])
        try world.remove("db")
        #expect(DataGuard.needs(on: "node2", world.snapshot) == VolumeNeeds())
    }

    @Test func labelThatGivesUpNamedDataGetsAWarningAndIsNotAdvised() throws {
        var world = try World.withDatabase(labels: [StackLabel.name: "shop"])
        try world.report([NodeVolume(name: "data"), NodeVolume(name: "config", owner: "db.1")], from: "node2")
        try world.settle()
        let former = try #require(world.snapshot.get(Service.self, "db"))
        #expect(
            VolumeCheck(service: former, former: former, snapshot: world.snapshot).notes(after: world.snapshot) == [])
        var changed = former
        changed.spec.labels?[Label.lostNode.name] = "replace"
        let warnings = DataGuard(service: changed, former: former, snapshot: world.snapshot).warnings
        #expect(warnings.map { $0.contains("db.1 starts without data when node2 is drained") } == [true])
    }

    @Test func firstTaskWaitsForANodeThatIsDownAndMayHaveItsFolder() throws {
        var test = try FolderWorld()
        test.disks["node3"]?["/srv/db"] = .init(rows: 5)
        try test.world.stop("node3")
        try test.add("db", ["/srv/db:/data"])
        try test.add("new", ["/srv/new:/data"])
        try test.settle()
        #expect(test.world.waits("db").first?.contains("node3 is down, and may have that directory") == true)
        try test.world.bind("new", to: "node1", allowsEmpty: true)
        try test.settle()
        #expect(test.world.nodes("new") == ["node1"])
        try test.world.restart("node3")
        try test.settle()
        #expect(test.world.nodes("db") == ["node3"])
    }

    @Test func ownFolderIsRestoredBesideOneThatAnotherStackShares() throws {
        let (test, rows) = try sharedMedia()
        let rules = OperationRules(view: AccessView(whole: test.world.snapshot), now: test.world.now)
        let restorable = rows.filter { (try? rules.recovery(of: $0, OperationRequest())) != nil }
        #expect(restorable.map(\.volume.name) == ["/srv/fetch", "/srv/media/downloads", "/srv/shows"])
    }

    @Test func nestedFoldersOfALostNodeAreRestoredTogetherAndFetchedOnce() throws {
        var (test, rows) = try sharedMedia()
        try test.world.stop("node1")
        try test.world.commit { transaction in for row in rows { try transaction.put(row) } }
        for id in ["shows", "fetch"] { try test.world.updateService(id) { $0.taskTemplate.placement = nil } }
        let rules = OperationRules(view: AccessView(whole: test.world.snapshot), now: test.world.now)
        let operation = try rules.recovery(of: rows[0], OperationRequest())
        #expect(operation.volumes.map(\.name) == rows.map(\.volume.name))
        rows.remove(at: 2)
        #expect(
            operation.kind == .recovery(backups: Dictionary(uniqueKeysWithValues: rows.map { ($0.volume.name, $0.id) }))
        )
    }

    /// Two stacks on node1, of which one writes into a folder of the other, and a backup of each folder, sorted by path.
    private func sharedMedia() throws -> (FolderWorld, [VolumeBackup]) {
        var test = try FolderWorld()
        for (id, media) in [("shows", "/srv/media"), ("fetch", "/srv/media/downloads")] {
            try test.world.add(
                id, labels: [StackLabel.name: id], placement: Placement(constraints: ["node.hostname==node1"])
            ) {
                $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["/srv/\(id):/config", "\(media):/media"])
            }
        }
        try test.settle()
        let backup = ClusterBackup(id: "backup", at: test.world.now)
        let saved = SavedVolume(snapshotID: "", size: 1, labels: [:], method: .idle)
        return (
            test,
            test.world.snapshot.volumes(onNode: "node1").map { VolumeBackup(id: $0.id, of: $0, saved, in: backup) }
        )
    }
}
