import DockerAPI
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// What a plan says is what the update then does.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct UpdateRehearsalTests {
    private func plan(_ web: UpdatedService, _ change: (inout ServiceSpec) -> Void) throws -> ServicePlan {
        let service = try web.service
        var spec = service.spec
        change(&spec)
        let rules = ServiceRules(view: try AccessView(web.world.snapshot, tokenID: nil))
        return UpdateRehearsal(
            try rules.change(service, to: spec), after: service, in: web.world.snapshot, at: web.world.now
        ).plan()
    }

    /// scenarios.md, Updates and rollbacks: the same settings again.
    @Test func anUnchangedServiceHasNothingToDo() throws {
        let web = try UpdatedService()
        let plan = try plan(web) { $0.taskTemplate.forceUpdate = 0 }
        #expect(plan.steps.map(\.action) == [.stay, .stay, .stay] && plan.warnings.isEmpty)
    }

    @Test(arguments: ["stop-first", "start-first"]) func anUpdateReplacesEveryTask(order: String) throws {
        let web = try UpdatedService(update: UpdateConfig(order: order))
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        #expect(plan.steps.map(\.action) == [.replace, .replace, .replace])
        #expect(plan.steps.allSatisfy { $0.node != nil && $0.formerNode != nil && $0.afterPromotion == nil })
    }

    @Test(arguments: [4, 5, 7], ["stop-first", "start-first"])
    func aPlanNamesTheNodesThatTheUpdateTakes(nodes: Int, order: String) throws {
        var web = try UpdatedService(update: UpdateConfig(order: order), nodes: nodes)
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try web.deploy("bb:2")
        try web.world.settle()
        let taken = web.tasks("bb:2").sorted { $0.slot ?? 0 < $1.slot ?? 0 }.map { task in
            task.nodeID.flatMap { web.world.snapshot.get(Node.self, $0) }?.description.hostname
        }
        #expect(taken.count == 3 && plan.steps.map(\.node) == taken)
    }

    @Test func scalingShowsWhatComesAndGoes() throws {
        let web = try UpdatedService()
        let more = try plan(web) { $0.mode = .replicated(5) }
        #expect(more.steps.map(\.action) == [.create, .create, .stay, .stay, .stay])
        let fewer = try plan(web) { $0.mode = .replicated(1) }
        #expect(fewer.steps.map(\.action).sorted { $0.rawValue < $1.rawValue } == [.stay, .stop, .stop])
    }

    @Test func aTaskMovesWhoseNodeNoLongerFits() throws {
        let web = try UpdatedService()
        let plan = try plan(web) { $0.taskTemplate.placement = Placement(constraints: ["node.hostname!=node1"]) }
        let moved = plan.steps.filter { $0.action != .stay }
        #expect(moved.count == 1 && moved.first?.formerNode == "node1" && moved.first?.node != "node1")
        #expect(moved.first?.reason?.contains("constraints") == true)
    }

    @Test func aTaskThatFitsNowhereSaysWhy() throws {
        let web = try UpdatedService(.replicated(1))
        let plan = try plan(web) {
            $0.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 64 << 30))
        }
        #expect(plan.steps.map(\.action) == [.wait])
        #expect(plan.steps.first?.reason?.isEmpty == false)
    }

    @Test func stepsAfterPromotionAreMarked() throws {
        let web = try UpdatedService(labels: [Label.canary.name: "1"])
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        #expect(plan.steps.map(\.action) == [.replace, .replace, .replace])
        #expect(plan.steps.map(\.afterPromotion) == [nil, true, true])
    }

    @Test func aBlueGreenUpdateIsPlannedToo() throws {
        let web = try UpdatedService(labels: [Label.updateStrategy.name: "blue-green"])
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        #expect(plan.steps.map(\.action) == [.replace, .replace, .replace])
    }

    @Test func aLargeServiceIsPlannedInTime() throws {
        let web = try UpdatedService(.replicated(100))
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        #expect(plan.steps.count == 100 && plan.steps.allSatisfy { $0.action == .replace })
    }

    /// The same: health needs longer than the update watches.
    @Test func aPlanWarnsOfAMonitorThatIsTooShort() throws {
        let web = try UpdatedService()
        let plan = try plan(web) { spec in
            spec.taskTemplate.containerSpec?.healthcheck = HealthCheck(
                test: ["CMD", "true"], interval: 30_000_000_000, startPeriod: 10_000_000_000, retries: 3)
        }
        #expect(plan.warnings.count == 1)
        #expect(plan.warnings.first?.contains("5 s") == true && plan.warnings.first?.contains("90 s") == true)
    }

    @Test(arguments: [(1, "pause", false), (1, "rollback", true), (3, "pause", true), (3, "continue", false)])
    func aShortMonitorIsWarnedOfOnlyWhereItMatters(replicas: Int, action: String, warns: Bool) throws {
        let web = try UpdatedService(
            .replicated(UInt64(replicas)), labels: [StackLabel.name: "shop"],
            update: UpdateConfig(failureAction: action))
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.healthcheck = HealthCheck(test: ["CMD", "true"]) }
        #expect(plan.warnings.map { $0.contains("Set deploy.update_config.monitor to 90s") } == (warns ? [true] : []))
    }

    @Test func aPlanShowsTheTasksThatAreDisplaced() throws {
        var web = try UpdatedService(.replicated(1), nodes: 1)
        try web.world.add("batch", memory: 6)
        try web.world.settle()
        let plan = try plan(web) {
            $0.labels = ["martlet.priority": "80"]
            $0.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 4 << 30))
        }
        #expect(
            plan.steps == [
                .init(.stop, "batch.1", node: "node1", reason: "displaced by web.1, priority 80 over 50"),
                .init(.replace, "web.1", node: "node1", formerNode: "node1"),
            ])
    }

    @Test func aPlanShowsSidecarsThatAreReplaced() throws {
        var web = try UpdatedService(.replicated(2))
        try web.world.add("proxy", labels: ["martlet.group": "web"])
        try web.world.settle()
        let changed = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        #expect(changed.steps.map(\.task) == ["web.1", "proxy.1", "web.2", "proxy.2"])
        #expect(changed.steps.allSatisfy { $0.action == .replace })
        #expect(try plan(web) { _ in }.steps.map(\.task) == ["web.1", "web.2"])
    }

    @Test func aGlobalServiceThatMatchesNoNodeSaysSo() throws {
        let web = try UpdatedService(.global, nodes: 1)
        let plan = try plan(web) { $0.taskTemplate.placement = Placement(constraints: ["node.labels.zone==x"]) }
        #expect(
            plan.steps.last
                == .init(.wait, "web", reason: "no available node matches its placement: node.labels.zone==x"))
    }

    @Test(arguments: [(2, 0), (3, 1), (5, 1)]) func canariesForAllReplicasAreWarnedOf(canaries: Int, warnings: Int)
        throws
    {
        let web = try UpdatedService(labels: [Label.canary.name: "\(canaries)"])
        let plan = try plan(web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        #expect(plan.warnings.count { $0.contains("does not wait for 'clusterctl service promote'") } == warnings)
    }
}
