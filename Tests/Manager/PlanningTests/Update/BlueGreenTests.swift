import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Updates that start all new tasks beside the former ones and then move the requests at once.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BlueGreenTests {
    private static let (old, new) = (["bb:1", "bb:1", "bb:1"], ["bb:2", "bb:2", "bb:2"])

    private func web(_ mode: ServiceMode = .replicated(3), action: String? = nil) throws -> UpdatedService {
        try UpdatedService(
            mode, labels: [Label.updateStrategy.name: "blue-green"], update: UpdateConfig(failureAction: action))
    }

    /// Every state of the cluster has either all tasks of one version answer or all of the other.
    private func checkWhole(_ web: UpdatedService) {
        #expect(web.answering == Self.old || web.answering == Self.new)
    }

    /// scenarios.md, Updates and rollbacks, 5: no request is lost in an update.
    @Test(arguments: [ServiceMode.replicated(3), .global]) func requestsMoveAtOnce(mode: ServiceMode) throws {
        var web = try web(mode)
        let former = Set(web.world.running("web").map(\.id))
        try web.deploy("bb:2")
        try web.until("the update") {
            $0.state == "completed"
        } check: {
            checkWhole($0)
        }
        #expect(web.answering == Self.new)
        #expect(web.tasks("bb:1").count == 3, "they stay for a rollback")

        let moved = web.world.elapsed
        try web.rollBack()
        try web.until("the rollback") {
            $0.state == "rollback_completed"
        } check: {
            checkWhole($0)
        }
        #expect(web.answering == Self.old && web.world.elapsed - moved < .seconds(3))
        #expect(Set(web.tasks("bb:1").map(\.id)) == former, "no task had to start")
        try web.world.settle()
        #expect(web.images == Self.old)
        #expect(try web.service.serving == nil)
    }

    @Test func theFormerTasksStopAfterAWhile() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.images == Self.old + Self.new)
        web.world.elapsed += .seconds(600)
        try web.until("their end") {
            $0.images == Self.new
        } check: {
            #expect($0.answering == Self.new)
        }
        try web.world.settle()
        #expect(try web.service.serving == nil)
        // Then a rollback starts them anew, beside the others.
        try web.rollBack()
        try web.until("the rollback") {
            $0.state == "rollback_completed"
        } check: {
            checkWhole($0)
        }
        #expect(web.answering == Self.old)
    }

    @Test func aVersionThatFailsNeverAnswers() throws {
        var web = try web(action: "rollback")
        let former = Set(web.world.running("web").map(\.id))
        web.world.broken = ["bb:2"]
        try web.deploy("bb:2")
        try web.until("the rollback") {
            $0.state == "rollback_completed"
        } check: {
            #expect($0.answering == Self.old)
        }
        #expect(Set(web.world.running("web").map(\.id)) == former)
    }

    @Test func aTaskThatEndsMeanwhileIsFollowedByTheSameVersion() throws {
        var web = try web()
        web.world.unhealthy = ["bb:2"]
        try web.deploy("bb:2")
        try web.world.settle(limit: 20)
        try web.fail(web.tasks("bb:1").first)
        try web.world.settle()
        #expect(web.answering == Self.old)
        web.world.unhealthy = []
        try web.world.settle()
        #expect(web.answering == Self.new)
        // One of those that answer is replaced although its slot still has the former task.
        try web.fail(web.tasks("bb:2").first)
        try web.world.settle()
        #expect(web.answering == Self.new)
    }

    @Test func aThirdVersionTakesOverFromWhichAnswers() throws {
        var web = try web()
        web.world.unhealthy = ["bb:2"]
        try web.deploy("bb:2")
        try web.world.settle(limit: 20)
        try web.deploy("bb:3")
        try web.until("the third") {
            $0.state == "completed"
        } check: {
            #expect($0.answering == Self.old || $0.answering == ["bb:3", "bb:3", "bb:3"])
        }
        // While the first is still kept.
        try web.deploy("bb:4")
        try web.until("the fourth") {
            $0.state == "completed"
        } check: {
            #expect([["bb:3", "bb:3", "bb:3"], ["bb:4", "bb:4", "bb:4"]].contains($0.answering))
        }
        try web.world.settle()
        #expect(web.images == ["bb:3", "bb:3", "bb:3", "bb:4", "bb:4", "bb:4"])
    }

    @Test func scalingWorksAtAnyTime() throws {
        var web = try web()
        web.world.unhealthy = ["bb:2"]
        try web.deploy("bb:2")
        try web.world.settle(limit: 20)
        try web.scale(to: 4)
        try web.world.settle()
        #expect(web.answering == Self.old + ["bb:1"])
        web.world.unhealthy = []
        try web.world.settle()
        #expect(web.answering == Self.new + ["bb:2"])
        try web.scale(to: 2)
        try web.world.settle()
        #expect(web.answering == ["bb:2", "bb:2"])
        try web.scale(to: 0)
        try web.world.settle()
        try web.scale(to: 1)
        try web.world.settle()
        #expect(web.answering == ["bb:2"])
    }

    /// Tasks that need not change go on, so that there are no two sides.
    @Test func aChangeThatConcernsSomeTasksGoesOneByOne() throws {
        var web = try web()
        let before = Set(web.world.running("web").map(\.id))
        try web.update { $0.taskTemplate.placement = Placement(constraints: ["node.hostname!=node1"]) }
        try web.world.settle()
        #expect(web.answering == Self.old && web.state == "completed")
        #expect(before.intersection(web.world.running("web").map(\.id)).count == 2)
    }

    @Test func tasksOnStandbyAreNoneOfTheService() throws {
        var web = try web()
        try web.deploy("bb:2")
        try web.world.settle()
        let service = try web.service
        #expect(web.tasks("bb:1").allSatisfy { !service.serves($0) } && web.tasks("bb:2").allSatisfy(service.serves))
    }
}
