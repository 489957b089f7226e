import Model
import Platform
import Testing

@testable import APIClient
@testable import clusterctl

@Suite struct ConvergenceTests {
    private let nodes = ["n1": "host1", "n2": "host2"]

    private func service(_ mode: ServiceMode, _ condition: RestartPolicy.Condition? = nil) -> Service {
        var task = TaskSpec(containerSpec: ContainerSpec(image: "demo:1"))
        if let condition { task.restartPolicy = RestartPolicy(condition: condition) }
        return Service(
            id: "s", createdAt: Timestamp(seconds: 1), spec: ServiceSpec(name: "web", taskTemplate: task, mode: mode))
    }

    private func task(
        _ id: String, _ slot: Int?, _ state: TaskState, on node: String? = nil, desired: TaskState = .running,
        age: Int64 = 10,
        error: String? = nil, message: String? = nil
    ) -> ClusterTask {
        var task = ClusterTask(
            id: id, createdAt: Timestamp(seconds: age), spec: TaskSpec(containerSpec: ContainerSpec(image: "demo:1")),
            serviceID: "s", serviceName: "web", slot: slot, nodeID: node, desiredState: desired)
        task.status = TaskStatus(timestamp: Timestamp(seconds: age), state: state, message: message, error: error)
        return task
    }

    @Test func globalServiceDoesNotWaitForANodeThatWasLostDuringItsUpdate() {
        let tasks = [task("a", nil, .running, on: "n1"), task("b", nil, .preparing, on: "n2", desired: .ready)]
        let verdicts = [[], ["n2"]].map {
            judge(service(.global), ServiceReading.awaited(tasks, of: service(.global), down: Set($0))).verdict
        }
        #expect(verdicts == [.converging, .converged])
    }

    private func judge(_ service: Service, _ tasks: [ClusterTask]) -> Convergence {
        Convergence(service: service, tasks: tasks, nodes: nodes)
    }

    @Test func convergesWhenAllRun() {
        let service = service(.replicated(2))
        #expect(judge(service, []).verdict == .converging)
        let half = judge(service, [task("a", 1, .running, on: "n1"), task("b", 2, .preparing, on: "n2")])
        #expect(half.verdict == .converging && half.done == 1 && half.desired == 2)
        #expect(
            ConvergenceView.plain(half) == [
                "web.1  running on host1", "web.2  preparing on host2", "web: 1 of 2 running",
            ])
        let whole = judge(service, [task("a", 1, .running, on: "n1"), task("b", 2, .running, on: "n2")])
        #expect(whole.verdict == .converged)
        #expect(judge(self.service(.replicated(0)), []).verdict == .converged)
    }

    @Test func newestTaskRepresentsItsSlot() {
        let service = service(.replicated(1))
        let failed = task("a", 1, .failed, on: "n1", desired: .shutdown, age: 1, error: "exit status 3")
        let again = judge(service, [failed, task("b", 1, .pending, age: 2, message: "no suitable node")])
        #expect(again.lines.map(\.state) == [.pending] && again.lines.map(\.failures) == [1])
        #expect(again.lines.map(\.reason) == ["no suitable node"])
        let starting = judge(service, [task("b", 1, .starting, on: "n2", age: 2), failed])
        #expect(starting.lines.map(\.reason) == ["exit status 3"])
        #expect(judge(service, [failed, task("b", 1, .running, on: "n2", age: 2)]).verdict == .converged)
    }

    @Test func progressLeavesOutAFailureFromBeforeTheWait() {
        let tasks = [
            task("a", 1, .failed, on: "n1", desired: .shutdown, age: 1, error: "exit status 3"),
            task("b", 1, .starting, on: "n2", age: 2),
        ]
        let web = service(.replicated(1))
        let convergence = Convergence(service: web, tasks: tasks, nodes: nodes, former: ["a"])
        #expect(ConvergenceView.plain(convergence).first == "web.1  starting on host2")
        #expect(ConvergenceView.screen(convergence).last == "  web.1  starting on host2")
        let failure = ConvergenceFailure.make(web, convergence, "is not running")
        #expect(failure.message.hasSuffix("web.1  starting on host2, an earlier task failed: exit status 3"))
    }

    @Test func failuresOfAnEarlierUpdateToTheSameSettingsAreIgnored() {
        var web = service(.replicated(2))
        web.specVersion = ObjectVersion(index: 9)
        web.updateStatus = UpdateStatus(state: "updating", startedAt: Timestamp(seconds: 5))
        let old = task("a", 2, .failed, on: "n1", desired: .shutdown, age: 1, error: "exit status 3")
        #expect(judge(web, [old, task("b", 1, .starting, on: "n2")]).lines.map(\.taskID) == ["b"])
    }

    @Test func theReasonOfRejectionsIsPrintedOnce() {
        let web = service(.replicated(2), RestartPolicy.Condition.none)
        let tasks = (1...2).map { (slot: Int) in
            task("t\(slot)", slot, .rejected, on: "n1", desired: .shutdown, error: "No such image")
        }
        let convergence = judge(web, tasks)
        let progress = ConvergenceView.plain(convergence) + ConvergenceView.screen(convergence)
        #expect(!progress.contains { $0.contains("No such image") })
        for what in ["failed to start: No such image", "is not running"] {
            #expect(ConvergenceFailure.make(web, convergence, what).message.ranges(of: "No such image").count == 1)
        }
    }

    @Test func tasksOfRemovedSlotsAreIgnored() {
        let scaled = judge(
            service(.replicated(1)),
            [task("a", 1, .running, on: "n1"), task("b", 2, .running, on: "n2", desired: .remove)])
        #expect(scaled.lines.map(\.taskID) == ["a"] && scaled.verdict == .converged)
    }

    /// scenarios.md, Updates and rollbacks, 4: a one-shot service has failed.
    @Test func givesUpWhenNothingIsRestarted() {
        let once = service(.replicated(1), RestartPolicy.Condition.none)
        let failed = judge(once, [task("a", 1, .failed, on: "n1", desired: .shutdown, error: "no such image")])
        #expect(failed.verdict == .stuck("web.1 failed and is not restarted: no such image"))
        #expect(judge(once, [task("a", 1, .complete, on: "n1", desired: .shutdown)]).verdict == .converged)
        #expect(judge(service(.replicated(1)), [task("a", 1, .failed, desired: .shutdown)]).verdict == .converging)
    }

    @Test func givesUpAfterTheLastAttempt() {
        var limited = service(.replicated(1), .onFailure)
        limited.spec.taskTemplate.restartPolicy?.maxAttempts = 1
        let first = task("a", 1, .failed, on: "n1", desired: .shutdown, age: 1)
        #expect(judge(limited, [first]).verdict == .converging)
        let second = task("b", 1, .failed, on: "n1", desired: .shutdown, age: 2, error: "exit status 1")
        #expect(judge(limited, [first, second]).verdict == .stuck("web.1 failed and is not restarted: exit status 1"))
    }

    @Test func stopsWaitingWhenTasksKeepFailing() {
        let service = service(.replicated(1))
        var tasks = (1...2).map { age in
            task("t\(age)", 1, .failed, on: "n1", desired: .shutdown, age: Int64(age), error: "exit status 3")
        }
        let next = task("next", 1, .ready, on: "n2", desired: .ready, age: 9)
        let twice = judge(service, tasks + [next])
        #expect(twice.verdict == .converging && twice.lines.map(\.failures) == [2])
        #expect(ConvergenceView.plain(twice).first == "web.1  failed 2 times: exit status 3")
        #expect(ConvergenceView.text(twice.lines[0]) == "web.1  ready on host2, 2 earlier tasks failed: exit status 3")
        tasks.append(task("t3", 1, .rejected, on: "n1", desired: .shutdown, age: 3, error: "exit status 4"))
        let often = judge(service, tasks + [next])
        #expect(often.verdict == .stuck("web.1 failed 3 times: exit status 4"))
        #expect(often.lines.map(\.failedTaskID) == ["t3"])
        // What failed before anybody waited does not count.
        let later = Convergence(service: service, tasks: tasks + [next], nodes: nodes, former: ["t1", "t2"])
        #expect(later.verdict == .converging && later.lines.map(\.failures) == [1])
        let running = task("ok", 1, .running, on: "n2", age: 10)
        #expect(judge(service, tasks + [next, running]).verdict == .converged)
    }

    /// scenarios.md, Updates and rollbacks, 4: a command that ends with 0 is restarted by default, and the wait must end.
    @Test func stopsWaitingWhenACommandKeepsExiting() {
        let service = service(.replicated(1))
        let exits = (1...3).map { task("t\($0)", 1, .complete, on: "n1", desired: .shutdown, age: Int64($0)) }
        let next = task("next", 1, .ready, on: "n1", desired: .ready, age: 9)
        #expect(judge(service, Array(exits.prefix(2)) + [next]).verdict == .converging)
        let often = judge(service, exits + [next])
        #expect(
            often.verdict == .stuck("web.1 exited 3 times with status 0, its command does not keep running"))
        let failure = ConvergenceFailure.make(service, often, "failed to start")
        #expect(failure.hint?.contains("--restart-condition none") == true)
        var stacked = service
        stacked.spec.labels = ["com.docker.stack.namespace": "shop"]
        let hint = ConvergenceFailure.make(stacked, often, "failed to start").hint ?? ""
        #expect(hint.contains("set 'restart: \"no\"' in the Compose file") && !hint.contains("--restart-condition"))
        // What ended before anybody waited does not count, nor does work that is meant to end.
        let later = Convergence(
            service: service, tasks: exits + [next], nodes: nodes, former: Convergence.ended(Array(exits.prefix(1))))
        #expect(later.verdict == .converging)
        #expect(judge(self.service(.replicated(1), .onFailure), exits).verdict == .converged)
    }

    @Test func tasksAreWatchedAsLongAsDockerDoes() {
        var service = service(.replicated(1))
        #expect(ConvergenceWatch.watchTime(for: service) == .seconds(5))
        service.spec.updateConfig = UpdateConfig(parallelism: 1, monitor: 20_000_000_000)
        #expect(ConvergenceWatch.watchTime(for: service) == .seconds(20))
        // The managers did so already.
        service.updateStatus = UpdateStatus(state: "completed")
        #expect(ConvergenceWatch.watchTime(for: service) == .zero)
    }

    /// A reading that had to wait for a new leader was followed by minutes of silence.
    @Test func aSlowReadingIsFollowedByAShortPause() {
        #expect(ConvergenceWatch.pause(after: .milliseconds(2), .milliseconds(20)) == .milliseconds(20))
        #expect(ConvergenceWatch.pause(after: .milliseconds(300), .milliseconds(250)) == .milliseconds(1_500))
        #expect(ConvergenceWatch.pause(after: .seconds(30), .milliseconds(250)) == .seconds(5))
    }

    /// scenarios.md, Updates and rollbacks, 4: a deployment that waits says why its update failed.
    @Test func aFailedUpdateAdvisesTheWayBack() {
        var service = service(.replicated(3))
        service.updateStatus = UpdateStatus(state: "paused", message: "update paused")
        let convergence = judge(service, [task("new", 1, .failed, on: "n1", desired: .shutdown)])
        let first = ConvergenceFailure.make(service, convergence, "failed to start")
        #expect(first.hint?.contains("clusterctl service rm web") == true)
        service.previousSpec = service.spec
        let failure = ConvergenceFailure.make(service, convergence, "failed to start", serving: 2)
        #expect(failure.message.contains("0 of 3 running, 2 with the previous settings still running"))
        #expect(failure.hint?.contains("clusterctl service rollback web") == true)
        #expect(failure.hint?.contains("service rm") == false)
        let ofRelease = ConvergenceFailure.make(service, convergence, "failed to start", releaseOf: "shop")
        #expect(
            ofRelease.hint?.hasSuffix("'clusterctl stack rollback shop' to return to the previous settings.") == true)
        // Back and forth between two that fail helps nobody.
        let back = ConvergenceFailure.make(service, convergence, "failed to start", isRollback: true)
        #expect(back.hint?.contains("service rollback") == false)
    }

    @Test func saysWhyAnUpdateStopsTasksFirst() {
        var service = service(.replicated(1))
        service.updateStatus = .routine("updating", startedAt: .zero)
        let running = [task("a", 1, .running, on: "n1")]
        #expect(judge(service, running).note == nil)
        service.updateStatus?.message = "old tasks stop before new ones start"
        #expect(ConvergenceView.plain(judge(service, running)).contains("old tasks stop before new ones start"))
    }

    @Test func canariesThatRunAreWhatWasAskedFor() {
        var updated = service(.replicated(3))
        updated.updateStatus = UpdateStatus(state: "paused", message: "1 of 3 tasks runs the new version")
        #expect(judge(updated, []).verdict == .stuck("the update is paused: 1 of 3 tasks runs the new version"))
        updated.updateStatus?.awaitsPromotion = true
        #expect(judge(updated, []).verdict == .promotable("1 of 3 tasks runs the new version"))
    }

    @Test func detectsTasksWaitingForANode() {
        let pending = task("a", 1, .pending, message: "no suitable node")
        #expect(judge(service(.replicated(1)), [pending]).isWaitingForNodes)
        let mixed = [pending, task("b", 2, .preparing, on: "n1")]
        #expect(!judge(service(.replicated(2)), mixed).isWaitingForNodes)
        #expect(!judge(service(.replicated(1)), [task("b", 1, .running, on: "n1")]).isWaitingForNodes)
    }

    @Test func waitsForUpdates() {
        var service = service(.replicated(1))
        let running = [task("a", 1, .running, on: "n1")]
        service.updateStatus = UpdateStatus(state: "updating")
        #expect(judge(service, running).verdict == .converging)
        service.updateStatus = UpdateStatus(state: "paused", message: "task b failed")
        #expect(judge(service, running).verdict == .stuck("the update is paused: task b failed"))
        service.updateStatus = UpdateStatus(state: "completed")
        #expect(judge(service, running).verdict == .converged)
    }

    @Test func globalServicesNeedOneTaskPerNode() {
        let service = service(.global)
        #expect(judge(service, []).verdict == .converging)
        let half = judge(service, [task("a", nil, .running, on: "n1"), task("b", nil, .preparing, on: "n2")])
        #expect(half.verdict == .converging && half.desired == 2)
        let whole = judge(service, [task("a", nil, .running, on: "n1"), task("b", nil, .running, on: "n2")])
        #expect(whole.verdict == .converged && whole.lines.map(\.name) == ["web.host1", "web.host2"])
    }

    /// A node that is paused or down keeps its task of earlier settings, which counts among those that should run.
    @Test func globalServicesDoNotWaitForNodesThatTakeNoTasks() {
        var service = service(.global)
        service.serviceStatus = ServiceStatus(runningTasks: 2, desiredTasks: 2, completedTasks: 0)
        for state in ["completed", nil] {
            service.updateStatus = state.map { UpdateStatus(state: $0) }
            let updated = judge(service, [task("b", nil, .running, on: "n1")])
            #expect(updated.verdict == .converged && ConvergenceView.summary(updated) == "1 of 1 running")
        }
        #expect(judge(service, []).isWaitingForNodes, "there is no node at all for it")
    }

    @Test func manyTasksFitAScreen() {
        let tasks = (1...50).map { task("t\($0)", $0, $0 <= 10 ? .running : .preparing, on: "n1") }
        let lines = ConvergenceView.screen(judge(service(.replicated(50)), tasks))
        #expect(lines.first == "[====                ] web: 10 of 50 running")
        #expect(lines.count == 17 && lines.last == "  and 25 more")
        #expect(lines.dropFirst().dropLast().allSatisfy { $0.contains("preparing") })
    }

    @Test func failureNamesReasonAndNextStep() {
        let convergence = judge(
            service(.replicated(2)), [task("a", 1, .pending, message: "no suitable node (2 nodes: drained)")])
        let failure = ConvergenceFailure.make(service(.replicated(2)), convergence, "is not running after 5 seconds")
        #expect(failure.message.contains("web is not running after 5 seconds\n0 of 2 running"))
        #expect(failure.message.contains("web.1  pending: no suitable node (2 nodes: drained)"))
        #expect(failure.hint?.contains("clusterctl service ps web") == true)
    }

    @Test func aRunningTaskCountsBeforeANewerOneThatWasGivenUp() {
        let tasks = [
            task("a", 1, .running, on: "n1", age: 1), task("b", 1, .shutdown, on: "n2", desired: .shutdown, age: 2),
        ]
        #expect(judge(service(.replicated(1)), tasks).verdict == .converged)
    }

    @Test func aJobThatDidNotRunAgainSaysSo() {
        var before = service(.replicatedJob(total: 1, atOnce: 1))
        before.jobStatus = JobStatus()
        #expect(
            ConvergenceWait.success(before, in: .zero, before: before)
                == "web completed earlier and did not run again. Run 'clusterctl service update web --force' to repeat it"
        )
        var after = before
        after.jobStatus?.iteration = ObjectVersion(index: 1)
        #expect(ConvergenceWait.success(after, in: .seconds(1), before: before) == "web completed in 1.0 s")
    }

    @Test func aGlobalServiceWithoutNodesShowsTheirObjections() {
        let report = { (rank: Int?) in
            PlacementReport(
                serviceID: "s", serviceName: "web", priority: 50, taskName: nil, tasks: [],
                nodes: [.init(nodeID: "n1", node: "host1", rank: rank, reasons: ["is drained"])], sections: [])
        }
        #expect(ConvergenceFailure.objections(report(nil)) == "\nNo node can run its tasks:\n  host1: is drained")
        #expect(ConvergenceFailure.objections(report(1)) == "")
    }
}
