import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// scenarios.md, Jobs: tasks that run to their end, over the simulated world.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct JobTests {
    private func world(
        _ mode: ServiceMode, _ restart: RestartPolicy? = nil, labels: [String: String]? = nil, nodes: Int = 3,
        seed: UInt64 = 7
    ) throws -> World {
        var world = try World(seed: seed, nodes: nodes)
        world.finite = ["bb:1", "bb:2"]
        let spec = ServiceSpec(
            name: "job", labels: labels,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"),
                restartPolicy: restart ?? RestartPolicy(delay: 1_000_000_000)), mode: mode)
        let now = world.now
        try world.commit { tx in
            let rules = ServiceRules(view: try AccessView(tx.snapshot, tokenID: nil))
            try tx.put(try rules.create(spec, id: "job", at: now))
        }
        return world
    }

    private func completed(_ world: World, iteration: UInt64 = 0) -> [ClusterTask] {
        world.snapshot.tasks(ofService: "job")
            .filter { $0.status.state == .complete && $0.jobIteration?.index == iteration }
    }

    private func active(_ world: World) -> [ClusterTask] {
        world.snapshot.tasks(ofService: "job").filter { $0.desiredState <= .running && !$0.status.state.isTerminal }
    }

    @Test(arguments: [TaskState.complete, .shutdown])
    func aDrainedTaskRunsAgainOnlyIfItDidNotComplete(end: TaskState) throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1))
        world.finite = []
        try world.settle()
        let first = try #require(world.running("job").first)
        try world.change(Node.self, try #require(first.nodeID)) { $0.spec.availability = .drain }
        try world.reconcile()
        try world.change(ClusterTask.self, first.id) { $0.status.state = end }
        world.finite = ["bb:1"]
        try world.settle()
        #expect(completed(world).map { $0.id == first.id } == [end == .complete])
        let run = world.snapshot.get(Service.self, "job")?.jobRuns?.first
        #expect(run?.state == .complete && run?.attempts == (end == .complete ? 1 : 2))
    }

    @Test func soManyCompleteAndSoManyRunAtOnce() throws {
        var world = try world(.replicatedJob(total: 10, atOnce: 3))
        var most = 0
        for _ in 0..<200 {
            try world.reconcile()
            most = max(most, active(world).count)
            try world.stepAgents()
        }
        #expect(most == 3)
        #expect(completed(world).compactMap(\.slot).sorted() == Array(1...10))
        #expect(active(world).isEmpty)
        let revision = world.store.revision
        for _ in 0..<50 { try world.reconcile() }
        #expect(world.store.revision == revision, "nothing is left to plan, and nothing done is run again")
        #expect(world.snapshot.get(Service.self, "job")?.jobStatus?.lastExecution != nil)
    }

    @Test(arguments: [1, 2, 3, 4, 5] as [UInt64]) func failedJobTasksAreRetriedUntilAllComplete(seed: UInt64)
        throws
    {
        var world = try world(.replicatedJob(total: 8, atOnce: 4), seed: seed)
        world.failures = 20
        for round in 0..<600 {
            // A node goes away for a while, and so does the leader.
            if round == 20 {
                world.machines["node1"]?.isUp = false
                try world.change(Node.self, "node1") { $0.status.state = .down }
            }
            if round == 60 {
                world.machines["node1"]?.isUp = true
                try world.change(Node.self, "node1") { $0.status.state = .ready }
            }
            if round == 40 { try world.changeLeader() }
            try world.reconcile()
            #expect(active(world).count <= 4)
            try world.stepAgents()
        }
        #expect(completed(world).compactMap(\.slot).sorted() == Array(1...8))
        #expect(active(world).isEmpty)
    }

    @Test func attemptsAreLimited() throws {
        var world = try world(
            .replicatedJob(total: 2, atOnce: 2),
            RestartPolicy(condition: .onFailure, delay: 1_000_000_000, maxAttempts: 2))
        world.broken = ["bb:1"]
        try world.settle()
        let tasks = world.snapshot.tasks(ofService: "job")
        #expect(tasks.count == 6 && tasks.allSatisfy { $0.status.state == .failed })
    }

    @Test func aChangedJobRunsAnewAndKeepsItsResults() throws {
        var world = try world(.replicatedJob(total: 3, atOnce: 3))
        try world.settle()
        // More completions are no new run.
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.mode = .replicatedJob(total: 5, atOnce: 3)
            return try rules.change(service, to: spec)
        }
        try world.settle()
        #expect(completed(world).compactMap(\.slot).sorted() == Array(1...5))
        #expect(world.snapshot.get(Service.self, "job")?.jobStatus?.iteration.index == 0)

        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try world.settle()
        #expect(completed(world, iteration: 1).compactMap(\.slot).sorted() == Array(1...5))
        #expect(completed(world).count == 5)
        // The same once more changes nothing.
        try world.apply("job") { rules, service in try rules.change(service, to: service.spec) }
        try world.settle()
        #expect(world.snapshot.get(Service.self, "job")?.jobStatus?.iteration.index == 1)
        #expect(world.snapshot.tasks(ofService: "job").count == 10)
    }

    @Test func aRunThatIsReplacedStops() throws {
        var world = try world(.replicatedJob(total: 3, atOnce: 3))
        world.finite = ["bb:2"]
        try world.settle()
        #expect(active(world).count == 3)
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        for _ in 0..<100 {
            try world.reconcile()
            let started = world.snapshot.tasks(ofService: "job").filter {
                (.starting ... .running).contains($0.status.state)
            }
            #expect(Dictionary(grouping: started, by: \.slot).allSatisfy { $0.value.count == 1 })
            try world.stepAgents()
        }
        #expect(completed(world, iteration: 1).count == 3 && completed(world).isEmpty)
    }

    /// A backup that must not run twice at the same time, for example.
    @Test func whatStillStopsCountsAmongThoseThatRunAtOnce() throws {
        var world = try world(.replicatedJob(total: 3, atOnce: 1))
        while completed(world).isEmpty {
            try world.reconcile()
            try world.stepAgents()
        }
        world.finite = ["bb:2"]
        try world.settle()
        #expect(active(world).map(\.slot) == [2])
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        for _ in 0..<100 {
            try world.reconcile()
            #expect(
                world.snapshot.tasks(ofService: "job").count { (.starting ... .running).contains($0.status.state) } <= 1
            )
            try world.stepAgents()
        }
        #expect(completed(world, iteration: 1).count == 3)
    }

    @Test func aSlotThatIsGivenUpAndFilledAgainHasOneContainer() throws {
        var world = try world(.replicatedJob(total: 2, atOnce: 2))
        world.finite = []
        try world.settle()
        for total in [1, 2] as [UInt64] {
            try world.apply("job") { rules, service in
                var spec = service.spec
                spec.mode = .replicatedJob(total: total, atOnce: 2)
                return try rules.change(service, to: spec)
            }
            for _ in 0..<3 { try world.reconcile() }
        }
        let second = world.snapshot.tasks(ofService: "job").filter { $0.slot == 2 }
        #expect(second.map(\.desiredState).sorted() == [.ready, .remove])
    }

    @Test func aGlobalJobRunsOnceOnEveryNode() throws {
        var world = try world(.globalJob)
        try world.change(Node.self, "node2") { $0.spec.availability = .pause }
        try world.settle()
        #expect(completed(world).compactMap(\.nodeID).sorted() == ["node1", "node3"])
        try world.addNode("node4")
        try world.change(Node.self, "node2") { $0.spec.availability = .active }
        try world.settle()
        #expect(completed(world).compactMap(\.nodeID).sorted() == ["node1", "node2", "node3", "node4"])
        #expect(world.snapshot.tasks(ofService: "job").count == 4)
    }

    @Test func aTaskThatLosesItsNodeRunsElsewhere() throws {
        var world = try world(
            .replicatedJob(total: 1, atOnce: 1), RestartPolicy(condition: RestartPolicy.Condition.none))
        world.finite = []
        try world.settle()
        let node = try #require(active(world).first?.nodeID)
        try world.change(Node.self, node) { $0.spec.availability = .drain }
        world.finite = ["bb:1"]
        try world.settle()
        #expect(completed(world).count == 1)
        #expect(completed(world).first?.nodeID != node)
    }

    // MARK: Schedules

    private func iteration(_ world: World) -> UInt64? {
        world.snapshot.get(Service.self, "job")?.jobStatus?.iteration.index
    }

    /// Lets time pass in steps, with whoever leads at work.
    private func pass(_ minutes: Int, in world: inout World) throws {
        for _ in 0..<(minutes * 6) {
            try world.reconcile()
            try world.stepAgents()
            world.elapsed += .milliseconds(9_300)
        }
    }

    @Test func aScheduledJobRunsWhenItIsDueAndNotBefore() throws {
        // The world begins at 08:00.
        var world = try world(.replicatedJob(total: 2, atOnce: 2), labels: ["martlet.schedule": "*/10 * * * *"])
        try pass(9, in: &world)
        #expect(world.snapshot.tasks(ofService: "job").isEmpty)
        try pass(8, in: &world)
        #expect(iteration(world) == 1 && completed(world, iteration: 1).count == 2)
        try pass(10, in: &world)
        #expect(iteration(world) == 2 && completed(world, iteration: 2).count == 2)
        // A changed job waits for its time, one that is forced does not.
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try pass(1, in: &world)
        #expect(iteration(world) == 2)
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.forceUpdate = 1
            return try rules.change(service, to: spec)
        }
        try pass(1, in: &world)
        #expect(iteration(world) == 3)
    }

    @Test func aScheduledGlobalJobWaitsForItsTime() throws {
        var world = try world(.globalJob, labels: ["martlet.schedule": "*/10 * * * *"])
        try pass(9, in: &world)
        #expect(world.snapshot.tasks(ofService: "job").isEmpty)
        try pass(8, in: &world)
        #expect(completed(world, iteration: 1).compactMap(\.nodeID).sorted() == ["node1", "node2", "node3"])
    }

    /// The present run goes on, and the schedule counts from now.
    @Test func aJobThatRunsMayGetASchedule() throws {
        var world = try world(.replicatedJob(total: 6, atOnce: 1))
        for _ in 0..<8 {
            try world.reconcile()
            try world.stepAgents()
        }
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.labels = ["martlet.schedule": "@yearly"]
            return try rules.change(service, to: spec)
        }
        try world.settle()
        #expect(iteration(world) == 0 && completed(world).count == 6)
    }

    /// Whoever leads next does not wait until the time that it noted.
    @Test func aClockThatRanAheadStopsNoSchedule() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1), labels: ["martlet.schedule": "*/5 * * * *"])
        try pass(1, in: &world)
        let later = world.now + .seconds(365 * 86_400)
        try world.change(Service.self, "job") { $0.jobStatus?.dueUntil = later }
        try pass(6, in: &world)
        #expect(iteration(world) == 1)
    }

    @Test func aNightWithoutALeaderMeansOneLateRun() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1), labels: ["martlet.schedule": "*/5 * * * *"])
        try pass(16, in: &world)
        #expect(iteration(world) == 3)
        world.elapsed += .seconds(8 * 3_600)
        try world.changeLeader()
        try pass(1, in: &world)
        #expect(iteration(world) == 4)
        // Then in its usual rhythm, at 20 and 25 past.
        try pass(10, in: &world)
        #expect(iteration(world) == 6 && completed(world, iteration: 5).count == 1)
    }

    /// More runs were missed than are counted. One is due now, and so not too late.
    @Test func aRunBeginsInTimeAfterALongOutage() throws {
        var world = try world(
            .replicatedJob(total: 1, atOnce: 1),
            labels: ["martlet.schedule": "* * * * *", "martlet.schedule.deadline": "15m"])
        try world.reconcile()
        world.elapsed = .seconds(3 * 86_400 + 30)
        try world.reconcile()
        #expect(iteration(world) == 1)
    }

    /// A task of a global job stays with its node, which may never come back.
    @Test func aLostNodeHoldsUpNoLaterRun() throws {
        var world = try world(.globalJob, labels: ["martlet.schedule": "*/10 * * * *"])
        world.finite = []
        try pass(13, in: &world)
        #expect(iteration(world) == 1 && world.running("job").count == 3)
        try world.stop("node1")
        world.finite = ["bb:1"]
        try pass(11, in: &world)
        #expect(iteration(world) == 2)
        #expect(completed(world, iteration: 2).compactMap(\.nodeID).sorted() == ["node2", "node3"])
        // What still runs there stops, and the present run follows.
        try world.restart("node1")
        try pass(5, in: &world)
        #expect(iteration(world) == 2 && completed(world, iteration: 2).count == 3)
    }

    /// The world begins at 08:00, and the run is due at 09:00.
    @Test(arguments: [("10s", 8, true), ("10s", 20, false), ("3h", 7_200, true), ("1h", 7_200, false)])
    func aRunBeginsUntilItsStartDeadline(deadline: String, late: Int, begins: Bool) throws {
        var world = try world(
            .replicatedJob(total: 1, atOnce: 1),
            labels: ["martlet.schedule": "0 9 * * *", "martlet.schedule.deadline": deadline])
        try world.reconcile()
        world.elapsed = .seconds(3_600 + late)
        try world.settle()
        #expect(completed(world, iteration: 1).count == (begins ? 1 : 0))
        let runs = world.snapshot.get(Service.self, "job")?.jobRuns ?? []
        #expect(runs.map(\.state) == [begins ? .complete : .skipped])
        #expect(begins || runs.first?.message?.contains("start deadline") == true)
        // The next day is as any other.
        world.elapsed = .seconds(25 * 3_600)
        try world.settle()
        #expect(completed(world, iteration: begins ? 2 : 1).count == 1)
    }

    @Test(arguments: ["skip", "replace"]) func aRunThatGoesOnIsHeededOrReplaced(overlap: String) throws {
        var world = try world(
            .replicatedJob(total: 1, atOnce: 1),
            labels: ["martlet.schedule": "* * * * *", "martlet.schedule.overlap": overlap])
        world.finite = []
        try pass(2, in: &world)
        try world.changeLeader()
        try pass(4, in: &world)
        let started = world.snapshot.tasks(ofService: "job").filter { $0.status.state == .running }
        #expect(started.count == 1)
        let status = try #require(world.snapshot.get(Service.self, "job")?.jobStatus)
        #expect(
            overlap == "skip" ? status.iteration.index == 1 && status.skippedAt != nil : status.iteration.index >= 5)
    }

    @Test(arguments: [
        (["martlet.schedule": "often"], "five fields"), (["martlet.schedule": "0 0 30 2 *"], "matches no date"),
        (["martlet.schedule": "@daily", "martlet.schedule.timezone": "Europe/Nowhere"], "unknown time zone"),
        (["martlet.schedule": "@daily", "martlet.schedule.overlap": "x"], "skip or replace"),
        (["martlet.schedule": "@daily", "martlet.schedule.deadline": "5s"], "at least 10s"),
    ]) func schedulesThatCannotBeAreRefused(labels: [String: String], reason: String) throws {
        #expect { try world(.globalJob, labels: labels) } throws: { "\($0)".contains(reason) }
        #expect { try world(.global, labels: ["martlet.schedule": "@daily"]) } throws: {
            "\($0)".contains("needs a job")
        }
    }
}
