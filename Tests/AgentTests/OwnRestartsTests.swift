import Model
import Platform
import Testing

@testable import Agent
@testable import Engine

/// The tasks that a node may restart without a manager.
struct OwnRestartsTests {
    private func task(_ change: (inout ClusterTask) -> Void = { _ in }) -> ClusterTask {
        var task = ClusterTask(
            id: "t1", createdAt: now, spec: TaskSpec(containerSpec: ContainerSpec(image: "bb")), serviceID: "s1",
            serviceName: "web", slot: 1, nodeID: "n1", desiredState: .running)
        task.status = TaskStatus(timestamp: now, state: .assigned)
        change(&task)
        return task
    }

    private func crashed(_ task: ClusterTask, code: Int32 = 3) -> TaskStateMachine {
        var machine = TaskStateMachine(task, containerID: "c1")
        _ = machine.handle(.assign(task))
        _ = machine.handle(.prepared)
        crash(&machine, code: code)
        return machine
    }

    private func crash(_ machine: inout TaskStateMachine, code: Int32 = 3) {
        _ = machine.handle(.started(pid: 7))
        _ = machine.handle(.exited(ContainerExit(code: code, wasOutOfMemory: false, at: now, error: nil)))
        _ = machine.handle(.done)
    }

    @Test func crashedTaskRunsAgainAndSaysSo() {
        var machine = crashed(task())
        #expect(machine.restartDelay == Model.RestartPolicy.usualDelay)
        #expect(machine.handle(.restart) == [.report, .restart])
        _ = machine.handle(.started(pid: 8))
        #expect(machine.status.state == .running && machine.status.containerStatus?.pid == 8)
        #expect(machine.status.message == "restarted by its node without a manager, after task: non-zero exit (3)")
    }

    @Test func restartPolicyDecides() {
        var policy = Model.RestartPolicy()
        policy.condition = .onFailure
        policy.maxAttempts = 2
        let limited = task { $0.spec.restartPolicy = policy }
        #expect(crashed(limited, code: 0).restartDelay == nil)
        var machine = crashed(limited)
        for _ in 0..<2 {
            #expect(machine.handle(.restart).contains(.restart))
            crash(&machine)
        }
        #expect(machine.handle(.restart).isEmpty && machine.status.state == .failed)
    }

    @Test func taskThatIsToStopOrMayBeReplacedStaysDown() {
        var machine = crashed(task())
        _ = machine.handle(.assign(task { $0.desiredState = .shutdown }))
        #expect(machine.restartDelay == nil)
        #expect(crashed(task { $0.labels = ["martlet.placement.lost-node": "replace"] }).restartDelay == nil)
    }

    @Test(arguments: [UInt64(0), 1]) func taskThatFailedBeforeARebootStaysDownIfItsAttemptsAreLimited(attempts: UInt64)
    {
        var policy = Model.RestartPolicy()
        policy.maxAttempts = attempts
        let global = task { ($0.slot, $0.spec.restartPolicy) = (nil, policy) }
        let delay = OwnRestarts().delay(of: global, after: TaskStatus(timestamp: now, state: .failed))
        #expect((delay == nil) == (attempts > 0))
    }

    @Test func afterARebootOnlyTasksThatRunNowhereElseStart() {
        var lost = TaskStatus(timestamp: now, state: .failed)
        lost.reason = .lost
        let pinned = task { $0.spec.placement = Placement(constraints: ["node.hostname == host2"]) }
        let preferring = task { $0.spec.placement = Placement(constraints: ["node.hostname!=host1"]) }
        let delays = [pinned, task { $0.slot = nil }, preferring, task()].map {
            OwnRestarts().delay(of: $0, after: lost)
        }
        #expect(delays == [.zero, .zero, nil, nil])
    }
}

private let now = Timestamp(seconds: 1_700_000_000)

extension TaskStateMachine {
    fileprivate mutating func handle(_ event: Event) -> [Action] { handle(event, now: now) }
}
