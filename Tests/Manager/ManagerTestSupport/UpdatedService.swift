import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import Planning

/// The service `web` in a simulated cluster, and what tests of updates do with it.
struct UpdatedService {
    var world: World

    /// Runs `bb:1`.
    ///
    /// - Parameter update: as `order` or `failureAction` say it; the monitor's time is 5 s.
    init(
        _ mode: ServiceMode = .replicated(3), labels: [String: String] = [:], update: UpdateConfig? = nil,
        nodes: Int = 3
    ) throws {
        world = try World(seed: 7, nodes: nodes)
        let now = world.now
        let spec = ServiceSpec(
            name: "web", labels: labels,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"),
                restartPolicy: RestartPolicy(condition: .any, delay: 1_000_000_000),
                networks: [.init(target: "appnet")]), mode: mode, updateConfig: update)
        try world.commit { transaction in
            let service = Service(id: "web", createdAt: now, spec: spec)
            try transaction.put(service)
            try VersionHistory.note(service, after: nil, by: "user", "created", in: &transaction)
        }
        try world.settle()
    }

    var service: Service {
        get throws { try #require(world.snapshot.get(Service.self, "web")) }
    }

    var state: String? { world.snapshot.get(Service.self, "web")?.updateStatus?.state }

    /// Of the running tasks, sorted.
    var images: [String] { world.running("web").compactMap { $0.spec.containerSpec?.image }.sorted() }

    /// Images of the tasks that get requests, sorted.
    var answering: [String] {
        let endpoints = AssignmentPlan(world.snapshot).networks["appnet"]?.content.network.endpoints ?? []
        return endpoints.filter(\.isReady).compactMap {
            world.snapshot.get(ClusterTask.self, $0.taskID)?.spec.containerSpec?.image
        }.sorted()
    }

    func tasks(_ image: String) -> [ClusterTask] {
        world.running("web").filter { $0.spec.containerSpec?.image == image }
    }

    mutating func update(_ change: (inout ServiceSpec) -> Void) throws {
        try world.apply("web") { rules, service in
            var spec = service.spec
            change(&spec)
            return try rules.change(service, to: spec)
        }
    }

    mutating func deploy(_ image: String) throws { try update { $0.taskTemplate.containerSpec?.image = image } }

    mutating func scale(to replicas: UInt64) throws { try update { $0.mode = .replicated(replicas) } }

    mutating func rollBack(to number: UInt64? = nil) throws {
        let now = world.now
        try world.apply("web") { rules, service in
            try number.map { try rules.rollBack(service, to: $0, at: now) } ?? rules.rollBack(service, at: now)
        }
    }

    mutating func promote() throws {
        let now = world.now
        try world.apply("web") { rules, service in try rules.promote(service, at: now) }
    }

    mutating func fail(_ task: ClusterTask?) throws {
        let (id, now) = (try #require(task).id, world.now)
        try world.change(ClusterTask.self, id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
    }

    /// One round after the other until the condition holds, and `check` after each.
    mutating func until(
        _ what: String, limit: Int = 400, _ condition: (UpdatedService) throws -> Bool,
        check: (UpdatedService) throws -> Void = { _ in }
    ) throws {
        for _ in 0..<limit {
            try world.reconcile()
            try check(self)
            if try condition(self) { return }
            try world.stepAgents()
            try check(self)
        }
        Issue.record("\(what) does not come: \(state ?? "no update"), \(images)")
    }
}
