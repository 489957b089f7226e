import HTTP
import Model
import Platform
import Store
import Testing

@testable import Balancing
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct ScalingLoopTests {
    private static let labels = ["martlet.scale.max": "9", "martlet.scale.cpu": "50%"]

    private func cluster(_ tasks: Int) async throws -> (TestCluster, ScalingLoop) {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addService("web", replicas: UInt64(tasks))
        try await cluster.change(Service.self, "web") {
            $0.spec.labels = Self.labels
            $0.spec.taskTemplate.resources = ResourceRequirements(limits: Resources(nanoCPUs: 200_000_000))
        }
        for number in 1...tasks { try await cluster.addTask("t\(number)", node: "n1") }
        let loop = ScalingLoop(
            store: cluster.store, proposer: cluster.proposer, clock: cluster.time, usage: UsageBoard())
        return (cluster, loop)
    }

    private func report(_ milliCPUs: Int, of tasks: Int, to usage: UsageBoard) {
        let figures = (1...tasks).map { (id: "t\($0)", usage: TaskUsage(milliCPUs: milliCPUs, memory: 0)) }
        usage.apply(UsageReport(isWhole: true, tasks: figures), from: "n1")
    }

    @Test func decisionsStandInTheServiceWithTheirReason() async throws {
        let (cluster, loop) = try await cluster(2)
        var scalers: [String: Autoscaler] = [:]
        await loop.look(&scalers)
        #expect(cluster.snapshot.get(Service.self, "web")?.spec.replicas == 2, "nothing is known yet")
        #expect(loop.usage.figures.notes == ["web": "no metrics for CPU"])
        report(150, of: 2, to: loop.usage)
        await loop.look(&scalers)
        let service = try #require(cluster.snapshot.get(Service.self, "web"))
        #expect(service.spec.replicas == 3)
        #expect(service.scaling?.decisions.map(\.reason) == ["CPU at 75%, the target is 50%"])
        #expect(service.scaling?.decisions.first?.from == 2 && service.specBase == ObjectVersion())
    }

    /// scenarios.md, Updates and rollbacks, 14: a change of the number waits for an update under way.
    @Test func anUpdateUnderWayIsWaitedFor() async throws {
        let (cluster, loop) = try await cluster(2)
        try await cluster.change(Service.self, "web") { $0.updateStatus = UpdateStatus(state: "updating") }
        var scalers: [String: Autoscaler] = [:]
        report(150, of: 2, to: loop.usage)
        await loop.look(&scalers)
        #expect(cluster.snapshot.get(Service.self, "web")?.spec.replicas == 2)
        #expect(loop.usage.figures.notes == ["web": "an update is under way"])
    }

    @Test func withoutAQuorumNothingIsLost() async throws {
        let (cluster, loop) = try await cluster(2)
        var scalers: [String: Autoscaler] = [:]
        report(150, of: 2, to: loop.usage)
        await cluster.proposer.fail(times: 1)
        await loop.look(&scalers)
        #expect(cluster.snapshot.get(Service.self, "web")?.spec.replicas == 2)
        await loop.look(&scalers)
        #expect(cluster.snapshot.get(Service.self, "web")?.spec.replicas == 3)
    }

    @Test func tenDecisionsAreRemembered() {
        var service = Service(
            id: "web", createdAt: start,
            spec: ServiceSpec(name: "web", taskTemplate: TaskSpec(containerSpec: nil), mode: .replicated(0)))
        for number in 1...12 { service.scale(to: UInt64(number), because: "\(number)", at: start) }
        #expect(service.scaling?.decisions.map(\.reason) == (3...12).reversed().map { "\($0)" })
        #expect(service.scaling?.decisions.first?.from == 11 && service.spec.replicas == 12)
    }

    /// Deploying again keeps the present number; `clusterctl service scale` means another one.
    @Test func redeployingKeepsTheNumber() async throws {
        try await TestAPI.run { api in
            let labels = #""Labels":{"martlet.scale.schedule":"@yearly=4","stage":"a"}"#
            func mode(_ number: Int) -> String { #","Mode":{"Replicated":{"Replicas":\#(number)}}"# }
            let id = try await api.create("web", more: mode(4) + "," + labels)
            let body = TestAPI.service("web", more: mode(7) + "," + labels)
            let kept = try await api.call(
                .post, "/services/\(id)/update", query: api.version(ofService: id), body)
            #expect(kept.status == 200 && kept.text.contains("which stays 4"), "\(kept.text)")
            #expect(api.cluster.snapshot.get(Service.self, id)?.spec.replicas == 4)
            let scaled = try await api.call(
                .post, "/services/\(id)/update", query: api.version(ofService: id) + [("scale", "1")], body)
            #expect(scaled.text == #"{"Warnings":null}"#)
            let service = try #require(api.cluster.snapshot.get(Service.self, id))
            #expect(service.spec.replicas == 7 && service.scaling?.decisions.first?.reason == "set by a user")
            #expect(service.scaling?.heldSince != nil)
        }
    }

    /// A new label replaces no task, and the nodes read the metric of those that run.
    @Test func runningTasksHearOfTheMetric() throws {
        var world = try World(seed: 1, nodes: 2)
        try world.commit { tx in
            let spec = ServiceSpec(
                name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")), mode: .replicated(3))
            try tx.put(Service(id: "web", createdAt: World.start, spec: spec))
        }
        try world.settle()
        let before = Set(world.running("web").map(\.id))
        for metric in ["http://:80/#x", nil] {
            try world.change(Service.self, "web") { $0.spec.labels = metric.map { [Label.scaleMetric.name: $0] } }
            try world.settle()
            #expect(world.running("web").map { $0.labels?[Label.scaleMetric.name] } == [metric, metric, metric])
        }
        #expect(Set(world.running("web").map(\.id)) == before && before.count == 3)
    }
}
