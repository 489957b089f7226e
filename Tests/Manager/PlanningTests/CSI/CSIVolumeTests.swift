import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct CSIVolumeTests {
    @Test(
        arguments: [(.single, .oneTask), (.multi, .oneWriter)] as [(CSIVolumeSpec.Scope, CSIVolumeSpec.Sharing)],
        [1, 2] as [UInt64])
    func randomFaultsKeepTheOrderOfCallsAndOneWriter(mode: (CSIVolumeSpec.Scope, CSIVolumeSpec.Sharing), seed: UInt64)
        throws
    {
        var cluster = try CSISimulation(seed: seed, mode.0, mode.1)
        cluster.failurePercent = 25
        try cluster.deploy("db")
        try cluster.deploy("other", isReadOnly: true)
        for round in 0..<12 {
            let node = cluster.nodes[1 + cluster.world.random.below(2)]
            switch cluster.world.random.below(3) {
            case 0: try cluster.world.updateService("db") { $0.taskTemplate.containerSpec?.env = ["ROUND=\(round)"] }
            case 1: try cluster.world.set(node, .drain)
            default: try cluster.lose(node)
            }
            try cluster.run(steps: 12)
            if cluster.world.machines[node]?.isUp == false, cluster.world.random.chance(50) {
                try? cluster.detach(from: node)
            }
            try cluster.run(steps: 8)
            cluster.world.machines[node]?.isUp = true
            try cluster.world.change(Node.self, node) {
                ($0.status, $0.spec.availability) = (NodeStatus(state: .ready), .active)
            }
            try cluster.run(steps: 8)
        }
        try cluster.world.commit { $0.delete(Service.self, "other") }
        try cluster.run(steps: 60)
        #expect(
            cluster.world.nodes("db").count == 1 && Set(cluster.world.nodes("db")) == cluster.mounted
                && cluster.attachments > 1)
        try cluster.world.commit { $0.delete(Service.self, "db") }
        try cluster.world.change(CSIVolume.self, "volume") { $0.isRemoved = true }
        try cluster.run()
        #expect(cluster.volume == nil && !cluster.exists)
    }

    @Test func restartAndUpdateKeepTheAttachment() throws {
        var cluster = try CSISimulation()
        try cluster.deploy("db")
        try cluster.run()
        try cluster.world.updateService("db") {
            $0.taskTemplate.containerSpec?.env = ["NEW=1"]
            $0.updateConfig = UpdateConfig(order: "start-first")
        }
        try cluster.run()
        try cluster.world.fail("db")
        try cluster.run()
        #expect(cluster.world.running("db").map(\.spec.containerSpec?.env) == [["NEW=1"]] && cluster.attachments == 1)
    }

    @Test func volumeFollowsAChangedConstraint() throws {
        var cluster = try CSISimulation()
        try cluster.deploy("db")
        try cluster.run()
        let first = try #require(cluster.world.nodes("db").first)
        try cluster.world.updateService("db") {
            $0.taskTemplate.placement = Placement(constraints: ["node.hostname!=\(first)"])
        }
        try cluster.run(steps: 80)
        #expect(cluster.world.nodes("db") == [first == "node2" ? "node3" : "node2"])
    }

    @Test func taskWaitsForALostNodeUntilItsClaimIsReleased() throws {
        var cluster = try CSISimulation()
        try cluster.deploy("db")
        try cluster.run()
        let first = try #require(cluster.world.nodes("db").first)
        #expect(throws: Refusal.self) { try cluster.detach(from: first) }
        try cluster.lose(first)
        cluster.world.elapsed += Defaults.lostNode
        try cluster.run()
        #expect(cluster.world.waits("db").first?.hasSuffix("'clusterctl volume detach data \(first)'") == true)
        try cluster.detach(from: first)
        try cluster.run()
        #expect(cluster.mounted == [first == "node2" ? "node3" : "node2"])
    }

    @Test(
        arguments: [
            (.single, .oneTask, 1, 1), (.single, .all, 4, 1), (.multi, .oneWriter, 1, 1), (.multi, .all, 4, 2),
            (.multi, .readers, 0, 0),
        ]
            as [(CSIVolumeSpec.Scope, CSIVolumeSpec.Sharing, Int, Int)])
    func accessModeLimitsTasksAndNodes(
        scope: CSIVolumeSpec.Scope, sharing: CSIVolumeSpec.Sharing, tasks: Int, nodes: Int
    ) throws {
        var cluster = try CSISimulation(scope, sharing)
        // Until then, not all nodes have reported the plugin.
        try cluster.run(steps: 20)
        try cluster.deploy("db", replicas: 4)
        try cluster.run(steps: 20)
        #expect(cluster.world.running("db").count == tasks && cluster.attached.count == nodes)
    }

    @Test func drainedVolumeGrowsOnlyAfterItWasDetached() throws {
        var cluster = try CSISimulation()
        try cluster.deploy("db")
        try cluster.run(steps: 20)
        try cluster.world.change(CSIVolume.self, "volume") {
            ($0.spec.availability, $0.spec.capacity) = (.drain, .init(required: 100))
        }
        while cluster.volume?.neededActions.first != .grow { try cluster.step() }
        #expect(cluster.attached == [])
    }

    @Test func clusterVolumeIsNotMistakenForOneOfANode() throws {
        var cluster = try CSISimulation()
        try cluster.deploy("db")
        var service = try #require(cluster.world.snapshot.get(Service.self, "db"))
        service.spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/data")]
        let check = VolumeCheck(service: service, former: nil, snapshot: cluster.world.snapshot)
        let refusal = #expect(throws: Refusal.self) { try check.checkNewMounts() }
        #expect(refusal?.description.hasSuffix("Mount it with type=cluster") == true)
    }

    @Test func drainedVolumeIsDetached() throws {
        var cluster = try CSISimulation()
        try cluster.deploy("db")
        try cluster.run(steps: 20)
        try cluster.world.change(CSIVolume.self, "volume") { $0.spec.availability = .drain }
        try cluster.run(steps: 20)
        #expect(
            cluster.attached == [] && cluster.world.waits("db") == ["waiting for volume data: it is paused or drained"])
    }
}
