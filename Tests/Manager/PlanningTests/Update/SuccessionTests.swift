import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// An update that stops first keeps each old task until its successor's node has the image.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SuccessionTests {
    /// What limits the room for a second task beside an old one.
    enum Shape: CaseIterable {
        case plain, global, hostPort, globalWithHostPort, allMemory, onePerNode, volume

        func apply(to spec: inout ServiceSpec) {
            switch self {
            case .plain, .global: break
            case .hostPort, .globalWithHostPort:
                spec.endpointSpec = EndpointSpec(ports: [
                    PortConfig(targetPort: 80, publishedPort: 80, publishMode: .host)
                ])
            case .allMemory:
                spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 6 << 30))
            case .onePerNode: spec.taskTemplate.placement = Placement(maxReplicas: 1)
            case .volume:
                spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/data")]
            }
        }
    }

    private func web(_ shape: Shape = .plain, _ update: UpdateConfig = UpdateConfig()) throws -> UpdatedService {
        let isGlobal = shape == .global || shape == .globalWithHostPort
        var web = try UpdatedService(isGlobal ? .global : .replicated(3), update: update)
        try web.update(shape.apply)
        try web.world.settle()
        try #require(web.images == ["bb:1", "bb:1", "bb:1"])
        web.world.missing = ["bb:12"]
        return web
    }

    private func ids(_ web: UpdatedService) -> Set<String> { Set(web.world.running("web").map(\.id)) }

    @Test(arguments: Shape.allCases, ["stop-first", "start-first"])
    func aMissingImageStopsNoTask(shape: Shape, order: String) throws {
        var web = try web(shape, UpdateConfig(parallelism: 0, order: order))
        let before = ids(web)
        try web.deploy("bb:12")
        try web.world.settle()
        #expect(web.state == "paused" && ids(web) == before)
        try web.rollBack()
        try web.world.settle()
        #expect(web.state == "rollback_completed" && ids(web) == before)
    }

    @Test(arguments: [("rollback", "rollback_completed"), ("continue", "paused")])
    func aMissingImageStopsNoTaskWhateverTheFailureAction(action: String, state: String) throws {
        var web = try web(.plain, UpdateConfig(failureAction: action))
        let before = ids(web)
        try web.deploy("bb:12")
        try web.world.settle()
        #expect(web.state == state && ids(web) == before)
    }

    /// `InvariantWatch` checks that no two containers of a slot run at once.
    @Test func aRetryAfterAFailedPullAlsoStopsFirst() throws {
        var web = try web(.plain, UpdateConfig(failureAction: "continue"))
        try web.deploy("bb:12")
        try web.until("a failed pull") { web in
            web.world.snapshot.tasks(ofService: "web").contains { $0.status.state == .rejected }
        }
        web.world.missing = []
        try web.world.settle()
        #expect(web.state == "completed" && web.images == ["bb:12", "bb:12", "bb:12"])
    }

    @Test(arguments: Shape.allCases, [1, 0] as [UInt64])
    func anUpdateCompletesWithOneTaskOnEachNode(shape: Shape, parallelism: UInt64) throws {
        var web = try web(shape, UpdateConfig(parallelism: parallelism))
        try web.deploy("bb:2")
        try web.until("the end") {
            $0.state == "completed"
        } check: { web in
            let plan = AssignmentPlan(web.world.snapshot)
            for node in web.world.machines.keys {
                let started = web.world.snapshot.tasks(onNode: node).filter {
                    [.starting, .running].contains($0.status.state)
                }
                if shape == .hostPort || shape == .allMemory { #expect(started.count <= 1) }
                let ports = plan.assignment(of: node).networks.publishedPorts
                #expect(ports.allSatisfy { port in port.hostTaskID.map { !isHeld($0, web) } ?? true })
            }
        }
        #expect(web.images == ["bb:2", "bb:2", "bb:2"])
        #expect(web.world.spread("web") == ["node1": 1, "node2": 1, "node3": 1])
    }

    private func isHeld(_ id: String, _ web: UpdatedService) -> Bool {
        let snapshot = web.world.snapshot
        return snapshot.get(ClusterTask.self, id).flatMap { Succession.predecessor(of: $0, in: snapshot) } != nil
    }

    @Test func aVersionThatFitsNoNodeStopsNoTask() throws {
        var web = try web()
        let before = ids(web)
        try web.update { $0.taskTemplate.placement = Placement(constraints: ["node.hostname==mistyped"]) }
        try web.world.settle()
        #expect(web.state == "updating" && ids(web) == before)
    }

    /// `web` with one replica, and the network `small` with its five addresses, of which `other` takes one more than it has replicas.
    private func web(on network: String, besideReplicas replicas: UInt64) throws -> UpdatedService {
        var web = try UpdatedService(.replicated(1))
        let now = web.world.now
        let pool = IPAMConfiguration(config: [.init(subnet: "10.9.0.0/29", gateway: "10.9.0.1")])
        try web.world.commit { try $0.put(Network(id: "small", createdAt: now, name: "small", ipam: pool)) }
        try web.update { $0.taskTemplate.networks = [.init(target: network)] }
        try web.world.settle()
        let spec = ServiceSpec(
            name: "other",
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1"), networks: [.init(target: "small")]),
            mode: .replicated(replicas))
        try web.world.commit { try $0.put(Service(id: "other", createdAt: now, spec: spec)) }
        try web.world.settle()
        return web
    }

    @Test func onAFullNetworkTheNewTaskGetsTheAddressOfTheOldOne() throws {
        var web = try web(on: "small", besideReplicas: 2)
        try web.deploy("bb:2")
        try web.until("the end") { $0.state == "completed" }
        #expect(web.images == ["bb:2"])
    }

    /// The old task has no address on that network, or a task of `other` waits for one too.
    @Test(arguments: ["appnet", "small"]) func anOldTaskStaysIfItsEndSecuresNoAddress(network: String) throws {
        var web = try web(on: network, besideReplicas: 4)
        let before = ids(web)
        try web.update { spec in
            spec.taskTemplate.containerSpec?.image = "bb:2"
            spec.taskTemplate.networks = [.init(target: "small")]
        }
        try web.world.settle()
        #expect(web.state == "updating" && ids(web) == before && before.count == 1)
        try web.world.updateService("other") { $0.mode = .replicated(1) }
        try web.until("the end") { $0.state == "completed" }
        #expect(web.images == ["bb:2"])
    }

    @Test func aHeldTaskStartsWhenItsPredecessorFails() throws {
        var web = try UpdatedService(.replicated(1))
        try web.deploy("bb:2")
        try web.world.reconcile()
        try web.fail(web.tasks("bb:1").first)
        try web.world.settle()
        #expect(web.state == "completed" && web.images == ["bb:2"])
    }
}
