import Engine
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

/// The state says that `data` is on node2, and node3 has it.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct UnexpectedVolumeTests {
    private func cluster(_ options: [String: String]?, keepsFormer: Bool = false) throws -> VolumeSimulation {
        var cluster = try VolumeSimulation(seed: 31, options: options)
        try cluster.run(steps: 30)
        try #require(cluster.writer == "node2")
        for task in cluster.world.running("db") where !keepsFormer {
            try cluster.world.change(ClusterTask.self, task.id) { $0.status.state = .failed }
        }
        let former = try #require(cluster.machines["node2"])
        cluster.machines["node3"]?.volume = former.volume
        cluster.machines["node3"]?.data = former.data
        cluster.machines["node3"]?.standby = nil
        if !keepsFormer {
            cluster.machines["node2"]?.volume = nil
            cluster.machines["node2"]?.container = nil
        }
        try cluster.changeLeader()
        for node in cluster.machines.keys.sorted() { cluster.machines[node]?.orders = nil }
        return cluster
    }

    @Test(
        arguments: [nil, ["copies": "1"], ["copies": "3", "failover": "auto"]] as [[String: String]?], [true, false])
    func currentDataKeepsItsNameAndCanBeBound(options: [String: String]?, isFormerNodeOff: Bool) throws {
        var cluster = try cluster(options)
        if isFormerNodeOff { cluster.powerOff("node2") }
        try cluster.run(steps: 100)
        #expect(cluster.machines["node3"]?.volume != nil && cluster.writer == nil)
        let reasons = VolumeFindings.stored(in: cluster.world.snapshot, at: cluster.world.now).map(\.alert.reason)
        // Nothing relates a plain volume to one of the same name on a node that is down.
        if options != nil || !isFormerNodeOff {
            #expect(reasons.count == 1 && reasons[0].hasSuffix("'clusterctl volume bind db.1 node3'"))
        }
        try cluster.world.bind("db.1", to: "node3")
        try cluster.run(steps: 60)
        #expect(cluster.writer == "node3")
        #expect(
            cluster.world.snapshot.get(VolumeCopies.self, VolumeSimulation.lineage)?.primaryID
                == (options == nil ? nil : "node3"))
        #expect(VolumeFindings.stored(in: cluster.world.snapshot, at: cluster.world.now).isEmpty)
    }

    @Test func outdatedVolumeIsSetAsideOnceThePrimaryHasConfirmedItsOwn() throws {
        var cluster = try cluster(["copies": "1"], keepsFormer: true)
        cluster.machines["node2"]?.isLinked = false
        try cluster.run(steps: 20)
        #expect(cluster.machines["node3"]?.volume != nil)
        cluster.machines["node2"]?.isLinked = true
        try cluster.run(steps: 20)
        #expect(cluster.machines["node3"]?.volume == nil && cluster.machines["node3"]?.setAside.count == 1)
    }

    @Test func moveThatARestoredStateStillListsIsNotUndone() throws {
        var cluster = try cluster(nil)
        var move = VolumeOperation(
            id: "move", .move(converting: [:]), [NodeVolume(name: "data")], from: "node2", to: "node3",
            at: cluster.world.now)
        move.phase = .copying
        cluster.machines["node3"]?.volume?.arrivedBy = move.id
        try cluster.world.commit { try $0.put(move) }
        try cluster.world.commit { try $0.forgetVolumeOperations() }
        try cluster.run(steps: 30)
        #expect(cluster.machines["node3"]?.volume != nil)
    }
}
