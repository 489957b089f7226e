import Model
import Platform
import Testing

@testable import Provisioning

@Suite struct ClusterHealthTests {
    private static func node(_ name: String, _ role: NodeRole, leads: Bool = false) -> Node {
        Node(
            id: name, createdAt: .zero, spec: NodeSpec(role: role),
            description: NodeDescription(
                hostname: name, platform: .init(architecture: nil, os: nil), resources: Resources(),
                engine: .init(engineVersion: "")),
            status: NodeStatus(state: .ready),
            managerStatus: role == .manager ? ManagerStatus(leader: leads, reachability: .reachable, address: "") : nil)
    }

    private static func health(running: UInt64 = 2, of desired: UInt64 = 2) -> ClusterHealth {
        var service = Service(
            id: "s", createdAt: .zero,
            spec: ServiceSpec(name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "web"))))
        service.serviceStatus = ServiceStatus(runningTasks: running, desiredTasks: desired, completedTasks: 0)
        let nodes = [node("a", .worker), node("b", .manager, leads: true), node("c", .manager), node("d", .manager)]
        return ClusterHealth(nodes: nodes, services: [service])
    }

    @Test func managersComeFirstAndTheLeaderLastAmongThem() {
        var (waiting, order) = (Set(["a", "b", "c", "d"]), [String]())
        while let node = Self.health().next(among: waiting), let id = waiting.remove(node.id) { order.append(id) }
        #expect(order == ["c", "d", "b", "a"])
    }

    @Test func lostTasksAndNodesAreRegressions() {
        var now = Self.health(running: 1)
        now.nodes[0].status.state = .down
        now.nodes[2].managerStatus?.reachability = .unreachable
        #expect(
            now.regressions(since: Self.health()) == [
                "node a is down", "node c is unreachable", "service web runs 1 of 2 tasks",
            ])
        #expect(now.regressions(since: now).isEmpty)
    }

    @Test func aServiceThatWasScaledDownIsNoRegression() {
        #expect(Self.health(running: 1, of: 1).regressions(since: Self.health()).isEmpty)
    }

    @Test func aSecondManagerOfThreeCannotBeSpared() {
        var health = Self.health()
        #expect(health.keepsQuorum(without: health.nodes[1]))
        health.nodes[2].managerStatus?.reachability = .unreachable
        #expect(!health.keepsQuorum(without: health.nodes[1]) && health.keepsQuorum(without: health.nodes[2]))
    }
}
