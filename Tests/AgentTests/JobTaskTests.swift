import ContainerTestSupport
import Engine
import Model
import TestSupport
import Testing

@testable import Agent

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct JobTaskTests {
    /// scenarios.md, Jobs: a log or proxy helper that runs on does not keep a job from its end.
    @Test("what a job's main process leaves behind ends with it, and the task is complete")
    func helpers() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node)
        let task = makeTask("sleep 600 & exit 0")
        await worker.apply(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, task.id) == .complete }
        // Its container is removed by hand: what is done stays done, also for the next daemon.
        try await node.engine.remove(Worker.containerID(task.id), force: true)
        let (next, _) = try await openWorker(node)
        #expect(await taskState(next, task.id) == .complete)
        await next.stopAll()
        try await eventually { await next.tasks().isEmpty }
        await node.close()
    }
}
