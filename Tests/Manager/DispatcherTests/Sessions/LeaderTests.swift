import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// The managers' part of readiness checks and leader checks.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct LeaderTests {
    private var web: UpdatedService
    /// The IDs of the first tasks, by slot from 0.
    private let ids: [String]

    init() throws {
        let labels = ["martlet.ready": "tcp:80", "martlet.leader": "tcp:81", "martlet.leader.handover": "true"]
        var web = try UpdatedService(labels: labels, update: UpdateConfig(parallelism: 0))
        try web.world.settle()
        self.web = web
        ids = web.world.running("web").sorted { $0.slot ?? 0 < $1.slot ?? 0 }.map(\.id)
        try #require(ids.count == 3)
    }

    private var network: OverlayNetwork? { AssignmentPlan(web.world.snapshot).networks["appnet"]?.content.network }

    private var backends: [String] { network?.endpoints.filter(\.isReady).map(\.taskID) ?? [] }

    private var roles: [Endpoint.Role?] { ids.map { id in network?.endpoints.first { $0.taskID == id }?.role } }

    private func task(_ slot: Int) throws -> ClusterTask {
        try #require(web.world.snapshot.get(ClusterTask.self, ids[slot]))
    }

    /// The node of a task reports the result of a leader check that began just now.
    private mutating func report(_ slot: Int, leads: Bool) throws {
        var task = try task(slot)
        let hadClaim = task.claimsLeadership
        task.status.leaderClaim = leads ? task.leadership?.challenge ?? 0 : nil
        try web.world.commit { transaction in
            if leads, !hadClaim { transaction.recordClaim(of: &task) }
            transaction.putLast(task)
        }
    }

    @Test mutating func theNewestClaimLeadsAlthoughTheOtherTaskStillPasses() throws {
        try report(0, leads: true)
        try report(1, leads: true)
        #expect(roles == [.candidate, .leader, .follower])
        try report(0, leads: true)
        #expect(roles == [.follower, .leader, .follower])
        #expect(backends == [ids[1]])
    }

    @Test mutating func aPreviousLeaderLeadsAgainOnlyAfterANewCheck() throws {
        try report(0, leads: true)
        try report(1, leads: true)
        try report(1, leads: false)
        #expect(backends == [])
        #expect(network?.services.first?.expectsTask == true)
        try report(0, leads: true)
        #expect(backends == [ids[0]])
        #expect(network?.services.first?.expectsTask == nil)
    }

    @Test mutating func aLeaderOnALostNodeLosesTheName() throws {
        try report(0, leads: true)
        try web.world.change(Node.self, try task(0).nodeID ?? "") { $0.status.state = .down }
        #expect(backends == [])
        #expect(roles == [.candidate, .follower, .follower])
    }

    @Test mutating func tasksThatAreNotReadyGetNoTrafficAndKeepRunning() throws {
        try report(0, leads: true)
        for id in ids.prefix(2) { try web.world.change(ClusterTask.self, id) { $0.status.failedReadiness = "busy" } }
        try web.world.reconcile()
        #expect(backends == [])
        #expect(roles == [.leader, .candidate, .follower])
        #expect(Set(web.world.running("web").map(\.id)) == Set(ids))
    }

    @Test mutating func anUpdateOfAllTasksAtOnceStillTakesTheLeaderLast() throws {
        try report(0, leads: true)
        try web.deploy("bb:2")
        let leader = ids[0]
        try web.until("the end") {
            $0.state == "completed"
        } check: { web in
            let isStopping = web.world.snapshot.get(ClusterTask.self, leader)?.desiredState != .running
            #expect(!isStopping || web.tasks("bb:2").count >= 2)
        }
    }

    @Test mutating func scalingDownKeepsTheLeader() throws {
        try report(2, leads: true)
        try web.scale(to: 1)
        try web.world.settle()
        #expect(web.world.running("web").map(\.id) == [ids[2]])
    }

    @Test(arguments: [true, false]) mutating func onlyDataOnItsNodeMakesScalingDownRemoveTheLeader(isShared: Bool)
        throws
    {
        try report(2, leads: true)
        let node = try #require(web.world.snapshot.get(Node.self, try task(2).nodeID ?? ""))
        let record = ClusterVolume(
            NodeVolume(folder: "/share", isShared ? .shared : .directory), on: node, state: .present, at: web.world.now)
        try web.world.commit { try $0.put(record) }
        for id in ids {
            try web.world.change(ClusterTask.self, id) {
                $0.spec.containerSpec?.mounts = [Mount(type: .bind, source: "/share", target: "/data")]
            }
        }
        try web.scale(to: 1)
        try web.world.reconcile()
        #expect(try (0...2).filter { try task($0).desiredState == .running } == (isShared ? [2] : [0, 2]))
        #expect(try task(2).leadership?.yields == nil, "the role could go to the task that is stopping")
        if isShared { return }
        try web.world.change(ClusterTask.self, ids[1]) { $0.status.state = .shutdown }
        try web.world.reconcile()
        #expect(try task(2).leadership?.yields == true)
        try report(2, leads: false)
        try web.world.reconcile()
        #expect(try task(2).desiredState == .remove && task(0).desiredState == .running)
    }

    @Test mutating func aLeaderWaitsForTheTasksThatItsUpdateAdds() throws {
        try report(0, leads: true)
        try web.scale(to: 1)
        try web.world.settle()
        web.world.unhealthy = ["bb:2"]
        try web.update {
            $0.mode = .replicated(3)
            $0.taskTemplate.containerSpec?.image = "bb:2"
        }
        for _ in 0..<20 {
            try web.world.reconcile()
            try web.world.stepAgents()
        }
        #expect(backends == [ids[0]])
        web.world.unhealthy = []
        try web.until("the end") { $0.state == "completed" }
        #expect(web.images == ["bb:2", "bb:2", "bb:2"])
    }

    @Test mutating func aDrainAsksOnlyTheLeaderToHandOver() throws {
        try report(0, leads: true)
        for slot in 0...2 {
            try web.world.change(Node.self, try task(slot).nodeID ?? "") { $0.spec.availability = .drain }
        }
        try web.world.reconcile()
        #expect(try (0...2).map { try task($0).leadership?.yields } == [true, nil, nil])
    }

    @Test mutating func rolesSurviveThePackedFormOfEndpoints() throws {
        try report(0, leads: true)
        let packed = PackedEndpoints(try #require(network).endpoints)
        #expect(try JSON.decode([PackedEndpoints].self, from: JSON.encode([packed])) == [packed])
    }
}
