import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

struct HostnamePlannerTests {

    private func names(_ id: String, in world: World) -> [String] {
        world.running(id).sorted { ($0.slot ?? 0, $0.nodeID ?? "") < ($1.slot ?? 0, $1.nodeID ?? "") }
            .compactMap(\.givenHostname)
    }

    private func shortID(of task: ClusterTask) -> String { String(Digest.hex(Digest.sha256(task.id)).prefix(12)) }

    @Test func eachSlotKeepsItsNameThroughFailuresUpdatesAndRemoval() throws {
        var world = try FolderWorld().world
        try world.deploy("db", volumes: ["data-{{.Task.Slot}}"], replicas: 2)
        let first = names("db", in: world)
        #expect(Set(first).count == 2)
        try world.fail("db")
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(names("db", in: world) == first)
        try world.remove("db")
        try world.deploy("db", volumes: ["data-{{.Task.Slot}}"], replicas: 2)
        #expect(names("db", in: world) == first)
    }

    @Test func servicesWithoutDataOrWithTheirOwnNameGetNone() throws {
        var world = try FolderWorld().world
        try world.deploy("web", volumes: [])
        try world.deploy("reader", volumes: ["pages"]) { $0.taskTemplate.containerSpec?.mounts?[0].readOnly = true }
        try world.deploy("named", volumes: ["data"]) { $0.taskTemplate.containerSpec?.hostname = "broker" }
        #expect(["web", "reader", "named"].flatMap { names($0, in: world) } == ["broker"])
        #expect(world.snapshot.count(SlotHostname.self) == 0)
    }

    @Test func taskWithoutARecordedNameKeepsRunningAndPassesItsNameOn() throws {
        var world = try World.withDatabase()
        let id = try #require(world.running("db").first?.id)
        try world.change(ClusterTask.self, id) { $0.changeData { $0.hostname = nil } }
        try world.commit { $0.delete(SlotHostname.self, "db.1") }
        let last = try #require(world.running("db").first)
        try world.settle()
        #expect(world.running("db").map(\.id) == [last.id])
        try world.fail("db")
        #expect(last.data?.hostname == nil && names("db", in: world) == [shortID(of: last)])
    }

    @Test func volumeOfTheImageKeepsTheNameOfTheFirstContainer() throws {
        var world = try FolderWorld().world
        try world.deploy("db", volumes: [], labels: [StackLabel.name: "shop"])
        let first = try #require(world.running("db").first)
        try world.report([NodeVolume(name: "0123456789abcdef", owner: "db.1")], from: world.nodes("db")[0])
        try world.fail("db")
        #expect(names("db", in: world) == [shortID(of: first)])
    }

    @Test func globalServiceKeepsOneNameOnEachNode() throws {
        var world = try FolderWorld().world
        try world.add("agent", mode: .global) {
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["data:/v"])
        }
        try world.settle()
        let first = names("agent", in: world)
        try world.fail("agent")
        #expect(Set(first).count == 3 && names("agent", in: world) == first)
    }

    @Test(arguments: [true, false]) func renamedServiceKeepsTheNameOnlyIfItRunsTheSameProgram(isSame: Bool) throws {
        var world = try FolderWorld().world
        try world.deploy("db", volumes: ["data"])
        let first = names("db", in: world)
        try world.remove("db")
        try world.deploy("store", volumes: ["data"]) { if !isSame { $0.taskTemplate.containerSpec?.args = ["dump"] } }
        #expect(names("store", in: world).count == 1 && (names("store", in: world) == first) == isSame)
    }

    @Test(arguments: [["other", "logs"], ["logs"], ["data", "logs", "other"]])
    func serviceWithOnlyAPartOfTheDataInCommonGetsItsOwnName(volumes: [String]) throws {
        var world = try FolderWorld().world
        try world.deploy("db", volumes: ["data", "logs"])
        let first = names("db", in: world)
        try world.remove("db")
        try world.deploy("store", volumes: volumes)
        #expect(names("store", in: world).count == 1 && names("store", in: world) != first)
        #expect([world.snapshot.get(SlotHostname.self, "db.1")?.hostname] == first)
    }

    @Test func nameIsInheritedByOneSlotOnly() throws {
        var world = try FolderWorld().world
        try world.deploy("db", volumes: ["logs"])
        let first = names("db", in: world)
        try world.remove("db")
        for id in ["a", "b", "db"] { try world.deploy(id, volumes: ["logs"]) }
        #expect(names("a", in: world) == first)
        #expect(Set(["a", "b", "db"].flatMap { names($0, in: world) }).count == 3)
    }

    @Test(arguments: ["shop", "blog"]) func anonymousVolumeCountsAsDataOnlyForAnotherStack(stack: String) throws {
        var world = try FolderWorld().world
        let shop = [StackLabel.name: "shop"]
        try world.deploy("db", volumes: ["data"], labels: shop)
        let first = names("db", in: world)
        let anonymous = NodeVolume(name: "0123456789abcdef", owner: "db.1", labels: shop)
        try world.report([NodeVolume(name: "data"), anonymous], from: world.nodes("db")[0])
        try world.settle()
        try #require(world.snapshot.get(SlotHostname.self, "db.1")?.volumes == [anonymous.name, "data"])
        try world.remove("db")
        try world.deploy("store", volumes: ["data"], labels: [StackLabel.name: stack])
        #expect(names("store", in: world).count == 1 && (names("store", in: world) == first) == (stack == "shop"))
    }

    @Test func nameIsDeletedWithTheLastBackupOfItsVolume() throws {
        var world = try FolderWorld().world
        try world.deploy("db", volumes: ["data"])
        let record = try #require(world.snapshot.volumes(named: "data").first)
        let saved = SavedVolume(snapshotID: "", size: 1, labels: [:], method: .idle)
        let backup = VolumeBackup(id: "saved", of: record, saved, in: ClusterBackup(id: "backup", at: world.now))
        try world.commit { try $0.put(backup) }
        try world.remove("db")
        try world.report([], from: record.nodeID)
        try world.settle()
        #expect(world.snapshot.volumes(named: "data").isEmpty && world.snapshot.count(SlotHostname.self) == 1)
        try world.commit { $0.delete(VolumeBackup.self, backup.id) }
        try world.settle()
        #expect(world.snapshot.count(SlotHostname.self) == 0)
    }
}
