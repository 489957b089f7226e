import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Updates that wait after some tasks for somebody to promote them.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct CanaryTests {
    private func web(_ canaries: Int = 1, replicas: UInt64 = 3, action: String? = nil) throws -> UpdatedService {
        try UpdatedService(
            .replicated(replicas), labels: [Label.canary.name: "\(canaries)"],
            update: UpdateConfig(parallelism: 1, failureAction: action))
    }

    @Test func anUpdateWaitsForItsPromotion() throws {
        var web = try web()
        let before = Set(web.world.running("web").map(\.id))
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2"])
        let status = try #require(try web.service.updateStatus)
        #expect(status.state == "paused" && status.awaitsPromotion == true)
        #expect(status.message?.contains("clusterctl service promote web") == true)
        #expect(status.message?.contains("clusterctl service rollback web") == true)
        #expect(before.intersection(web.world.running("web").map(\.id)).count == 2)

        try web.promote()
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:2"])
        #expect(web.state == "completed")
        // Nothing is left to promote.
        #expect(throws: Refusal.self) { try web.promote() }
    }

    @Test func aRollbackReplacesTheCanaryAlone() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        let others = Set(web.tasks("bb:1").map(\.id))
        try web.rollBack()
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:1"] && web.state == "rollback_completed")
        #expect(others.isSubset(of: web.world.running("web").map(\.id)))
    }

    /// Otherwise an update that waits would go on by every failure and every lost node.
    @Test func tasksThatEndMeanwhileAreFollowedByTheSameVersion() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        try web.fail(web.tasks("bb:1").first)
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2"])
        try web.fail(web.tasks("bb:2").first)
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2"])
        try web.world.change(Node.self, "node1") { $0.spec.availability = .drain }
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2"])
    }

    @Test func slotThatHasLostItsCanaryKeepsTheFormerVersionOnceAnotherSlotIsTheCanary() throws {
        var web = try web(replicas: 2)
        let old = web.tasks("bb:1").sorted { $0.slot ?? 0 < $1.slot ?? 0 }
        try web.deploy("bb:2")
        try web.world.reconcile()
        let canary = try #require(web.world.snapshot.tasks(ofService: "web").first { $0.spec != old[0].spec })
        try #require(canary.slot == 1)
        // The loss of a node with the canary and the task of slot 2 stops both.
        for task in [canary, old[1]] { try web.world.change(ClusterTask.self, task.id) { $0.desiredState = .shutdown } }
        try web.world.settle()
        try #require(web.tasks("bb:2").map(\.slot) == [2])
        try web.fail(old[0])
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:2"])
    }

    @Test(arguments: [ServiceMode.replicated(2), .global])
    func theOnlyTaskBesideACanaryIsFollowedByItsOwnVersion(mode: ServiceMode) throws {
        var web = try UpdatedService(mode, labels: [Label.canary.name: "1"], nodes: 2)
        try web.deploy("bb:2")
        try web.world.settle()
        try web.fail(web.tasks("bb:1").first)
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:2"])
        try web.promote()
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2"])
    }

    /// scenarios.md, Updates and rollbacks: a canary was healthy and dies before its promotion.
    @Test func canariesThatDiedAreNotPromoted() throws {
        var web = try web(2, replicas: 4)
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2", "bb:2"])
        try web.fail(web.tasks("bb:2").first)
        let refusal = #expect(throws: Refusal.self) { try web.promote() }
        #expect(refusal?.description.contains("1 of 2 canaries") == true)
        try web.world.settle()
        // The failure was before the promotion, and does not count after it.
        try web.promote()
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:2", "bb:2"] && web.state == "completed")
    }

    /// The same: a canary cannot start at all.
    @Test(arguments: ["rollback", "pause"]) func aCanaryThatFailsFollowsTheFailureAction(action: String) throws {
        var web = try web(action: action)
        let before = Set(web.world.running("web").map(\.id))
        web.world.broken = ["bb:2"]
        try web.deploy("bb:2")
        try web.until("the end") { ["paused", "rollback_completed"].contains($0.state) }
        #expect(web.state == (action == "rollback" ? "rollback_completed" : "paused"))
        #expect(try web.service.updateStatus?.awaitsPromotion == nil)
        #expect(before.intersection(web.world.running("web").map(\.id)).count == 2)
        #expect(throws: Refusal.self) { try web.promote() }
        if action == "rollback" { #expect(web.images == ["bb:1", "bb:1", "bb:1"]) }
    }

    @Test func aCanaryThatFailsWhileItWaitsTakesItsVersionBack() throws {
        var web = try web(action: "rollback")
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.state == "paused")
        try web.fail(web.tasks("bb:2").first)
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:1"] && web.state == "rollback_completed")
    }

    /// The same: going back to a version known good skips the canary stage.
    @Test func aVersionThatWorkedNeedsNoCanary() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        try web.promote()
        try web.world.settle()
        try web.rollBack()
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:1"])
        // Also where somebody writes it down again.
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:2"])
        // One that nobody promoted has not proved itself.
        try web.deploy("bb:3")
        try web.world.settle()
        try web.rollBack()
        try web.world.settle()
        try web.rollBack(to: 5)
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:3"])
    }

    /// scenarios.md, Updates and rollbacks, 14: the number of replicas changes during a canary deployment.
    @Test func scalingKeepsTheCanaries() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        for (replicas, images) in [(5, ["bb:1", "bb:1", "bb:1", "bb:1", "bb:2"]), (2, ["bb:1", "bb:2"])] {
            try web.scale(to: UInt64(replicas))
            try web.world.settle()
            #expect(web.images == images && web.state == "paused")
        }
        try web.promote()
        try web.scale(to: 3)
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:2"])
    }

    @Test func aNewVersionTakesThePlaceOfACanary() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        try web.deploy("bb:3")
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:3"])
    }

    @Test func aGlobalServiceHasCanariesToo() throws {
        var web = try UpdatedService(.global, labels: [Label.canary.name: "1"])
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2"] && web.state == "paused")
        try web.promote()
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:2"] && web.state == "completed")
    }

    /// Then there is nothing to wait for.
    @Test func asManyCanariesAsTasksAreTheWholeUpdate() throws {
        var web = try web(5)
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2", "bb:2"] && web.state == "completed")
    }
}
