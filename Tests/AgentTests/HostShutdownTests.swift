import ContainerTestSupport
import Engine
import Model
import Platform
import TestSupport
import Testing

@testable import Agent

@Suite(.timeLimit(.minutes(15)))
struct HostShutdownTests {
    @Test(.enabled(if: canRunContainers)) func tasksStopInOrderWithTheirHooksAndCountAsLost() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node)
        func task(_ name: String, needs: String? = nil, slot: Int? = 1) -> ClusterTask {
            var task = makeTask(
                "trap 'cat /hook; sleep 0.3; exit 0' TERM; echo up; while :; do sleep 0.02; done", id: name)
            (task.serviceID, task.serviceName, task.slot) = (name, "shop_\(name)", slot)
            task.labels = [StackLabel.name: "shop"]
            task.labels?[Label.dependsOn.name] = needs
            task.spec.containerSpec?.stopGracePeriod = Duration.seconds(600).nanoseconds
            task.spec.containerSpec?.preStop = [ContainerHook(["sh", "-c", "echo hook >/hook"])]
            return task
        }
        let tasks = [task("web", needs: "db"), task("db"), task("agent", slot: nil)]
        await worker.apply(AssignmentSet(sequence: 1, tasks: tasks, networkState: NetworkState(revision: 1)))
        for task in tasks {
            try await eventually { (try? await node.output(Worker.containerID(task.id))) == ["stdout: up"] }
        }
        #expect(await worker.stopSequence.duration == .seconds(3 * (2 * 600 + 20)))
        await worker.stopWithHost(inOrderFor: .seconds(600))
        let names = Dictionary(uniqueKeysWithValues: tasks.map { (Worker.containerID($0.id), $0.id) })
        let events = node.engine.events.listen().recent.filter { ["kill", "die"].contains($0.action) }
        #expect(
            events.map { "\($0.action) \(names[$0.id] ?? "")" } == [
                "kill web", "die web", "kill db", "die db", "kill agent", "die agent",
            ])
        for task in await worker.tasks() {
            #expect(task.status.reason == .lost && task.status.containerStatus?.exitCode == 0)
            try await eventually {
                try await node.output(Worker.containerID(task.id)) == ["stdout: up", "stdout: hook"]
            }
        }
        await worker.stopAll()
        try await eventually { await worker.tasks().isEmpty }
        await node.close()
    }

    @Test func composeContainersStopBeforeWhatTheyNeedInTheirOwnProject() {
        func container(_ project: String, _ service: String, _ needs: String = "") -> ([String: String], Duration) {
            let labels = ["project": project, "service": service, "depends_on": needs]
            return (Dictionary(uniqueKeysWithValues: labels.map { ("com.docker.compose.\($0)", $1) }), .seconds(10))
        }
        let sequence = ComposeStopOrder.sequence(of: [
            container("shop", "db"), container("shop", "migrate", "db:service_healthy:false"),
            container("shop", "web", "migrate:service_completed_successfully:false,,:"), container("blog", "db"),
            ([:], .seconds(10)),
        ])
        #expect(sequence.steps.map(\.name) == ["shop/web", "blog/db", "/", "shop/migrate", "shop/db"])
    }
}
