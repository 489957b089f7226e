import Model
import Platform
import Testing

@testable import APIClient
@testable import clusterctl

struct ExplainTests {
    @Test func nodesAreListedWithTheirReasons() {
        let report = PlacementReport(
            serviceID: "s", serviceName: "web", priority: 50, taskName: nil,
            tasks: [
                .init(id: "a", name: "web.1", state: .running, node: "host1", reason: nil),
                .init(id: "b", name: "web.2", state: .pending, node: nil, reason: "no suitable node"),
            ],
            nodes: [
                .init(nodeID: "n1", node: "host1", rank: 1, reasons: ["1 task of the service, 9 in all"]),
                .init(
                    nodeID: "n3", node: "host3", rank: nil, reasons: ["drained", "node.labels.zone is 'b', not 'a'"]),
            ], sections: [.init("Waiting", ["1 task: no suitable node"])])
        #expect(
            Explain.text(of: report, width: nil) == """
                web, priority 50

                TASK    STATE     NODE    REASON
                web.1   running   host1
                web.2   pending           no suitable node

                NODE    CHOICE   REASON
                host1   1        1 task of the service, 9 in all
                host3   -        drained; node.labels.zone is 'b', not 'a'

                Waiting:
                  1 task: no suitable node

                """)
    }

    @Test func failingChecksAreShownUntilALaterTaskIsHealthy() {
        func task(_ age: Int64, slot: Int, _ state: TaskState, _ output: String? = nil) -> ClusterTask {
            var task = ClusterTask(
                id: "\(slot)-\(age)", createdAt: Timestamp(seconds: age), spec: TaskSpec(containerSpec: nil),
                serviceID: "s",
                serviceName: "web", slot: slot)
            (task.status.state, task.status.failedCheck) = (state, output)
            return task
        }
        let listed = [task(2, slot: 1, .ready), task(2, slot: 2, .running), task(2, slot: 3, .starting, "refused")]
        let ended = (1...3).map { task(1, slot: $0, .failed, "HTTP 500") }
        let report = PlacementReport(
            serviceID: "s", serviceName: "web", priority: 50, taskName: nil,
            tasks: listed.map {
                .init(id: $0.id, name: $0.shortName(nodes: [:]), state: $0.status.state, node: nil, reason: nil)
            }, nodes: [], sections: [])
        #expect(Explain.failingChecks(ended + listed, in: report) == ["web.1: HTTP 500", "web.3: refused"])
        #expect(listed[2].trouble == "health check: refused")
    }

    @Test func aMoveThatFailedSaysWhy() {
        var move = TaskMove(
            taskID: "t", taskName: "web.1", serviceID: "s", from: "n1", to: "n2", reason: "r", state: .done)
        #expect(RebalanceCommand.line(move, nodes: ["n2": "host2"]) == "web.1 moved to host2")
        (move.state, move.message) = (.failed, "no such image")
        #expect(RebalanceCommand.line(move, nodes: ["n1": "host1"]) == "web.1 stays on host1: no such image")
    }

    @Test func prioritiesAndResourcesAreRead() throws {
        let words = ["web", "--image", "a:1", "--priority", "80", "--generic-resource", "gpu=2"]
        let spec = try ServiceSpec.spec(name: "web", from: ArgumentParser.parse(words, for: ServiceDeploy.syntax))
        #expect(spec.labels?["martlet.priority"] == "80")
        #expect(spec.taskTemplate.resources?.reservations?.genericResources == [GenericResource("gpu", count: 2)])
        #expect(throws: UsageError.self) {
            let wrong = ["web", "--image", "a:1", "--generic-resource", "gpu=some"]
            _ = try ServiceSpec.spec(name: "web", from: ArgumentParser.parse(wrong, for: ServiceDeploy.syntax))
        }
    }
}
