import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct VolumeInventoryTests {
    private let data = NodeVolume(name: "data")

    @Test func aSizeIsWrittenOnlyWhenItHasChangedNoticeably() throws {
        var world = try World(seed: 3, nodes: 1)
        var sizes: [Int64?] = []
        for size in [nil, 1_000, 1_090, nil, 1_200, -5, .max, .min] as [Int64?] {
            var volume = data
            volume.size = size
            try world.report([volume], from: "node1")
            sizes.append(world.snapshot.volumes(named: "data").first?.volume.size)
        }
        #expect(sizes == [nil, 1_000, 1_000, 1_000, 1_200, 0, .max, 0])
    }

    @Test func moreVolumesThanFitOneCommandAreAllRecordedAndForgotten() throws {
        var world = try World(seed: 3, nodes: 1)
        try world.report((0..<500).map { NodeVolume(name: "v\($0)") }, from: "node1")
        #expect(world.snapshot.count(ClusterVolume.self) == 500)
        try world.report([], from: "node1")
        #expect(world.snapshot.count(ClusterVolume.self) == 0)
    }

    @Test func aVolumeThatACommandRemovedBindsNothing() throws {
        var world = try World.withDatabase()
        try world.report([data], from: "node2")
        try world.remove("db")
        try world.report([], from: "node2")
        try world.set("node2", .drain)
        try world.deploy("db", volumes: ["data"])
        #expect(world.running("db").count == 1 && world.nodes("db") != ["node2"])
    }

    @Test(arguments: [false, true]) func volumeWithoutDataIsForgottenOnlyIfACommandRemovesIt(afterRestart: Bool) throws
    {
        var world = try World.withDatabase()
        var lost = data
        lost.isLost = true
        try world.report([lost], from: "node2")
        try world.report([], from: "node2", isFirst: afterRestart)
        try world.report([], from: "node2")
        #expect(world.snapshot.volumes(named: "data").contains { $0.state == .missing } == afterRestart)
    }

    @Test func aTaskWaitsIfItsNodeReturnsWithoutTheVolume() throws {
        var world = try World.withDatabase()
        try world.report([], from: "node2", isFirst: true)
        try world.fail("db")
        #expect(world.waits("db").first?.contains("the node no longer has data") == true)
        try world.report([data], from: "node2", isFirst: true)
        try world.settle()
        #expect(world.nodes("db") == ["node2"])
    }

    @Test(arguments: ["left", "removed", "silent"]) func aHostThatJoinsAgainTakesOverItsRecords(former: String) throws {
        var world = try World.withDatabase()
        try world.report([data], from: "node2", folder: "disk")
        try world.stop("node2")
        if former == "left" { try world.change(Node.self, "node2") { $0.status.note(.left) } }
        if former == "removed" { try world.commit { $0.delete(Node.self, "node2") } }
        try world.settle()
        #expect(world.waits("db").count == 1)
        try world.addNode("node4")
        try world.change(Node.self, "node4") { $0.description.hostname = "node2" }
        try world.report([data], from: "node4", folder: "disk", isFirst: true)
        try world.settle()
        #expect(world.nodes("db") == ["node4"])
        #expect(world.snapshot.volumes(named: "data").map(\.nodeID) == ["node4"])
    }

    @Test func aCloneOfAMachineTakesNothingOver() throws {
        var world = try World.withDatabase()
        try world.report([data], from: "node2", folder: "disk")
        try world.stop("node2")
        try world.addNode("node4")
        try world.report([data], from: "node4", folder: "disk", isFirst: true)
        #expect(world.snapshot.volumes(boundTo: "db.1").map(\.nodeID) == ["node2"])
    }

    @Test func aShareThatWasCreatedByHandBindsNothing() throws {
        var world = try World.withDatabase()
        let mounting = NodeVolume.mounting(driver: nil, options: ["type": "nfs"])
        try world.report([NodeVolume(name: "data", mounting: mounting)], from: "node2")
        try world.set("node2", .drain)
        try world.settle()
        #expect(world.running("db").count == 1 && world.nodes("db") != ["node2"])
    }
}
