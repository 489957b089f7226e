import DockerAPI
import Images
import Model
import Platform
import Testing

@testable import Agent
@testable import Engine

struct TaskStateMachineTests {
    private func machine(desired: TaskState = .running) -> TaskStateMachine {
        var task = ClusterTask(
            id: "t1", createdAt: now, spec: TaskSpec(containerSpec: ContainerSpec(image: "bb")),
            serviceID: "s1", serviceName: "web", slot: 1, nodeID: "n1", desiredState: desired)
        task.status = TaskStatus(timestamp: now, state: .assigned)
        return TaskStateMachine(task, containerID: "c1")
    }

    private func wanting(_ state: TaskState, _ machine: TaskStateMachine) -> TaskStateMachine.Event {
        var task = machine.task
        task.desiredState = state
        return .assign(task)
    }

    private func exit(_ code: Int32) -> ContainerExit {
        ContainerExit(code: code, wasOutOfMemory: false, at: now, error: nil)
    }

    @Test("from assigned to complete, by all of Docker's states")
    func wholeLife() {
        var machine = machine()
        var states: [TaskState] = []
        func take(_ actions: [TaskStateMachine.Action]) -> [TaskStateMachine.Action] {
            if actions.contains(.report) { states.append(machine.status.state) }
            return actions.filter { $0 != .report }
        }
        #expect(take(machine.handle(.assign(machine.task))) == [.prepare])
        #expect(take(machine.handle(.prepared)) == [.start])
        #expect(take(machine.handle(.started(pid: 7))) == [])
        #expect(machine.status.containerStatus == .init(containerID: "c1", pid: 7))
        #expect(take(machine.handle(.exited(exit(0)))) == [.release])
        #expect(machine.status.containerStatus == .init(containerID: "c1", exitCode: 0))
        #expect(take(machine.handle(.done)) == [])
        #expect(take(machine.handle(.unassign)) == [.remove])
        #expect(take(machine.handle(.done)) == [.forget])
        #expect(states == [.preparing, .starting, .running, .complete])
    }

    private func startedWithChecks() throws -> TaskStateMachine {
        var task = machine().task
        task.spec.checks = try TaskChecks(labels: ["martlet.ready": "tcp:80", "martlet.leader": "tcp:81"])
        var machine = TaskStateMachine(task, containerID: "c1")
        _ = machine.handle(.assign(task))
        _ = machine.handle(.prepared)
        #expect(machine.handle(.started(pid: 7)) == [.report, .check])
        return machine
    }

    @Test func taskStartsUntilItIsReadyAndIsNotStoppedWhenItIsBusy() throws {
        var machine = try startedWithChecks()
        #expect(machine.handle(.readiness(failure: "refused")) == [.report])
        #expect(machine.status.state == .starting)
        #expect(machine.handle(.readiness(failure: nil)) == [.report])
        #expect(machine.status.state == .running && !machine.hasStoppedServing)
        #expect(machine.handle(.readiness(failure: nil)) == [])
        #expect(machine.handle(.readiness(failure: "busy")) == [.report])
        #expect(machine.status.state == .running && machine.hasStoppedServing)
    }

    @Test func resultsOfChecksSurviveARestartOfTheDaemon() throws {
        var machine = try startedWithChecks()
        _ = machine.handle(.leaderCheck(claim: 0))
        _ = machine.handle(.readiness(failure: nil))
        let network = ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")
        var record = ContainerRecord(
            specification: ContainerSpecification(id: "c1", name: "web", image: "bb", network: network),
            image: ContentDigest(of: []), arguments: [], stopSignal: 15, createdAt: now)
        record.life.phase = .running(.init(startedAt: now))
        var restored = TaskStateMachine(
            restoring: machine.task, status: machine.status, container: record, containerID: "c1")
        #expect(restored.resume(container: record, at: now) == [.check])
        #expect(restored.status == machine.status)
        #expect(restored.status.state == .running && restored.status.leaderClaim == 0)
    }

    @Test func failedFirstStartIsReportedWithTheExit() {
        var machine = machine()
        for event in [.assign(machine.task), .prepared, .started(pid: 7, isChecked: true)] as [TaskStateMachine.Event] {
            _ = machine.handle(event)
        }
        let failed = FirstStart(.failed, taskID: "t1", source: "data")
        #expect(machine.handle(.firstStart(FirstStart(.running, taskID: "t1", source: "data"))) == [.report])
        #expect(machine.handle(.firstStart(failed)) == [])
        #expect(machine.handle(.exited(exit(3))).contains(.report))
        #expect(machine.handle(.firstStart(nil)) == [])
        #expect(machine.status.state == .failed && machine.status.containerStatus?.firstStart == failed)
    }

    @Test func endlessKillsOfWorkersAreReportedAtOnceAndThenRarely() {
        var machine = machine()
        for event in [.assign(machine.task), .prepared, .started(pid: 7)] as [TaskStateMachine.Event] {
            _ = machine.handle(event)
        }
        let reported = (0..<720).filter { round in
            let kills = MemoryKills(count: round + 1, hasReachedLimit: true)
            return machine.handle(.memoryKills(kills), now: now + .seconds(5 * round)) == [.report]
        }
        #expect(reported.map { $0 * 5 } == [0, 10, 30, 70, 150, 310, 630, 1_270, 2_170, 3_070])
        #expect(machine.status.state == .running && machine.status.wasNodeOutOfMemory == nil)
        let last = TaskStateMachine.Event.memoryKills(MemoryKills(count: 720, hasReachedLimit: true))
        #expect(machine.handle(last, now: now + .seconds(5_000)) == [.report])
        #expect(machine.handle(last, now: now + .seconds(9_000)) == [])
        _ = machine.handle(.exited(exit(0)))
        #expect(machine.status.memoryKills == 720)
    }

    @Test(arguments: [true, false]) func aKilledTaskReportsTheCause(hasReachedLimit: Bool) {
        var machine = machine()
        var exit = ContainerExit(code: 137, wasOutOfMemory: true, at: now)
        exit.memoryKills = MemoryKills(count: 1, hasReachedLimit: hasReachedLimit)
        for event in [.assign(machine.task), .prepared, .started(pid: 7), .exited(exit)] as [TaskStateMachine.Event] {
            _ = machine.handle(event)
        }
        #expect(machine.status.reason == .outOfMemory && machine.status.memoryKills == 1)
        #expect(machine.status.wasNodeOutOfMemory == (hasReachedLimit ? nil : true))
    }

    @Test(arguments: [0, 137] as [Int32]) func aTaskLeavesLoadBalancingBeforeItStopsWithItsHost(code: Int32) {
        var machine = machine()
        for event in [.assign(machine.task), .prepared, .started(pid: 7)] as [TaskStateMachine.Event] {
            _ = machine.handle(event)
        }
        #expect(machine.handle(.hostShutdown) == [.report, .drain] && machine.hasStoppedServing)
        #expect(machine.handle(.drained) == [.stop])
        #expect(machine.handle(.exited(exit(code))) == [.report, .release])
        #expect(machine.status.state == .failed && machine.status.reason == .lost)
    }

    @Test func aShutdownNeitherStartsATaskNorStopsOneTwice() {
        var (preparing, stopping) = (machine(), machine())
        _ = preparing.handle(.assign(preparing.task))
        #expect(preparing.handle(.hostShutdown) == [] && preparing.handle(.prepared) == [.report])
        for event in [.assign(stopping.task), .prepared, .started(pid: 7)] as [TaskStateMachine.Event] {
            _ = stopping.handle(event)
        }
        #expect(stopping.handle(wanting(.shutdown, stopping)) == [.stop] && stopping.handle(.hostShutdown) == [])
        _ = stopping.handle(.exited(exit(0)))
        #expect(stopping.status.state == .shutdown)
    }

    @Test(arguments: [false, true])
    func taskWithRoutesRunsOnceItIsHealthyOrItsPortsAreOpen(hasHealthCheck: Bool) {
        var machine = machine()
        var task = machine.task
        task.routing = TaskRouting(networkID: "app", ports: ["shop.test": TaskRouting.exposedPort])
        _ = machine.handle(.assign(task))
        _ = machine.handle(.prepared)
        let actions = machine.handle(.started(pid: 7, isChecked: hasHealthCheck, exposedPorts: [8000]))
        #expect(actions.contains(.awaitPorts) == !hasHealthCheck)
        #expect(machine.status.state == .starting)
        #expect(machine.status.resolve(port: TaskRouting.exposedPort) == 8000)
        _ = machine.handle(.health(.healthy))
        #expect(machine.status.state == .running)
        #expect(machine.status.resolve(port: TaskRouting.exposedPort) == 8000)
    }

    @Test func wakingTaskWithoutRoutesRunsOnceItsFormerPortsAreOpen() {
        var machine = machine(desired: .ready)
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.formerPorts([5432]))
        _ = machine.handle(.prepared)
        #expect(machine.status.state == .ready && machine.status.formerPorts == [5432])
        _ = machine.handle(wanting(.running, machine))
        #expect(machine.handle(.started(pid: 7)).contains(.awaitPorts))
        #expect(machine.status.state == .starting)
        _ = machine.handle(.health(.healthy))
        #expect(machine.status.state == .running && machine.status.containerStatus?.closedPorts == nil)
    }

    @Test func taskThatEndsDuringItsSleepStillReportsItsFormerPorts() {
        var machine = machine(desired: .ready)
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.formerPorts([5432]))
        _ = machine.handle(.prepared)
        _ = machine.handle(wanting(.shutdown, machine))
        #expect(machine.status.state == .shutdown && machine.status.containerStatus?.closedPorts == [5432])
    }

    @Test("a failure says its exit code; nothing is restarted")
    func failure() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        #expect(machine.handle(.exited(exit(3))) == [.report, .release])
        #expect(machine.status.state == .failed)
        #expect(machine.status.error == "task: non-zero exit (3)")
        #expect(machine.handle(.done) == [])
        #expect(machine.handle(.assign(machine.task)) == [])
    }

    @Test(arguments: [LostContainer.byReboot, LostContainer.byShutdown, LostContainer.whileStopped])
    func containerThatWentDownWithItsNodeSaysSo(reason: String) {
        for code in [0, 137] as [Int32] {
            var machine = machine()
            _ = machine.handle(.assign(machine.task))
            _ = machine.handle(.prepared)
            _ = machine.handle(.started(pid: 7))
            var exit = ContainerExit(code: code, wasOutOfMemory: false, at: now, error: reason)
            exit.isLost = true
            _ = machine.handle(.exited(exit))
            #expect(machine.status.state == .failed && machine.status.reason == .lost)
        }
    }

    @Test(arguments: [TaskReason.lost, .outOfMemory, .exited])
    func reasonOfAnExitDoesNotDependOnItsWords(reason: TaskReason) {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        var exit = ContainerExit(code: 137, wasOutOfMemory: reason == .outOfMemory, at: now)
        if reason != .outOfMemory { exit.error = "other words" }
        if reason == .lost { exit.isLost = true }
        _ = machine.handle(.exited(exit))
        #expect(machine.status.state == .failed && machine.status.reason == reason)
    }

    /// A machine whose container has just started, and commands of `PostStart` are to run.
    private func primed(isChecked: Bool = false) -> TaskStateMachine {
        var task = machine().task
        task.spec.containerSpec?.postStart = [ContainerHook(["true"])]
        var machine = TaskStateMachine(task, containerID: "c1")
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        #expect(machine.handle(.started(pid: 7, isChecked: isChecked)) == [.report, .prime])
        return machine
    }

    @Test func taskRunsOnceTheCommandsAfterItsStartHaveSucceededAndItIsHealthy() {
        var first = primed()
        #expect(first.status.state == .starting)
        #expect(first.handle(.primed(nil)) == [.report])
        #expect(first.status.state == .running && first.status.containerStatus?.pid == 7)
        var second = primed(isChecked: true)
        #expect(second.handle(.health(.healthy)) == [])
        #expect(second.status.state == .starting)
        _ = second.handle(.primed(nil))
        #expect(second.status.state == .running)
        var third = primed(isChecked: true)
        _ = third.handle(.primed(nil))
        #expect(third.status.state == .starting)
        _ = third.handle(.health(.healthy))
        #expect(third.status.state == .running)
    }

    @Test func commandsAfterTheStartRunOnceWhateverBecomesOfTheDaemon() throws {
        var machine = primed(isChecked: true)
        let begun = machine.status
        _ = machine.handle(.primed(nil))
        let container = ContainerRecord(
            specification: ContainerSpecification(
                id: "c1", name: "c1", image: "web:1",
                network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")),
            image: try #require(ContentDigest("sha256:" + String(repeating: "0", count: 64))),
            arguments: [], stopSignal: 15, createdAt: .zero,
            life: ContainerLife(phase: .running(.init(startedAt: .zero))))
        var early = TaskStateMachine(
            restoring: machine.task, status: machine.status, container: container, containerID: "c1")
        _ = early.handle(.health(.starting, failedCheck: "refused"))
        #expect(early.status.state == .starting, "a check may fail before the machine is resumed")
        for (status, runsAgain) in [(begun, true), (machine.status, false)] {
            var next = TaskStateMachine(
                restoring: machine.task, status: status, container: container, containerID: "c1")
            #expect(next.resume(container: container).contains(.prime) == runsAgain)
        }
    }

    @Test(arguments: [false, true]) func aContainerThatWasBeingCreatedIsCreatedAgainAfterARestart(lacksFiles: Bool)
        throws
    {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        var container = ContainerRecord(
            specification: ContainerSpecification(
                id: "c1", name: "c1", image: "web:1",
                network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")),
            image: try #require(ContentDigest("sha256:" + String(repeating: "0", count: 64))), arguments: [],
            stopSignal: 15, createdAt: .zero)
        if lacksFiles { container.life = ContainerLife(phase: .exited(.init(startedAt: nil, exit: exit(128)))) }
        var next = TaskStateMachine(
            restoring: machine.task, status: machine.status, container: container, containerID: "c1")
        let actions = next.resume(container: container) + next.handle(.assign(machine.task))
        #expect(actions.contains(.prepare) && next.status.state == .preparing)
    }

    @Test func interruptedLoadOfADumpIsNeverRepeatedByTheNode() throws {
        var task = machine().task
        task.changeData { $0.load = "load" }
        var machine = TaskStateMachine(task, containerID: "c1")
        _ = machine.handle(.assign(task))
        _ = machine.handle(.prepared)
        #expect(machine.handle(.started(pid: 7)) == [.report, .prime] && machine.status.state == .starting)
        let container = ContainerRecord(
            specification: ContainerSpecification(
                id: "c1", name: "c1", image: "web:1",
                network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")),
            image: try #require(ContentDigest("sha256:" + String(repeating: "0", count: 64))),
            arguments: [], stopSignal: 15, createdAt: .zero,
            life: ContainerLife(phase: .running(.init(startedAt: .zero))))
        var next = TaskStateMachine(restoring: task, status: machine.status, container: container, containerID: "c1")
        #expect(next.resume(container: container) == [.stop])
        _ = next.handle(.exited(exit(0)))
        _ = next.handle(.done)
        #expect(next.status.error == "task: clusterd was restarted during martlet.backup.load")
        #expect(next.status.state == .failed && next.restartDelay == nil)
    }

    @Test func loadOfWhichTheNodeHasLostItsRecordIsReportedAsLost() {
        var task = machine().task
        task.changeData { $0.load = "load" }
        task.status.state = .starting
        var machine = TaskStateMachine(task, containerID: "c1")
        #expect(machine.handle(.assign(task)) == [.report])
        #expect(machine.status.state == .failed && machine.status.reason == .lost)
    }

    @Test func taskFailsWithACommandAfterItsStart() {
        var machine = primed()
        #expect(machine.handle(.primed("post_start: 'x' exited with code 3")) == [.stop])
        #expect(machine.handle(.exited(exit(0))) == [.report, .release])
        #expect(machine.status.state == .failed && machine.status.error?.hasSuffix("exited with code 3") == true)
        // It ended by itself, which also ends the command.
        machine = primed()
        #expect(machine.handle(.exited(exit(0))) == [.report, .release])
        #expect(machine.status.state == .failed)
        #expect(machine.handle(.primed("exited with code 137")) == [])
        // Nobody wants it any more.
        machine = primed()
        #expect(machine.handle(wanting(.shutdown, machine)) == [.stop])
        #expect(machine.handle(.primed("exited with code 137")) == [])
        _ = machine.handle(.exited(exit(143)))
        #expect(machine.status.state == .shutdown)
    }

    @Test("what cannot be prepared is rejected, what cannot be started has failed")
    func refusals() {
        var first = machine()
        _ = first.handle(.assign(first.task))
        #expect(first.handle(.failed("No such image: bb")) == [.report, .release])
        #expect(first.status.state == .rejected)
        #expect(first.status.error == "No such image: bb")
        var second = machine()
        _ = second.handle(.assign(second.task))
        _ = second.handle(.prepared)
        #expect(second.handle(.failed("no such program")) == [.report, .release])
        #expect(second.status.state == .failed)
    }

    @Test("what is told of the preparation is reported, and its end counts as given up once the task is to go")
    func progressOfPreparation() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        #expect(machine.handle(.progress("fetching image, 40 %")) == [.report])
        #expect(machine.status.state == .preparing && machine.status.message == "fetching image, 40 %")
        #expect(machine.handle(.progress("fetching image, 40 %")) == [])
        #expect(machine.handle(wanting(.shutdown, machine)) == [])
        #expect(machine.handle(.failed("CancellationError()")) == [.report, .release])
        #expect(machine.status.state == .shutdown && machine.status.error == nil)
        #expect(machine.handle(.progress("fetching image, 50 %")) == [])
    }

    @Test("ready waits until it is to run")
    func readyFirst() {
        var machine = machine(desired: .ready)
        _ = machine.handle(.assign(machine.task))
        #expect(machine.handle(.prepared) == [.report])
        #expect(machine.status.state == .ready)
        #expect(machine.handle(wanting(.running, machine)) == [.report, .start])
        #expect(machine.status.state == .starting)
    }

    @Test("a task waits for its secrets, and says so; what the cluster does not have is not waited for")
    func supplies() {
        var machine = machine()
        _ = machine.handle(.supplied(.awaited))
        #expect(machine.status.state == .preparing)
        #expect(machine.status.message == "waiting for a manager to send its secrets and configs")
        #expect(machine.handle(.assign(machine.task)) == [], "said once")
        #expect(machine.handle(.supplied(.complete)) == [.prepare])
        // Lost again, by a restart of the daemon, between the making and the start.
        _ = machine.handle(.supplied(.awaited))
        #expect(machine.handle(.prepared) == [.report, .report, .report])
        #expect(machine.status.state == .starting)
        #expect(machine.status.message?.hasPrefix("waiting") == true)
        var other = machine
        #expect(machine.handle(.supplied(.complete)) == [.start])
        #expect(machine.handle(.started(pid: 7)) == [.report])
        #expect(machine.handle(.supplied(.missing("secret not found: db"))) == [], "it runs, with what it has")
        #expect(other.handle(.supplied(.missing("secret not found: db"))) == [.report, .release])
        #expect(other.status.state == .failed && other.status.error == "secret not found: db")
        var third = self.machine()
        _ = third.handle(.supplied(.awaited))
        #expect(third.handle(.supplied(.missing("config not found: x"))) == [.report])
        #expect(third.status.state == .rejected && third.status.error == "config not found: x")
        var fourth = self.machine()
        _ = fourth.handle(.supplied(.awaited))
        #expect(fourth.handle(wanting(.shutdown, fourth)) == [.report], "what waits can be told to end")
    }

    /// Its records went with a power failure or a damaged disk, or the managers came back from a backup.
    @Test func aTaskThatRunsForTheManagersAloneHasFailed() {
        var task = machine().task
        task.status.state = .running
        var machine = TaskStateMachine(task, containerID: "c1")
        #expect(machine.handle(.assign(task)) == [.report])
        #expect(machine.status.state == .failed)
        #expect(machine.handle(.unassign) == [.remove])
    }

    @Test("shutdown while it runs: stopped, then shut down, whatever the exit code")
    func shutdown() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        #expect(machine.handle(wanting(.shutdown, machine)) == [.stop])
        #expect(machine.handle(wanting(.shutdown, machine)) == [])
        #expect(machine.handle(.exited(exit(137))) == [.report, .release])
        #expect(machine.status.state == .shutdown)
        #expect(machine.status.containerStatus?.exitCode == 137)
        // It is never started again, whatever old word comes late.
        #expect(machine.handle(wanting(.running, machine)) == [])
        #expect(machine.task.desiredState == .shutdown)
    }

    @Test("shutdown in the midst of preparation: answered first, then given back")
    func shutdownWhilePreparing() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        #expect(machine.handle(wanting(.shutdown, machine)) == [])
        #expect(machine.handle(.prepared) == [.report, .report, .release])
        #expect(machine.status.state == .shutdown)
    }

    @Test("removed while it runs: stopped, removed, forgotten")
    func removal() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        #expect(machine.handle(.unassign) == [.stop])
        #expect(machine.handle(.exited(exit(0))) == [.report, .remove])
        #expect(machine.handle(.done) == [.forget])
    }

    @Test("what cannot be given back is tried again after a rest, and not forgotten before it is gone")
    func givingBackFails() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        #expect(machine.handle(.exited(exit(0))) == [.report, .release])
        #expect(machine.handle(.failed("no answer")) == [.rest])
        #expect(machine.handle(.unassign) == [])
        #expect(machine.handle(.rested) == [.remove])
        #expect(machine.handle(.failed("no answer")) == [.rest])
        #expect(machine.handle(.rested) == [.remove])
        #expect(machine.handle(.done) == [.forget])
    }

    @Test func containerThatCannotBeStoppedIsTriedAgainAfterARest() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        #expect(machine.handle(.unassign) == [.stop])
        #expect(machine.handle(.failed("did not stop after SIGKILL")) == [.report, .rest])
        #expect(machine.handle(.unassign) == [])
        #expect(machine.handle(.rested) == [.stop])
        #expect(machine.handle(.failed("did not stop after SIGKILL")) == [.rest])
        // Its end is not waited for any longer.
        #expect(machine.handle(.exited(exit(137))) == [.report, .remove])
    }

    @Test("a task runs once it is healthy; an unhealthy one takes no more requests, is stopped and has failed")
    func health() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        #expect(machine.handle(.health(.starting)) == [])
        #expect(machine.handle(.started(pid: 7, isChecked: true)) == [.report])
        #expect(machine.status.state == .starting && machine.status.containerStatus?.pid == 7)
        var never = machine
        #expect(machine.handle(.health(.healthy)) == [.report])
        #expect(machine.status.state == .running && machine.status.isUnhealthy == nil)
        #expect(machine.handle(.health(.unhealthy)) == [.report, .drain])
        #expect(machine.status.state == .running && machine.status.isUnhealthy == true)
        #expect(machine.handle(.drained) == [.stop])
        #expect(machine.handle(.exited(exit(143))) == [.report, .release])
        #expect(machine.status.state == .failed && machine.status.isUnhealthy == nil)
        #expect(machine.status.error == "task: non-zero exit (143): unhealthy container")
        // One that never served requests has none to wait for.
        #expect(never.handle(.health(.unhealthy)) == [.stop])
        #expect(never.handle(.exited(exit(0))) == [.report, .release])
        #expect(never.status.error == "task: unhealthy container")
    }

    @Test("the output of a failing check is reported while the task starts, and when it has failed as unhealthy")
    func failedCheck() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7, isChecked: true))
        #expect(machine.handle(.health(.starting, failedCheck: "refused")) == [.report])
        #expect(machine.status.state == .starting && machine.status.failedCheck == "refused")
        #expect(machine.handle(.health(.starting, failedCheck: "refused")) == [], "the same output is no news")
        var crashed = machine
        _ = crashed.handle(.exited(exit(2)))
        #expect(crashed.status.error == "task: non-zero exit (2)" && crashed.status.failedCheck == nil)
        _ = machine.handle(.health(.healthy))
        #expect(machine.status.state == .running && machine.status.failedCheck == nil)
        _ = machine.handle(.health(.unhealthy, failedCheck: "HTTP 500"))
        _ = machine.handle(.drained)
        _ = machine.handle(.exited(exit(0)))
        #expect(machine.status.error == "task: unhealthy container: HTTP 500")
        #expect(machine.status.failedCheck == "HTTP 500")
    }

    @Test(
        "a task that is being stopped is complete only if it belongs to a job and exits with 0",
        arguments: [(true, 0, .complete), (true, 143, .shutdown), (false, 0, .shutdown)] as [(Bool, Int32, TaskState)])
    func endWhileStopping(isJob: Bool, code: Int32, state: TaskState) {
        var machine = machine()
        var task = machine.task
        task.jobIteration = isJob ? ObjectVersion() : nil
        _ = machine.handle(.assign(task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.started(pid: 7))
        #expect(machine.handle(wanting(.shutdown, machine)) == [.stop])
        _ = machine.handle(.exited(exit(code)))
        #expect(machine.status.state == state)
    }

    @Test("a health that is heard of before the start is answered counts")
    func earlyHealth() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        _ = machine.handle(.health(.healthy))
        _ = machine.handle(.started(pid: 7, isChecked: true))
        #expect(machine.status.state == .running)
    }

    @Test("a container that ends before its start is answered")
    func quickEnd() {
        var machine = machine()
        _ = machine.handle(.assign(machine.task))
        _ = machine.handle(.prepared)
        #expect(machine.handle(.exited(exit(0))) == [])
        #expect(machine.handle(.started(pid: 7)) == [.report, .report, .release])
        #expect(machine.status.state == .complete)
    }

    @Test("random events: the state never goes back, one thing at a time, and a terminal state stays")
    func neverBackwards() {
        for seed in UInt64(1)...200 {
            var random = seed &* 0x9E37_79B9_7F4A_7C15
            func next(_ bound: UInt64) -> UInt64 {
                random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                return (random >> 33) % bound
            }
            var machine = machine()
            var previous = machine.status.state
            for _ in 0..<60 {
                let event: TaskStateMachine.Event =
                    switch next(13) {
                    case 0: .assign(machine.task)
                    case 1: wanting([.ready, .running, .shutdown][Int(next(3))], machine)
                    case 2: .prepared
                    case 3: .started(pid: 5)
                    case 4: .failed("no")
                    case 5, 6: .exited(exit(Int32(next(2))))
                    case 7: .done
                    case 8: .rested
                    case 9: .started(pid: 5, isChecked: true)
                    case 10: .health([.starting, .healthy, .unhealthy][Int(next(3))])
                    case 11: .drained
                    default: .unassign
                    }
                let actions = machine.handle(event)
                #expect(actions.filter { $0 != .report && $0 != .forget }.count <= 1, "seed \(seed)")
                #expect(machine.status.state >= previous, "seed \(seed)")
                if previous.isTerminal { #expect(machine.status.state == previous, "seed \(seed)") }
                previous = machine.status.state
            }
        }
    }
}

/// The time of all events whose time does not matter.
private let now = Timestamp(seconds: 1_700_000_000)

extension TaskStateMachine {
    fileprivate mutating func handle(_ event: Event) -> [Action] { handle(event, now: now) }
    fileprivate mutating func resume(container: ContainerRecord?) -> [Action] { resume(container: container, at: now) }
}
