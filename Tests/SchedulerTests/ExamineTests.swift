import Model
import Testing

@testable import Scheduler

struct ExamineTests {
    @Test func everyRuleIsNamedWithItsFigures() throws {
        var full = SchedulerTests.node("a", memory: 1, labels: ["zone": "b", "kernel": "5.4"], tasks: ["web": 2])
        full.reserved = Reservation(nanoCPUs: 3_500_000_000, memoryBytes: 712 << 20)
        full.add(PendingTask(id: "p", serviceID: "other", hostPorts: [HostPort(transport: .tcp, port: 80)]))
        let wanted = Reservation(nanoCPUs: 1_000_000_000, memoryBytes: 512 << 20, others: ["gpu": 2])
        var task = PendingTask(
            id: "t", serviceID: "web", reservation: wanted,
            placement: Placement(
                constraints: ["node.labels.zone==a", "node.labels.kernel >= 5.10", "node.labels.disk == ssd"],
                maxReplicas: 2), hostPorts: [HostPort(transport: .tcp, port: 80)])
        task.companions.with = [.init(id: "db", name: "db")]
        task.companions.apart = [.init(id: "other", name: "other")]
        let verdict = try Scheduler.examine(task, on: [full])[0]
        #expect(
            verdict.objections == [
                "node.labels.zone is 'b', not 'a'", "node.labels.kernel is '5.4', not >= 5.10",
                "node.labels.disk is not set, not 'ssd'", "runs no task of db", "runs a task of other",
                "0.5 CPUs short (needs 1, free 0.5)", "200 MB of memory short (needs 512 MB, free 312 MB)",
                "2 gpu short (needs 2, free 0)", "its port 80/tcp is taken",
                "already runs 2 tasks of the service, the maximum per node",
            ])
        #expect(verdict.rank == nil)
    }

    @Test func nodesThatFitAreRanked() throws {
        let nodes = [
            SchedulerTests.node("a", tasks: ["web": 1]), SchedulerTests.node("b", tasks: ["db": 3]),
            SchedulerTests.node("c", takesTasks: false), SchedulerTests.node("d", tasks: ["db": 1]),
        ]
        let verdicts = try Scheduler.examine(PendingTask(id: "t", serviceID: "web"), on: nodes)
        #expect(verdicts.map(\.rank) == [3, 2, nil, 1])
        #expect(verdicts.map(\.merits.last) == ["1 task in all", "3 tasks in all", "0 tasks in all", "1 task in all"])
    }
}
