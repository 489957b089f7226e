import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Scaling changes the number of replicas and nothing else about an update.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ScalingDuringUpdateTests {
    @Test(arguments: [true, false]) func aTaskThatFailsAfterAChangeStillRollsTheUpdateBack(scales: Bool) throws {
        var web = try UpdatedService(.replicated(2), update: UpdateConfig(failureAction: "rollback"))
        try web.deploy("bb:2")
        try web.until("the first task") { !$0.tasks("bb:2").isEmpty }
        let first = web.tasks("bb:2").first
        try web.world.stepAgents()
        if scales { try web.scale(to: 3) } else { try web.update { $0.labels?["team"] = "shop" } }
        try web.fail(first)
        try web.world.settle()
        #expect(web.state == "rollback_completed")
        #expect(web.images == Array(repeating: "bb:1", count: scales ? 3 : 2))
    }

    @Test func scalingKeepsARollbackGoing() throws {
        var web = try UpdatedService()
        try web.deploy("bb:2")
        try web.world.settle()
        try web.rollBack()
        try web.scale(to: 4)
        try web.world.settle()
        #expect(web.state == "rollback_completed" && web.images == Array(repeating: "bb:1", count: 4))
    }

    @Test func aPausedUpdateIsResumedByAnUpdateButNotByScaling() throws {
        var web = try UpdatedService(.replicated(4))
        web.world.missing = ["bb:2"]
        try web.deploy("bb:2")
        try web.world.settle()
        web.world.missing = []
        try web.scale(to: 3)
        try web.world.settle()
        #expect(web.state == "paused" && web.images == ["bb:1", "bb:1", "bb:1"])
        try web.update { _ in }
        try web.world.settle()
        #expect(web.state == "completed" && web.images == ["bb:2", "bb:2", "bb:2"])
    }

    @Test(arguments: [0, 1] as [UInt64], [true, false])
    func scalingDownAndUpPromotesNoCanary(low: UInt64, isWaiting: Bool) throws {
        var web = try UpdatedService(labels: [Label.canary.name: "1"])
        try web.deploy("bb:2")
        try web.until("the canary") { isWaiting ? $0.state == "paused" : !$0.tasks("bb:2").isEmpty }
        try web.scale(to: low)
        try web.world.settle()
        #expect(web.images == Array(repeating: "bb:1", count: Int(low)))
        try web.scale(to: 3)
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:2"])
        #expect(try web.service.updateStatus?.message?.hasPrefix("1 of 3 tasks") == true)
        try web.promote()
        try web.world.settle()
        #expect(web.state == "completed" && web.images == ["bb:2", "bb:2", "bb:2"])
    }

    @Test func aCanaryThatFailsAfterScalingStillRollsBack() throws {
        var web = try UpdatedService(labels: [Label.canary.name: "1"], update: UpdateConfig(failureAction: "rollback"))
        try web.deploy("bb:2")
        try web.world.settle()
        try web.scale(to: 4)
        try web.world.settle()
        #expect(try web.service.updateStatus?.message?.hasPrefix("1 of 4 tasks") == true)
        try web.fail(web.tasks("bb:2").first)
        try web.world.settle()
        #expect(web.state == "rollback_completed" && web.images == Array(repeating: "bb:1", count: 4))
    }

    @Test(arguments: ["0", "3"]) func anotherNumberOfCanariesEndsTheWait(canaries: String) throws {
        var web = try UpdatedService(labels: [Label.canary.name: "1"])
        try web.deploy("bb:2")
        try web.world.settle()
        try web.update { $0.labels?[Label.canary.name] = canaries }
        try web.world.settle()
        #expect(web.state == "completed" && web.images == ["bb:2", "bb:2", "bb:2"])
    }
}
