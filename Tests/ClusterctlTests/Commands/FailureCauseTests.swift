import Model
import Platform
import Testing

@testable import APIClient

@Suite struct FailureCauseTests {
    private let service = Service(
        id: "s", createdAt: .zero,
        spec: ServiceSpec(
            name: "shop_db", labels: [StackLabel.name: "shop"],
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "db:1")), mode: .replicated(1)))

    private func task(
        _ id: String, _ state: TaskState, age: Int64 = 1, error: String? = nil, exit: Int? = nil,
        firstStart: FirstStart.State? = nil
    ) -> ClusterTask {
        var task = ClusterTask(
            id: id, createdAt: Timestamp(seconds: age), spec: service.spec.taskTemplate, serviceID: "s",
            serviceName: "shop_db", slot: 1, nodeID: "n", desiredState: state.isTerminal ? .shutdown : .running)
        task.status = TaskStatus(
            timestamp: task.createdAt, state: state, error: error,
            containerStatus: .init(containerID: id, exitCode: exit))
        if error != nil, exit != nil { task.status.reason = .exited }
        task.status.containerStatus?.firstStart = firstStart.map { FirstStart($0, taskID: "a", source: "shop_data") }
        return task
    }

    private func judge(_ tasks: [ClusterTask], of service: Service? = nil, former: Set<String> = [])
        -> (verdict: Convergence.Verdict, line: String, taskID: String?)
    {
        let reading = ServiceReading(service: service ?? self.service, tasks: tasks, nodes: [:])
        let convergence = reading.convergence(former: former)
        let (line, taskID) = FailureCause.cause(reading, convergence, symptom: "is not running after 5 minutes")
        return (convergence.verdict, line, taskID)
    }

    @Test func pausedUpdateIsExplainedByItsFailedTaskAlthoughTheNextOneRuns() {
        var paused = service
        paused.updateStatus = UpdateStatus(state: "paused", startedAt: .zero, message: "update paused due to failure")
        let tasks = [task("a", .failed, error: "task: non-zero exit (1)", exit: 1), task("b", .running, age: 2)]
        let result = judge(tasks, of: paused, former: ["a"])
        #expect(result.line == "db exited with status 1" && result.taskID == "a")
    }

    @Test func rejectionAndHealthCheckAreNamed() {
        #expect(judge([task("a", .rejected, error: "No such image")]).line == "db could not be started: No such image")
        var starting = task("b", .starting, age: 2)
        starting.status.failedCheck = "refused"
        let result = judge([task("a", .failed, error: "task: non-zero exit (1)", exit: 1), starting])
        #expect(result.line == "db is not running after 5 minutes: health check: refused" && result.taskID == "b")
    }

    @Test func runningTaskIsNotDoneDuringItsFirstStart() {
        let result = judge([task("a", .running, firstStart: .running)])
        #expect(result.verdict == .converging && result.line.hasSuffix(": it is initializing the volume shop_data"))
    }

    @Test func failedFirstStartEndsTheWaitAtOnceWithTheLogOfTheFirstTask() {
        let first = task("a", .failed, error: "task: non-zero exit (3)", exit: 3, firstStart: .failed)
        let rejected = task("b", .rejected, age: 2, error: "incomplete", firstStart: .failed)
        let result = judge([first, rejected])
        #expect(result.verdict == .stuck("the first start of shop_db.1 has failed: incomplete"))
        #expect(result.line == "db exited with status 3 during its first start" && result.taskID == "a")
        #expect(judge([rejected]).line.hasPrefix("the first start of db did not finish"))
    }

    @Test(arguments: [false, true]) func earlierFailedFirstStartCountsUntilAChoiceEndsTheDelay(hasChosen: Bool) {
        var next = task("c", .pending, age: 3)
        next.desiredState = .ready
        next.notBefore = Timestamp(seconds: hasChosen ? 3 : 60)
        next.quickEnds = hasChosen ? nil : 6
        let rejected = task("b", .rejected, age: 2, error: "incomplete", firstStart: .failed)
        #expect((judge([rejected, next], former: ["b"]).verdict == .converging) == hasChosen)
    }

    @Test func earlierFailedFirstStartDoesNotCountForADelayedTaskWithAChoice() throws {
        let rejected = task("b", .rejected, age: 2, error: "incomplete", firstStart: .failed)
        let failed = try #require(rejected.failedFirstStart)
        var next = task("c", .ready, age: 3)
        next.desiredState = .ready
        next.notBefore = Timestamp(seconds: 60)
        next.quickEnds = 1
        next.changeData {
            $0.choices = [FirstStart.Choice.discard.replacement(of: failed.source, taskID: failed.taskID)]
        }
        #expect(judge([rejected, next], former: ["b"]).verdict == .converging)
    }
}
