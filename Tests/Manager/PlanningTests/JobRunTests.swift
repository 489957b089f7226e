import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// scenarios.md, Jobs: runs with parameters, and what is remembered of runs.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct JobRunTests {
    private func world(
        _ mode: ServiceMode = .replicatedJob(total: 2, atOnce: 2), labels: [String: String]? = nil,
        _ restart: RestartPolicy? = nil
    ) throws -> World {
        var world = try World(seed: 11, nodes: 3)
        world.finite = ["bb:1", "bb:2"]
        let spec = ServiceSpec(
            name: "job", labels: labels,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1", env: ["A=1", "DATE=none"]),
                restartPolicy: restart ?? RestartPolicy(delay: 1_000_000_000)), mode: mode)
        let now = world.now
        try world.commit { tx in
            let rules = ServiceRules(view: try AccessView(tx.snapshot, tokenID: nil))
            try tx.put(try rules.create(spec, id: "job", at: now))
        }
        return world
    }

    private func start(_ parameters: [String: String] = [:], in world: inout World) throws -> UInt64 {
        var number: UInt64 = 0
        let now = world.now
        try world.apply("job") { rules, service in
            let (changed, begun) = try rules.run(service, with: parameters, at: now)
            number = begun
            return changed
        }
        return number
    }

    private func runs(_ world: World) -> [JobRun] { world.snapshot.get(Service.self, "job")?.jobRuns ?? [] }

    private func run(_ number: UInt64, _ world: World) -> JobRun? {
        runs(world).first { $0.number == number && $0.state != .skipped }
    }

    private func tasks(_ number: UInt64, _ world: World) -> [ClusterTask] {
        world.snapshot.tasks(ofService: "job").filter { $0.jobIteration?.index == number }
    }

    @Test func runsWithParametersGoOnBesideEachOther() throws {
        var world = try world(labels: ["martlet.job.parameters": "DATE,SIZE?"])
        world.finite = []
        try world.settle()
        #expect(runs(world).isEmpty && world.snapshot.tasks(ofService: "job").isEmpty, "it waits for its parameters")
        let first = try start(["DATE": "monday"], in: &world)
        try world.settle()
        let second = try start(["DATE": "tuesday", "SIZE": "3"], in: &world)
        try world.settle()
        #expect(tasks(first, world).count { $0.status.state == .running } == 2)
        #expect(tasks(second, world).count { $0.status.state == .running } == 2)
        let environment = tasks(second, world).first?.spec.containerSpec?.env
        #expect(environment == ["A=1", "DATE=tuesday", "SIZE=3", "MARTLET_RUN_ID=job.\(second)"])
        #expect(run(second, world)?.parameters == ["DATE": "tuesday", "SIZE": "3"])
        // A new leader goes on with both, and a user may end one.
        try world.changeLeader()
        let now = world.now
        try world.apply("job") { rules, service in try rules.stop(first, of: service, at: now) }
        world.finite = ["bb:1"]
        try world.settle()
        #expect(tasks(first, world).allSatisfy { $0.status.state == .shutdown })
        #expect(run(first, world)?.state == .stopped && run(second, world)?.state == .complete)
        #expect(run(second, world)?.attempts == 2 && run(second, world)?.taskID != nil)
        let revision = world.store.revision
        for _ in 0..<50 { try world.reconcile() }
        #expect(world.store.revision == revision)
    }

    /// A job that is deployed without a schedule runs at once; what users start does not disturb it.
    @Test func theRunOfADeploymentGoesOnBesideTheOthers() throws {
        var world = try world()
        world.finite = []
        try world.settle()
        let extra = try start(["DATE": "x"], in: &world)
        try world.settle()
        #expect(tasks(0, world).count == 2 && tasks(0, world).allSatisfy { $0.status.state == .running })
        #expect(tasks(0, world).first?.spec.containerSpec?.env?.last == "MARTLET_RUN_ID=job.0")
        world.finite = ["bb:1", "bb:2"]
        try world.settle()
        #expect(runs(world).map(\.state) == [.complete, .complete] && runs(world).map(\.cause) == [.request, .deploy])
        // The next run has a number of its own.
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try world.settle()
        #expect(extra == 1 && runs(world).first?.number == 2 && run(2, world)?.state == .complete)
    }

    /// Its node was lost, and says later that it has completed.
    @Test func aRunIsCompleteWhereOnlyTheSecondAttemptFailed() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1))
        world.finite = []
        try world.settle()
        let first = try #require(world.running("job").first)
        let node = try #require(first.nodeID)
        try world.stop(node)
        try world.settle()
        let second = try #require(world.running("job").first)
        #expect(second.id != first.id)
        try world.restart(node)
        let now = world.now
        for (id, state) in [(first.id, TaskState.complete), (second.id, TaskState.failed)] {
            try world.change(ClusterTask.self, id) { $0.status = TaskStatus(timestamp: now, state: state) }
        }
        try world.settle()
        #expect(run(0, world)?.state == .complete)
    }

    /// Attempts of one run have the same ID, whatever becomes of the service meanwhile.
    @Test func attemptsAreCountedAndKeepTheirRunAndItsSettings() throws {
        var world = try world(
            .replicatedJob(total: 1, atOnce: 1), labels: ["martlet.job.parameters": ""],
            RestartPolicy(condition: .onFailure, delay: 1_000_000_000, maxAttempts: 3))
        world.broken = ["bb:1"]
        let number = try start(in: &world)
        for _ in 0..<8 {
            try world.reconcile()
            try world.stepAgents()
        }
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try world.settle()
        let done = tasks(number, world)
        #expect(done.count == 4 && done.allSatisfy { $0.spec.containerSpec?.image == "bb:1" })
        #expect(Set(done.map { $0.spec.containerSpec?.env?.last }) == ["MARTLET_RUN_ID=job.\(number)"])
        let failed = try #require(self.run(number, world))
        #expect(failed.state == .failed && failed.attempts == 4 && failed.message != nil && failed.endedAt != nil)
    }

    @Test func theHistoryOutlivesTheTasksAndIsBounded() throws {
        var world = try world(labels: ["martlet.job.parameters": ""])
        for _ in 0..<25 {
            _ = try start(in: &world)
            try world.settle()
        }
        #expect(runs(world).count == 20 && runs(world).allSatisfy { $0.state == .complete && $0.attempts == 2 })
        let kept = Set(world.snapshot.tasks(ofService: "job").compactMap(\.jobIteration?.index))
        #expect(kept == Set(21...25))
    }

    @Test(arguments: [
        (["X": "1"], "no parameter X. It takes DATE, SIZE?"), ([:], "DATE is missing"),
        (["DATE": "{{.x}}"], "cannot contain"), (["DATE": "a\0"], "cannot contain"), (["1": "x"], "cannot be the name"),
        (["MARTLET_RUN_ID": "x"], "MARTLET_RUN_ID is reserved"),
        (["DATE": String(repeating: "x", count: 5000)], "at most 64 names and 4096 bytes"),
    ]) func parametersThatCannotBeAreRefused(parameters: [String: String], reason: String) throws {
        var world = try world(labels: ["martlet.job.parameters": "DATE,SIZE?"])
        #expect { try start(parameters, in: &world) } throws: { "\($0)".contains(reason) }
    }

    @Test func labelsThatCannotBeAreRefused() throws {
        for (labels, reason) in [
            (["martlet.job.parameters": "A,A"], "must be names"), (["martlet.job.parameters": "A B"], "must be names"),
            (["martlet.job.parameters": "A", "martlet.schedule": "@daily"], "Write 'A?'"),
        ] {
            #expect { try world(labels: labels) } throws: { "\($0)".contains(reason) }
        }
        #expect { try world(.replicated(1), labels: ["martlet.job.parameters": "A"]) } throws: {
            "\($0)".contains("needs a job")
        }
    }

    // MARK: Schedules

    private func pass(_ minutes: Int, in world: inout World) throws {
        for _ in 0..<(minutes * 6) {
            try world.reconcile()
            try world.stepAgents()
            world.elapsed += .milliseconds(9_300)
        }
    }

    /// Node crashes during a run, and the run is started again: it still counts as going on. What was due meanwhile is listed.
    @Test func aRunThatLostItsNodeIsStillGoingOn() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1), labels: ["martlet.schedule": "* * * * *"])
        world.finite = []
        try pass(2, in: &world)
        let node = try #require(tasks(1, world).first?.nodeID)
        world.machines[node]?.isUp = false
        try world.change(Node.self, node) { $0.status.state = .down }
        try pass(4, in: &world)
        #expect(world.snapshot.get(Service.self, "job")?.jobStatus?.iteration.index == 1)
        let skipped = try #require(runs(world).first { $0.state == .skipped })
        #expect(skipped.message == "run 1 was still running" && skipped.times ?? 0 >= 4)
        #expect(runs(world).count == 2 && run(1, world)?.cause == .schedule)
    }

    /// No run is lost because managers looked late, and those that did not begin are listed with the reason.
    @Test func runsThatNobodyBeganAreListed() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1), labels: ["martlet.schedule": "0 * * * *"])
        try pass(1, in: &world)
        world.elapsed += .seconds(5 * 3_600)
        try world.changeLeader()
        try pass(2, in: &world)
        let skipped = try #require(runs(world).first { $0.state == .skipped })
        #expect(skipped.times == 4 && skipped.message?.contains("no manager was up") == true)
        #expect(run(1, world)?.state == .complete)
    }

    /// A periodic job fails each time: its retries never pile up beside each other.
    @Test(arguments: ["skip", "replace"]) func failingRunsDoNotPileUp(overlap: String) throws {
        var world = try world(
            .replicatedJob(total: 1, atOnce: 1),
            labels: ["martlet.schedule": "* * * * *", "martlet.schedule.overlap": overlap])
        world.broken = ["bb:1"]
        for _ in 0..<10 {
            try pass(1, in: &world)
            let active = world.snapshot.tasks(ofService: "job").filter {
                $0.desiredState <= .running && !$0.status.state.isTerminal
            }
            #expect(active.count <= 1)
        }
        #expect(runs(world).count { !$0.isOver } <= 1)
    }

    /// A drained node ends a batch task: it is not complete but runs elsewhere, or waits until a node is there.
    @Test func aTaskThatWasEndedWithItsNodeRunsWhenThereIsOne() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1))
        world.finite = []
        try world.settle()
        for node in 1...3 { try world.change(Node.self, "node\(node)") { $0.spec.availability = .drain } }
        try world.settle()
        #expect(run(0, world)?.state == .running)
        world.finite = ["bb:1"]
        try world.change(Node.self, "node2") { $0.spec.availability = .active }
        try world.settle()
        #expect(run(0, world)?.state == .complete && run(0, world)?.attempts ?? 0 > 1)
        #expect(tasks(0, world).first { $0.status.state == .complete }?.nodeID == "node2")
    }

    @Test func stoppedAndReplacedRunsNameTheirTask() throws {
        var world = try world(.replicatedJob(total: 1, atOnce: 1))
        world.finite = []
        try world.settle()
        let deployed = try #require(runs(world).first).number
        let requested = try start(in: &world)
        try world.settle()
        let now = world.now
        try world.apply("job") { rules, service in try rules.stop(requested, of: service, at: now) }
        try world.apply("job") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try world.settle()
        for number in [deployed, requested] {
            let (stopped, task) = (try #require(run(number, world)), try #require(tasks(number, world).first))
            #expect(stopped.state == .stopped && stopped.attempts == 1 && stopped.taskID == task.id)
        }
    }
}
