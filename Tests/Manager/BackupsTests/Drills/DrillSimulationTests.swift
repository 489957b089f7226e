import DockerAPI
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ManagerTestSupport

/// Drills of two stacks while leaders are lost in the middle of their rounds, and one fault strikes in a chosen phase.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct DrillSimulationTests {
    enum Fault: Int, CaseIterable { case leaderLost, nodeDown, tasksFail, nodesRefuse, cancelled }

    private static let phases: [DrillSummary.Phase] = [.waiting, .restoring, .starting, .checking, .removing]

    @Test(arguments: 0..<5, Fault.allCases)
    func drillsEndHonestlyAndLeaveNothing(phase: Int, fault: Fault) throws {
        try run(seed: UInt64(1 + phase * 10 + fault.rawValue), fault, in: Self.phases[phase])
    }

    private func run(seed: UInt64, _ fault: Fault, in phase: DrillSummary.Phase) throws {
        var cluster = try DrilledCluster(seed: seed)
        let data = DrilledCluster.volume("shop_data")
        try cluster.deploy("shop_db", [data], labels: [Label.backupCheck.name: "query"])
        try cluster.deploy(
            "shop_web", [DrilledCluster.volume("shop_uploads"), DrilledCluster.volume("shop_data", at: "/db")])
        try cluster.deploy("wiki_db", [DrilledCluster.volume("wiki_data")], labels: [Label.backupCheck.name: "query"])
        try cluster.backUp()
        let real = ["shop_db", "shop_web", "wiki_db"].flatMap(cluster.world.running).map(\.id)
        let (ids, disks) = (try cluster.begin(nil), cluster.disks)
        try #require(real.count == 3 && ids.count == 2)
        var struckAt: Int?
        for round in 0..<1_500 where !ids.allSatisfy({ cluster.summary($0)?.phase == .ended }) {
            var losesLeader = cluster.world.random.chance(8)
            if struckAt == nil, let id = ids.first(where: { cluster.summary($0)?.phase == phase }) {
                struckAt = round
                losesLeader = fault == .leaderLost
                try strike(fault, id, &cluster)
            }
            if let struckAt, round == struckAt + 25 { try heal(&cluster) }
            try cluster.step(writes: losesLeader ? cluster.world.random.below(4) : nil)
            checkInvariants(cluster, seed: seed)
            // Most rounds would only wait for the 30 s of a service without a health check.
            cluster.world.elapsed += .seconds(2)
        }
        try heal(&cluster)
        for _ in 0..<30 { try cluster.step() }
        let results = ids.compactMap { cluster.summary($0) }
        #expect(struckAt != nil && results.allSatisfy { $0.phase == .ended }, "seed \(seed): \(results)")
        if fault == .leaderLost { #expect(results.allSatisfy { $0.result == .ok }, "seed \(seed): \(results)") }
        #expect(cluster.leftovers == [] && cluster.disks == disks, "seed \(seed)")
        #expect(["shop_db", "shop_web", "wiki_db"].flatMap(cluster.world.running).map(\.id) == real, "seed \(seed)")
        #expect(cluster.alerts.count == results.count { $0.result == .failed }, "seed \(seed)")
    }

    private func strike(_ fault: Fault, _ id: String, _ cluster: inout DrilledCluster) throws {
        switch fault {
        case .leaderLost: break
        case .nodeDown:
            let node = cluster.snapshot.get(Drill.self, id)?.sites.first?.nodeIDs.last
            try cluster.power(node ?? cluster.world.nodes("shop_db")[0], isOn: false)
        case .tasksFail:
            let now = cluster.world.now
            for task in cluster.snapshot.all(ClusterTask.self)
            where task.serviceID.hasPrefix(id) && task.status.state == .running {
                try cluster.world.change(ClusterTask.self, task.id) {
                    $0.status = TaskStatus(timestamp: now, state: .failed)
                }
            }
            cluster.world.missing = ["bb:1"]
        case .nodesRefuse: cluster.failures = 70
        case .cancelled: try cluster.world.commit { try DrillRules.cancel(id, in: &$0) }
        }
    }

    private func heal(_ cluster: inout DrilledCluster) throws {
        cluster.failures = 0
        cluster.world.missing = []
        for node in cluster.snapshot.all(Node.self) where node.status.state == .down {
            try cluster.power(node.id, isOn: true)
        }
    }

    private func checkInvariants(_ cluster: DrilledCluster, seed: UInt64) {
        let snapshot = cluster.snapshot
        let begun = snapshot.drills.filter { $0.phase != .waiting && $0.outcome == nil }
        #expect(begun.count <= 1, "seed \(seed): two stacks at a time")
        for drill in snapshot.drills where drill.outcome?.result == .ok {
            #expect(cluster.checkedDrills.contains(drill.id), "seed \(seed): ok without its check")
        }
        for task in snapshot.all(ClusterTask.self) where task.status.state == .running {
            guard let id = DrillName.drillID(in: task.serviceName), begun.first?.id == id else { continue }
            for mount in task.spec.containerSpec?.mounts ?? [] {
                let content = cluster.contents[ClusterVolume.id(mount.source ?? "", on: task.nodeID ?? "")]
                #expect(content != nil, "seed \(seed): a copy runs without restored data")
            }
            for attachment in task.networksAttachments ?? [] {
                #expect(snapshot.get(Network.self, attachment.network.id)?.isInternal == true, "seed \(seed)")
            }
        }
        #expect(BackupSelection(snapshot).volumes.count == 3, "seed \(seed): a scratch volume would be saved")
        #expect(!cluster.alerts.contains { $0.object.name.hasPrefix(DrillName.prefix) }, "seed \(seed)")
    }
}
