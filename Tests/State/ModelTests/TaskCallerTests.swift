import Platform
import Testing

@testable import Model

@Suite struct TaskCallerTests {
    private func task(_ labels: [String: String], env: [String]? = nil) -> ClusterTask {
        let spec = ServiceSpec(
            name: "web", labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "i", env: env)))
        var template = spec.taskTemplate
        spec.addDiscovery(to: &template)
        var task = ClusterTask(
            id: "t1", createdAt: .zero, spec: template, serviceID: "s1", serviceName: "web", slot: 1, nodeID: "n1")
        task.labels = labels
        return task
    }

    private func node(_ id: String) -> Node {
        Node(
            id: id, createdAt: .zero, spec: NodeSpec(role: .worker),
            description: NodeDescription(
                hostname: id, platform: .init(architecture: nil, os: nil), resources: Resources(),
                engine: .init(engineVersion: "1")), status: NodeStatus(state: .down, address: "192.0.2.1"))
    }

    @Test(arguments: [[:], [Label.discovery.name: "false"]])
    func aServiceWithoutTheLabelStaysAsItIs(labels: [String: String]) {
        #expect(task(labels).spec == TaskSpec(containerSpec: ContainerSpec(image: "i")))
        #expect(TaskCaller(task(labels)) == nil)
    }

    @Test func theVariablesReplaceThoseOfTheService() {
        let task = task(
            [Label.discovery.name: "true", StackLabel.name: "shop"], env: ["CONSUL_HTTP_ADDR=old", "A=1"])
        #expect(
            task.spec.containerSpec?.env == [
                "A=1", "CONSUL_HTTP_ADDR=127.0.0.1:8500", "MARTLET_KEY_PREFIX=martlet/stacks/shop/",
            ])
    }

    @Test func prefixesOfOwnersNeverOverlap() {
        for name in ["", ".", "..", "shop/a"] { #expect(KeyOwner(stack: name, service: "web") == nil) }
        for owner in [KeyOwner.stack("shop"), .service("shop")] {
            #expect(KeyOwner(key: owner.prefix + "a/b") == owner)
        }
        #expect(KeyOwner(key: "martlet/stacks/shop") == nil && KeyOwner(key: "shop/a") == nil)
    }

    @Test func grantsNameKeysPrefixesAndServices() throws {
        let labels = [
            Label.discovery.name: "true", "martlet.discovery.keys.read": "one, tree/,flag-*",
            "martlet.discovery.services.write": "db",
        ]
        let policy = try #require(TaskCaller(task(labels))).policy
        let keys = ["one", "one2", "tree/a", "tree", "flag-a", "martlet/services/web/a", "martlet/services/web2/a"]
        #expect(
            keys.filter { policy.allows(.read, .key, key: $0, isSingle: true) }
                == ["one", "tree/a", "flag-a", "martlet/services/web/a"])
        #expect(keys.filter { policy.allows(.write, .key, key: $0, isSingle: true) } == ["martlet/services/web/a"])
        #expect(policy.allows(.write, .service, named: "db") && !policy.allows(.read, .service, named: "db2"))
    }

    @Test(arguments: ["martlet.discovery.keys.read", "martlet.discovery.services.read"])
    func aPolicyIncludesOnlyNarrowerRules(label: String) {
        let policy = AccessPolicy(rules: DiscoveryLabel.rules(in: [label: "one,tree/*"]))
        let wanted = ["one", "one*", "tree/a", "tree/a*", "tree*", "*"]
        #expect(
            wanted.filter { DiscoveryLabel.rules(in: [label: $0]).allSatisfy(policy.includes) }
                == ["one", "tree/a", "tree/a*"])
    }

    @Test func aNodeForwardsOnlyForItsOwnTasksUntilTheyExit() {
        var task = task([Label.discovery.name: "true"])
        let own = node("n1")
        task.desiredState = .shutdown
        #expect(TaskCaller(task, forwardedBy: own)?.owner == .service("web"))
        #expect(TaskCaller(task, forwardedBy: node("n2")) == nil)
        task.status.state = .shutdown
        #expect(TaskCaller(task, forwardedBy: own) == nil)
    }
}
