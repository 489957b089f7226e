import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

@Suite(.timeLimit(.minutes(10))) struct JobTimeLimitTests {
    /// A job whose tasks never end.
    private func world(_ labels: [String: String]) throws -> World {
        var world = try World(seed: 55, nodes: 1)
        let spec = ServiceSpec(
            name: "job", labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")),
            mode: .replicatedJob(total: 1, atOnce: 1))
        let now = world.now
        try world.commit {
            try $0.put(try ServiceRules(view: AccessView(whole: $0.snapshot)).create(spec, id: "job", at: now))
        }
        try pass(seconds: 1, in: &world)
        return world
    }

    private func pass(seconds: Int, in world: inout World) throws {
        let end = world.elapsed + .seconds(seconds)
        while world.elapsed < end {
            try world.reconcile()
            try world.stepAgents()
        }
    }

    private func job(_ world: World) throws -> Service { try #require(world.snapshot.get(Service.self, "job")) }

    @Test func runFailsAtItsLimitAndIsNotStartedAgainByANewLeader() throws {
        var world = try world(["martlet.job.timeout": "30s"])
        try pass(seconds: 10, in: &world)
        #expect(world.running("job").count == 1)
        try pass(seconds: 25, in: &world)
        try world.changeLeader()
        try pass(seconds: 20, in: &world)
        #expect(try job(world).jobRuns?.map(\.message) == ["it has reached its time limit of 30s"])
        #expect(try job(world).jobRuns?.first?.state == .failed && world.running("job").isEmpty)
    }

    @Test(arguments: [true, false]) func runThatHangsEndsOrRaisesAnAlert(hasLimit: Bool) throws {
        var labels = ["martlet.schedule": "* * * * *"]
        labels["martlet.job.timeout"] = hasLimit ? "20s" : nil
        var world = try world(labels)
        try pass(seconds: 190, in: &world)
        let runs = try job(world).jobRuns ?? []
        #expect(
            runs.contains { $0.state == .skipped } != hasLimit
                && runs.count { $0.state == .failed } >= (hasLimit ? 2 : 0))
        var time = SurveyTime(world.now)
        let findings = ServiceFindings(service: try job(world), snapshot: world.snapshot, nodesWithTakenPorts: []).all(
            &time)
        #expect(
            findings.count == 1 && findings[0].alert.reason.contains(hasLimit ? "time limit" : "later runs are skipped")
        )
    }

    @Test func jobThatOnlyUsersRunShowsItsLatestRunAsCompleted() throws {
        var world = try world(["martlet.job.parameters": "DATE?"])
        world.finite = ["bb:1"]
        let now = world.now
        try world.apply("job") { rules, service in try rules.run(service, with: [:], at: now).0 }
        try world.settle()
        #expect(ServiceRoutes.status(of: try job(world), world.snapshot, nodesWithTakenPorts: []).completedTasks == 1)
    }

    @Test(arguments: ["0s", "soon", "-5m"]) func wrongLimitIsRefused(text: String) {
        #expect(throws: Refusal.self) { try world(["martlet.job.timeout": text]) }
    }
}
