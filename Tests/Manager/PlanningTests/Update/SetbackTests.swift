import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Updates that tolerate failures go on with the next slot, and always end.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SetbackTests {
    private func broken(_ update: UpdateConfig, labels: [String: String] = [:]) throws -> UpdatedService {
        var web = try UpdatedService(labels: labels, update: update)
        web.world.broken = ["bb:2"]
        try web.deploy("bb:2")
        return web
    }

    private func triedSlots(_ web: UpdatedService) -> Set<Int> {
        Set(
            web.world.snapshot.tasks(ofService: "web").filter { $0.spec.containerSpec?.image == "bb:2" }.compactMap(
                \.slot))
    }

    @Test(arguments: [("start-first", 3), ("stop-first", 1)])
    func theSecondFailingSlotExceedsTheRatio(order: String, oldTasks: Int) throws {
        var web = try broken(UpdateConfig(parallelism: 1, maxFailureRatio: 0.5, order: order))
        let before = Set(web.tasks("bb:1").map(\.id))
        try web.until("the pause") { $0.state == "paused" }
        #expect(triedSlots(web) == [1, 2])
        #expect(try web.service.updateStatus?.message?.contains("due to failure") == true)
        #expect(before.intersection(web.tasks("bb:1").map(\.id)).count == oldTasks)
    }

    @Test(arguments: [("start-first", 3), ("stop-first", 0)])
    func anUpdateThatContinuesTriesAllSlotsAndThenPauses(order: String, oldTasks: Int) throws {
        var web = try broken(UpdateConfig(parallelism: 1, failureAction: "continue", order: order))
        let before = Set(web.tasks("bb:1").map(\.id))
        try web.until("the pause") { $0.state == "paused" }
        #expect(triedSlots(web) == [1, 2, 3])
        #expect(try web.service.updateStatus?.message?.contains("3 of 3 new tasks did not stay running") == true)
        #expect(before.intersection(web.tasks("bb:1").map(\.id)).count == oldTasks)
    }

    @Test(arguments: ["start-first", "stop-first"]) func aSlotThatFailsOnceIsUpdatedInTheEnd(order: String) throws {
        var web = try broken(UpdateConfig(parallelism: 1, maxFailureRatio: 0.5, order: order))
        try web.until("the second slot") { triedSlots($0).count == 2 }
        web.world.broken = []
        try web.world.settle()
        #expect(web.state == "completed" && web.images == ["bb:2", "bb:2", "bb:2"])
    }

    @Test(arguments: ["start-first", "stop-first"]) func theDelayAlsoFollowsAFailure(order: String) throws {
        var web = try broken(
            UpdateConfig(parallelism: 1, delay: 60_000_000_000, failureAction: "continue", order: order))
        let begin = web.world.elapsed
        try web.until("the second slot") { triedSlots($0).count == 2 }
        #expect(web.world.elapsed - begin >= .seconds(60))
    }

    @Test func aFailingCanaryKeepsTheVersionFromOtherSlots() throws {
        var web = try broken(
            UpdateConfig(failureAction: "continue", order: "start-first"), labels: [Label.canary.name: "1"])
        try web.until("the pause") { $0.state == "paused" }
        #expect(triedSlots(web) == [1] && web.images == ["bb:1", "bb:1", "bb:1"])
        #expect(try web.service.updateStatus?.awaitsPromotion != true)
    }

    @Test func aBlueGreenUpdateThatKeepsFailingPauses() throws {
        var web = try broken(UpdateConfig(failureAction: "continue"), labels: [Label.updateStrategy.name: "blue-green"])
        try web.until("the pause") { $0.state == "paused" }
        #expect(web.answering == ["bb:1", "bb:1", "bb:1"])
    }
}
