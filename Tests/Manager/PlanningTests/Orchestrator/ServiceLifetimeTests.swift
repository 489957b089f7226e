import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

@Suite struct ServiceLifetimeTests {
    private func plan(
        label: (String, String), tasks: [(TaskState, desired: TaskState)], after seconds: Int = 0
    ) async throws -> Snapshot {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addService("web")
        try await cluster.change(Service.self, "web") { service in
            service.spec.labels = [label.0: label.1]
            service.spec.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none)
        }
        for (index, task) in tasks.enumerated() {
            try await cluster.addTask("t\(index)", node: "n1", state: task.0, desired: task.desired)
        }
        var draft = Draft(
            cluster.snapshot, now: start + .seconds(seconds), monotonic: .zero, identifiers: RandomIdentifiers())
        ServiceLifetime.removeIfAbandoned("web", &draft)
        if let service = draft.snapshot.get(Service.self, "web") {
            if service.spec.isStopped { ServiceLifetime.stop(service, &draft) }
            StartGate.plan(service, &draft)
        }
        return draft.snapshot
    }

    @Test func aSmallerServiceKeepsATaskThatStartsAndGivesUpOneThatHasEnded() throws {
        var world = try World(seed: 1, nodes: 1)
        try world.add("web") { $0.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none) }
        try world.settle()
        let first = try #require(world.running("web").first)
        try world.change(ClusterTask.self, first.id) { $0.status.state = .complete }
        try world.settle()
        for replicas: UInt64 in [2, 1] {
            try world.updateService("web") { $0.mode = .replicated(replicas) }
            try world.reconcile()
        }
        try world.settle()
        #expect(world.running("web").map(\.slot) == [2])
    }

    @Test func theTasksOfAStoppedServiceStayForTheirLogsUntilItStarts() throws {
        var world = try World(seed: 1, nodes: 1)
        try world.add("web") { $0.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none) }
        try world.settle()
        let first = try #require(world.running("web").first)
        try world.updateService("web") { $0.isStopped = true }
        try world.reconcile()
        try world.change(ClusterTask.self, first.id) {
            $0.status.state = .shutdown
            $0.status.containerStatus = .init(containerID: "c1")
        }
        try world.settle()
        #expect(world.snapshot.get(ClusterTask.self, first.id)?.status.state == .shutdown)
        try world.updateService("web") { $0.isStopped = false }
        try world.settle()
        #expect(world.running("web").count == 1 && !world.snapshot.has(ClusterTask.self, first.id))
    }

    @Test func aStoppedServiceKeepsOnlyItsFinishedTasks() async throws {
        let snapshot = try await plan(
            label: (Label.stopped.name, "true"),
            tasks: [(.running, .running), (.ready, .ready), (.complete, .shutdown)])
        #expect(snapshot.tasks(ofService: "web").map(\.desiredState) == [.remove, .remove, .shutdown])
    }

    @Test(arguments: [(LifetimeLabel.held, TaskState.ready), ("started", .running)])
    func aCommandStartsOnlyWhenItsClientSaysSo(value: String, desired: TaskState) async throws {
        let snapshot = try await plan(label: (Label.command.name, value), tasks: [(.ready, .ready)])
        #expect(snapshot.tasks(ofService: "web").map(\.desiredState) == [desired])
    }

    @Test(arguments: [
        (LifetimeLabel.held, TaskState.ready, 59, true), (LifetimeLabel.held, .ready, 61, false),
        (LifetimeLabel.held, .preparing, 600, true),
        (LifetimeLabel.held, .pending, 3_601, false), ("started", .running, 100_000, true),
        ("started", .complete, 61, false),
    ])
    func aCommandWithoutItsClientIsRemovedUnlessItRuns(value: String, state: TaskState, seconds: Int, stays: Bool)
        async throws
    {
        let snapshot = try await plan(label: (Label.command.name, value), tasks: [(state, .ready)], after: seconds)
        #expect(snapshot.has(Service.self, "web") == stays)
    }
}
