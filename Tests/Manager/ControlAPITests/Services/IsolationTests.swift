import DockerAPI
import Model
import NetworkPolicy
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// Policies, runtimes and user namespaces, as the API checks them and the planners place their tasks.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct IsolationTests {
    private static let closed = ["martlet.allow.from": "none"]

    private func refusal(_ body: () throws -> Void) -> String {
        do { try body() } catch { return "\(error)" }
        return "accepted"
    }

    /// `node2` is of an earlier version. `node1` has runsc and user namespaces.
    private func mixedCluster() throws -> World {
        var world = try World(seed: 35, nodes: 2)
        try world.change(Node.self, "node2") { $0.abilities = [] }
        try world.change(Node.self, "node1") { $0.description.isolation = NodeIsolation(runtimes: ["crun", "runsc"]) }
        let network = Network(id: "guarded", createdAt: world.now, name: "guarded")
        try world.commit { try $0.put(network) }
        return world
    }

    private func onNetwork(_ spec: inout ServiceSpec) {
        (spec.taskTemplate.networks, spec.mode) = ([NetworkAttachmentConfig(target: "guarded")], .replicated(2))
    }

    @Test func policyIsRefusedWhileANodeOnItsNetworkCannotEnforceIt() throws {
        var world = try mixedCluster()
        try world.write("web", as: nil, change: onNetwork)
        try world.settle()
        #expect(
            refusal { try world.write("db", as: nil, labels: Self.closed, change: onNetwork) }.contains(
                "cannot be enforced on node2"))
        #expect(refusal { try world.write("alone", as: nil, labels: Self.closed) } == "accepted")
    }

    @Test func tasksOnANetworkWithAPolicyAvoidNodesThatCannotEnforceIt() throws {
        var world = try mixedCluster()
        try world.write("db", as: nil, labels: Self.closed, change: onNetwork)
        try world.write("web", as: nil, change: onNetwork)
        try world.settle()
        #expect((world.running("db") + world.running("web")).map(\.nodeID) == Array(repeating: "node1", count: 4))
    }

    @Test func removedServiceKeepsItsPolicyUntilItsTasksHaveEnded() throws {
        var world = try mixedCluster()
        try world.write("db", as: nil, labels: Self.closed)
        try world.settle()
        let first = PolicyPlan(world.snapshot)
        try world.commit { $0.delete(Service.self, "db") }
        let second = PolicyPlan(world.snapshot, after: first)
        #expect(second.policies != nil && second.policies == first.policies)
        try world.settle()
        #expect(PolicyPlan(world.snapshot, after: second).policies == nil)
    }

    @Test func labelsOfTheContainerApplyToTheService() throws {
        var world = try mixedCluster()
        try world.write("db", as: nil) { $0.taskTemplate.containerSpec?.labels = Self.closed }
        #expect(PolicyPlan(world.snapshot).policies?.services.first?.incoming == .init([]))
    }

    @Test(arguments: [["martlet.runtime": "runsc"], ["martlet.userns": "auto"]])
    func labelReplacesTheTasksByOnesOnNodesThatHaveTheIsolation(labels: [String: String]) throws {
        var world = try mixedCluster()
        try world.write("web", as: nil) { $0.mode = .replicated(2) }
        try world.settle()
        try world.write("web", as: nil, labels: labels)
        try world.settle()
        #expect(world.running("web").map(\.nodeID) == ["node1", "node1"])
        #expect(world.running("web").allSatisfy { Isolation($0.spec.containerSpec?.hostOptions).labels == labels })
    }

    @Test func tasksOnTheHostsNetworkAvoidNodesThatRequireIsolation() throws {
        var world = try mixedCluster()
        try world.change(Node.self, "node1") { $0.description.isolation?.requiresUserNamespace = true }
        for (name, labels) in [("plain", [:]), ("exempt", ["martlet.userns": "host"])] {
            try world.write(name, as: nil, labels: labels) {
                ($0.taskTemplate.networks, $0.mode) = ([NetworkAttachmentConfig(target: "host")], .replicated(2))
            }
        }
        try world.settle()
        #expect(world.running("plain").map(\.nodeID) == ["node2", "node2"])
        #expect(world.running("exempt").contains { $0.nodeID == "node1" })
    }

    @Test func tokenGetsTheRequiredRuntimeAndCannotRollBackToAWeakerOne() throws {
        var world = try mixedCluster()
        var policy = AccessPolicy(rules: [.init(kind: .any, access: .write, labels: ["team=red"])])
        policy.require = Isolation(runtime: "runsc")
        let token = AccessToken(id: "red", createdAt: world.now, name: "red", hash: "red", policy: policy)
        try world.commit { try $0.put(token) }
        try world.write("web", as: nil, labels: ["team": "red"])
        try world.write("web", as: "red") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        let service = try #require(world.snapshot.get(Service.self, "web"))
        #expect(service.spec.isolation == policy.require)
        let rules = ServiceRules(view: try AccessView(world.snapshot, tokenID: "red"))
        #expect(
            refusal { _ = try rules.rollBack(service, at: world.now) }.contains(
                "containers without martlet.runtime=runsc"))
        #expect(
            refusal { try world.write("web", as: "red", labels: ["martlet.runtime": "runc"]) }.contains("lacks admin"))
    }

    @Test(arguments: [
        ["martlet.usern": "auto"], ["martlet.userns": "true"], ["martlet.runtime": ""], ["martlet.deny.stack": "all"],
    ])
    func labelThatWouldHaveNoEffectIsRefused(labels: [String: String]) throws {
        var world = try mixedCluster()
        #expect(refusal { try world.write("web", as: nil, labels: labels) }.hasPrefix("the label martlet."))
    }
}
