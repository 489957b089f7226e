import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

struct RebootHoldsTests {
    /// The stack `shop` has a database with a volume and a pinned task on `node2`, which has been shut down.
    private func rebootingCluster(byCommand: Bool = false, afterDrain: Bool = false) throws -> WatchedWorld {
        var cluster = try WatchedWorld()
        cluster.world = try World.withDatabase(labels: [StackLabel.name: "shop"])
        try cluster.turnOffReminder()
        try cluster.world.deploy("pinned", volumes: [], on: "node.hostname==node2")
        if afterDrain { try cluster.world.set("node2", .drain) }
        try cluster.run(seconds: 70)
        if afterDrain { cluster.world.elapsed += .seconds(3600) }
        try cluster.world.change(Node.self, "node2") { node in
            node.isShuttingDown = true
            node.problem = "its host was told to shut down"
            if byCommand {
                (node.spec.availability, node.spec.labels) = (.drain, [Label.availabilityAfterReboot.name: "active"])
            }
        }
        try cluster.run(seconds: 20)
        try #require(cluster.world.running("db").isEmpty)
        try cluster.set("node2", .down)
        return cluster
    }

    private func boot(_ cluster: inout WatchedWorld) throws {
        try cluster.world.change(Node.self, "node2") { node in
            node.isShuttingDown = nil
            node.problem = nil
        }
        try cluster.set("node2", .ready)
    }

    @Test(arguments: [false, true]) func aRebootRaisesNothing(hasNewLeader: Bool) throws {
        var cluster = try rebootingCluster()
        try cluster.run(seconds: 120)
        #expect(
            cluster.world.waits("db") == [
                "waiting for volume data on node node2: its host was shut down. The task starts when the host is back"
            ])
        if hasNewLeader { try cluster.changeLeader() }
        try boot(&cluster)
        #expect(cluster.list().isEmpty, "before the planners have seen the node")
        try cluster.run(seconds: 90)
        #expect(cluster.raised.isEmpty && cluster.world.nodes("db") == ["node2"])
    }

    @Test func theWaitBeginsWithTheShutdownAndNotWithAnEarlierDrain() throws {
        var cluster = try rebootingCluster(afterDrain: true)
        try cluster.run(seconds: 120)
        #expect(cluster.raised.isEmpty)
    }

    @Test(arguments: [false, true]) func aHostThatStaysAwayRaisesItsAlerts(byCommand: Bool) throws {
        var cluster = try rebootingCluster(byCommand: byCommand)
        try cluster.run(seconds: 240)
        #expect(cluster.raised.isEmpty)
        try cluster.run(seconds: 70)
        #expect(
            cluster.list().sorted() == [
                "critical node-down node2", "critical service-degraded db", "critical service-degraded pinned",
            ])
    }

    @Test func aShorterLimitAppliesToARebootThatIsUnderWay() throws {
        var cluster = try rebootingCluster()
        try cluster.run(seconds: 100)
        try cluster.world.change(Node.self, "node2") { $0.spec.labels = ["martlet.alert.node-down.reboot": "20s"] }
        try cluster.run(seconds: 10)
        #expect(cluster.list().contains("critical service-degraded db"))
    }

    @Test func onlyTheStackOfTheWaitingTaskIsHeldAndOnlyUntilSoonAfterTheReboot() throws {
        var cluster = try rebootingCluster()
        cluster.world.broken = ["bb:2"]
        for (name, stack) in [("web", "shop"), ("blog", "blog")] {
            try cluster.world.add(name, labels: [StackLabel.name: stack]) {
                $0.taskTemplate.containerSpec?.image = "bb:2"
            }
        }
        try cluster.run(seconds: 90)
        #expect(cluster.list() == ["critical service-restarting blog"])
        try boot(&cluster)
        try cluster.run(seconds: 30)
        #expect(cluster.raised.count == 1)
        try cluster.run(seconds: 60)
        #expect(cluster.list().contains("critical service-restarting web"))
    }

    @Test func aManagerMayRegisterBeforeTheLeaderReachesItAgain() throws {
        var cluster = try rebootingCluster()
        cluster.members = (1...3).map {
            GroupMember(place: UInt64($0), nodeID: "node\($0)", address: "", isReachable: $0 != 2)
        }
        try cluster.run(seconds: 60)
        try boot(&cluster)
        try cluster.run(seconds: 20)
        #expect(cluster.raised.isEmpty)
        try cluster.run(seconds: 60)
        #expect(cluster.list() == ["critical quorum-at-risk node2"])
    }
}
