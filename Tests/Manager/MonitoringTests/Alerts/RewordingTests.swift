import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

/// Managers act on reasons. Each test replaces the words beside them.
struct RewordingTests {
    private func reword(tasksOf serviceID: String, in world: inout World) throws {
        for task in world.snapshot.tasks(ofService: serviceID) where task.status.error != nil {
            try world.change(ClusterTask.self, task.id) { $0.status.error = "other words" }
            // The reason is the one that the planner has stated, not one that was read from its text.
            let stated = task.status != TaskStatus.withoutReason(task.status) ? task.status.reason : nil
            try world.change(ClusterTask.self, task.id) { $0.status.reason = stated }
        }
    }

    @Test func volumeOnALostNodeIsAnAlertAtOnce() throws {
        var cluster = try WatchedWorld()
        cluster.world = try World.withDatabase()
        try cluster.set("node2", .down)
        try cluster.world.reconcile()
        try reword(tasksOf: "db", in: &cluster.world)
        let service = try #require(cluster.world.snapshot.get(Service.self, "db"))
        #expect(cluster.world.waits("db") == ["other words"] && VolumeWait.needsPerson(service, cluster.world.snapshot))
        #expect(cluster.findings().contains { $0.alert.reason.contains("db.1 is other words") })
    }

    @Test func automaticRollbackStatesItsFailedTask() throws {
        var cluster = try WatchedWorld()
        cluster.world.broken = ["bb:2"]
        try cluster.world.add("web", replicas: 3) { $0.updateConfig = UpdateConfig(failureAction: "rollback") }
        let service = try #require(cluster.world.snapshot.get(Service.self, "web"))
        try cluster.world.commit { try VersionHistory.note(service, after: nil, by: nil, "create", in: &$0) }
        try cluster.run(seconds: 20)
        try cluster.world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try cluster.run(seconds: 90)
        let version = try #require(cluster.world.snapshot.versions(ofService: "web").last)
        try cluster.world.change(ServiceVersion.self, version.id) { $0.reason = "other words" }
        try cluster.changeLeader()
        #expect(cluster.findings().contains { $0.alert.reason.contains("rolled back. web.") })
    }

    @Test func fullDiskKeepsItsKind() throws {
        var cluster = try WatchedWorld()
        try cluster.world.change(Node.self, "node1") {
            $0.problem = "other words"
            $0.hasFullDisk = true
        }
        #expect(cluster.list() == ["warning disk-full node1"])
    }

    @Test(arguments: [(TaskReason.displaced, true), (.leftData, true), (.displacing, false)])
    func noteOutlivesTheReportOfAnAgent(reason: TaskReason, isKept: Bool) {
        var former = TaskStatus(timestamp: .zero, state: .assigned)
        former.note(TaskNote("other words", reason))
        let kept = TaskNote.kept(from: former, in: TaskStatus(timestamp: .zero, state: .running))
        #expect(kept.reason == (isKept ? reason : nil) && kept.error == (isKept ? "other words" : nil))
    }

    @Test func nodeKeepsItsStanding() {
        let status = { (state: NodeState, reason: NodeReason) in
            var status = NodeStatus(state: state, message: "other words")
            status.reason = reason
            return status
        }
        #expect(status(.down, .left).hasLeft && !status(.down, .joined).hasLeft)
        #expect(status(.unknown, .daemonStopped).isStopped && status(.unknown, .leaderChanged).isDoubted)
    }
}

extension TaskStatus {
    fileprivate static func withoutReason(_ status: TaskStatus) -> TaskStatus {
        var status = status
        status.reason = nil
        return status
    }
}
