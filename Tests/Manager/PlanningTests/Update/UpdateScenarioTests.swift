import DockerAPI
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Failures that other systems had: rows of scenarios.md, Updates and rollbacks.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct UpdateScenarioTests {
    @Test func aVersionThatNeverStartsTouchesNoOldTaskWhereNewOnesStartFirst() throws {
        var web = try UpdatedService(
            update: UpdateConfig(parallelism: 0, failureAction: "rollback", order: "start-first"))
        let before = web.world.running("web").map(\.id).sorted()
        web.world.broken = ["bb:2"]
        try web.deploy("bb:2")
        try web.until("the rollback") {
            $0.state == "rollback_completed"
        } check: {
            #expect($0.tasks("bb:1").map(\.id).sorted() == before)
        }
        #expect(web.images == ["bb:1", "bb:1", "bb:1"])
    }

    @Test func aTaskThatDiesInTheDelayFailsTheUpdate() throws {
        var web = try UpdatedService(
            update: UpdateConfig(
                parallelism: 1, delay: 10_000_000_000, failureAction: "rollback", monitor: 5_000_000_000))
        try web.deploy("bb:2")
        try web.until("the first task") { !$0.tasks("bb:2").isEmpty }
        let begin = web.world.elapsed
        while web.world.elapsed < begin + .seconds(7) {
            try web.world.reconcile()
            try web.world.stepAgents()
        }
        #expect(web.images.count { $0 == "bb:2" } == 1, "the next one waits for the delay")
        try web.fail(web.tasks("bb:2").first)
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:1"] && web.state == "rollback_completed")
    }

    /// It reports the end of its tasks after its restart, when they have successors.
    @Test func aNodeThatRestartsDoesNotFailTheUpdate() throws {
        var web = try UpdatedService(update: UpdateConfig(parallelism: 1, delay: 10_000_000_000))
        try web.deploy("bb:2")
        try web.until("the first task") { !$0.tasks("bb:2").isEmpty }
        let lost = try #require(web.tasks("bb:2").first)
        let node = try #require(lost.nodeID)
        try web.world.stop(node)
        try web.until("its successor") { web in
            web.tasks("bb:2").contains { $0.slot == lost.slot && $0.id != lost.id }
        }
        #expect(web.state == "updating")
        try web.world.restart(node)
        try web.fail(lost)
        try web.world.settle()
        #expect(web.state == "completed")
    }

    /// A global service has no successor elsewhere, and a quick reboot is not noticed otherwise.
    @Test(arguments: [ServiceMode.global, .replicated(3)]) func aTaskThatARebootEndsDoesNotFailTheUpdate(
        mode: ServiceMode
    ) throws {
        var web = try UpdatedService(
            mode, update: UpdateConfig(parallelism: 1, delay: 10_000_000_000, failureAction: "rollback"))
        try web.deploy("bb:2")
        try web.until("the first task") { !$0.tasks("bb:2").isEmpty }
        let (lost, now) = (try #require(web.tasks("bb:2").first), web.world.now)
        try web.world.change(ClusterTask.self, lost.id) {
            $0.status = TaskStatus(
                timestamp: now, state: .failed, error: "task: non-zero exit (137): \(LostContainer.byReboot)")
            $0.status.reason = .lost
        }
        try web.world.settle()
        #expect(web.state == "completed")
        #expect(web.images == ["bb:2", "bb:2", "bb:2"])
    }

    /// Its task may fail for a reason that is the node's own.
    @Test func aNodeThatReturnsAfterTheUpdateDoesNotTakeItBack() throws {
        var web = try UpdatedService(.global, update: UpdateConfig(failureAction: "rollback"))
        try web.world.stop("node3")
        try web.deploy("bb:2")
        try web.world.settle()
        #expect(web.state == "completed")
        try web.world.restart("node3")
        var late: ClusterTask?
        while late == nil {
            try web.world.reconcile()
            late = web.world.snapshot.tasks(onNode: "node3").first { $0.spec.containerSpec?.image == "bb:2" }
        }
        try web.fail(late)
        try web.world.settle()
        // The new task failed before it was prepared, so that node keeps its old one.
        #expect(web.state == "paused" && web.images == ["bb:1", "bb:2", "bb:2"])
    }

    @Test func anUpdateIsNotCompleteBeforeAllTasksWereHealthy() throws {
        var web = try UpdatedService(.replicated(1), update: UpdateConfig(monitor: 5_000_000_000))
        web.world.unhealthy = ["bb:2"]
        try web.deploy("bb:2")
        let begin = web.world.elapsed
        while web.world.elapsed < begin + .seconds(100) {
            try web.world.reconcile()
            try web.world.stepAgents()
            #expect(web.state != "completed")
        }
        web.world.unhealthy = []
        try web.world.settle()
        #expect(web.state == "completed")
    }

    @Test func scalingTouchesNoOtherTask() throws {
        var web = try UpdatedService(.replicated(2))
        let before = Set(web.world.running("web").map(\.id))
        try web.scale(to: 3)
        try web.world.settle()
        #expect(web.images.count == 3 && before.isSubset(of: web.world.running("web").map(\.id)))
    }

    @Test func theSameImageUnderAnotherTagRestartsNothing() throws {
        var web = try UpdatedService()
        try web.deploy("bb:1@sha256:aa")
        try web.world.settle()
        let before = web.world.running("web").map(\.id)
        try web.deploy("bb:latest@sha256:aa")
        try web.world.settle()
        #expect(web.world.running("web").map(\.id) == before)
        try web.deploy("bb:latest@sha256:bb")
        try web.world.settle()
        #expect(web.images == Array(repeating: "bb:latest@sha256:bb", count: 3))
    }

    /// A change of the constraints takes tasks away one after the other, like every update.
    @Test func newConstraintsDoNotStopAllTasksAtOnce() throws {
        var web = try UpdatedService(nodes: 4)
        let nodes = Set(web.world.running("web").compactMap(\.nodeID))
        let free = try #require(web.world.machines.keys.first { !nodes.contains($0) })
        try web.update { $0.taskTemplate.placement = Placement(constraints: ["node.hostname==\(free)"]) }
        try web.until("the update") {
            $0.state == "completed"
        } check: {
            #expect($0.images.count >= 2)
        }
        #expect(Set(web.world.running("web").compactMap(\.nodeID)) == [free])
    }

    @Test func aServiceDoesNotReturnToANetworkThatWasRemoved() throws {
        var web = try UpdatedService()
        try web.update { $0.taskTemplate.networks = nil }
        try web.world.settle()
        try web.world.commit { $0.delete(Network.self, "appnet") }
        #expect(throws: Refusal.self) { try web.rollBack() }
    }

    @Test func anUpdateThatFailsPausesWhereTheFormerNetworkWasRemoved() throws {
        var web = try UpdatedService(.replicated(1), update: UpdateConfig(failureAction: "rollback"))
        web.world.broken = ["bb:2"]
        try web.update { spec in
            spec.taskTemplate.networks = nil
            spec.taskTemplate.containerSpec?.image = "bb:2"
        }
        try web.until("the end of the former task") { web in
            web.world.snapshot.tasks(ofService: "web").allSatisfy {
                $0.status.state.isTerminal || $0.spec.containerSpec?.image == "bb:2"
            }
        }
        try web.world.commit { $0.delete(Network.self, "appnet") }
        try web.world.settle()
        #expect(web.state == "paused")
        #expect(web.world.snapshot.get(Service.self, "web")?.spec.taskTemplate.containerSpec?.image == "bb:2")
    }

    /// As in SwarmKit, which restores the former spec and then reads its rollback settings.
    @Test(arguments: [
        (UpdateConfig(), 1), (UpdateConfig(maxFailureRatio: 0.5), 2), (UpdateConfig(failureAction: "continue"), 3),
    ])
    func aFailingRollbackFollowsTheSettingsOfTheVersionThatItReturnsTo(config: UpdateConfig, triedSlots: Int) throws {
        var web = try UpdatedService()
        try web.update { $0.rollbackConfig = config }
        try web.update { spec in
            spec.taskTemplate.containerSpec?.image = "bb:2"
            spec.rollbackConfig = UpdateConfig(parallelism: 0)
        }
        try web.world.settle()
        web.world.broken = ["bb:1"]
        try web.rollBack()
        try web.until("the pause") { $0.state == "rollback_paused" }
        #expect(web.tasks("bb:2").count == 3 - triedSlots)
    }

    @Test func aRollbackHasItsOwnSettings() throws {
        var web = try UpdatedService(update: UpdateConfig(parallelism: 1))
        try web.update { $0.rollbackConfig = UpdateConfig(parallelism: 0) }
        try web.deploy("bb:2")
        try web.world.settle()
        try web.rollBack()
        try web.world.reconcile()
        let new = web.world.snapshot.tasks(ofService: "web").filter { $0.desiredState == .ready }
        #expect(new.count == 3, "all at once")
        try web.world.settle()
        #expect(web.images == ["bb:1", "bb:1", "bb:1"])
    }
}
