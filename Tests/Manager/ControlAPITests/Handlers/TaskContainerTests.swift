import HTTP
import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Manager
@testable import ManagerTestSupport
@testable import Planning

/// Which container a reference of a docker command means, and who may reach it.
@Suite(.timeLimit(.minutes(15))) struct TaskContainerTests {
    private func cluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNode("n2")
        try await cluster.addService("web", replicas: 2)
        try await cluster.addService("webshop")
        try await add("aaa1", "web", slot: 1, to: cluster, node: "n1", container: "c0ffee01", desired: .shutdown)
        try await add("aaa2", "web", slot: 1, to: cluster, node: "n2", container: "c0ffee02")
        try await add("bbb1", "web", slot: 2, to: cluster, node: "n1", container: "beef01")
        try await add("ccc1", "webshop", slot: 1, to: cluster, node: "n1", container: "dead01")
        try await add("ddd1", "late", slot: 1, to: cluster, node: "n1", container: nil)
        return cluster
    }

    private func add(
        _ id: String, _ service: String, slot: Int, to cluster: TestCluster, node: String, container: String?,
        desired: TaskState = .running
    ) async throws {
        try await cluster.addTask(
            id, service: service, node: node, state: container == nil ? .preparing : .running, desired: desired)
        try await cluster.change(ClusterTask.self, id) { task in
            task.slot = slot
            task.status.containerStatus = container.map { .init(containerID: $0) }
        }
    }

    @Test(arguments: [
        ("c0ffee01", "aaa1"), ("c0ffee02", "aaa2"), ("bee", "bbb1"), ("web.1", "aaa2"), ("/web.1", "aaa2"),
        ("web.2", "bbb1"), ("web.1.aaa1", "aaa1"), ("web.2.b", "bbb1"), ("webshop.1", "ccc1"),
    ]) func aReferenceMeansOneContainer(reference: String, task: String) async throws {
        let view = try AccessView(try await cluster().snapshot, tokenID: nil)
        let container = try view.container(reference, for: .write)
        #expect(container.taskID == task)
        #expect(container.nodeName == container.nodeID)
    }

    @Test func hostNameOfASlotMeansItsRunningContainerExceptInARemoval() async throws {
        let cluster = try await cluster()
        try await cluster.change(ClusterTask.self, "aaa2") { $0.changeData { $0.hostname = "c0ffee01" } }
        let view = try AccessView(cluster.snapshot, tokenID: nil)
        #expect(try view.container("c0ffee01", for: .read).taskID == "aaa2")
        #expect(try view.container("c0ffee01", for: .write, byAlias: false).taskID == "aaa1")
    }

    @Test(arguments: [
        // docker inspect goes on to the service and the task of that name.
        ("web", "No such container: web"), ("webshop", "No such container"), ("aaa1", "No such container"),
        ("c0ffee", "c0ffee matches 2 containers"), ("", "No such container"), ("/", "No such container"),
        ("we", "No such container: we"), ("web.", "No such container"), ("web.3", "No such container: web.3"),
        ("late.1", "No such container: task late.1.ddd1 has none yet, it is preparing"),
    ]) func otherReferencesAreRefused(reference: String, words: String) async throws {
        let view = try AccessView(try await cluster().snapshot, tokenID: nil)
        let error = #expect(throws: Refusal.self) { try view.container(reference, for: .read) }
        #expect(error?.description.contains(words) == true, "\(error?.description ?? "")")
    }

    /// Identity: what a token may not read does not exist for it.
    @Test func aTokenReachesTheContainersOfItsServices() async throws {
        let cluster = try await cluster()
        try await cluster.change(Service.self, "web") { $0.spec.labels = ["team": "red"] }
        let token = { (id: String, access: AccessPolicy.Access) in
            AccessToken(
                id: id, createdAt: start, name: id, hash: "x",
                policy: AccessPolicy(rules: [.init(kind: .container, access: access, labels: ["team=red"])]))
        }
        try await cluster.write { try $0.put(token("red", .write)) }
        try await cluster.write { try $0.put(token("looker", .read)) }
        let red = try AccessView(cluster.snapshot, tokenID: "red")
        #expect(try red.container("web.1", for: .write).taskID == "aaa2")
        #expect(throws: Refusal.self) { try red.container("webshop.1", for: .read) }
        let looker = try AccessView(cluster.snapshot, tokenID: "looker")
        #expect(try looker.container("web.1", for: .read).taskID == "aaa2")
        let error = #expect(throws: Refusal.self) { try looker.container("web.1", for: .write) }
        #expect(error?.code == .forbidden)
    }

    /// Identity: a service reaches no more than its author, and so does a command in its containers.
    @Test func labelsAloneOpenNoContainerThatReachesItsNode() async throws {
        let cluster = try await cluster()
        try await cluster.change(Service.self, "web") { $0.spec.labels = ["team": "red"] }
        try await cluster.change(ClusterTask.self, "aaa2") {
            $0.spec.containerSpec?.mounts = [Mount(type: .bind, source: "/", target: "/host")]
        }
        for (id, rules) in [
            ("red", [AccessPolicy.Rule(kind: .any, access: .write, labels: ["team=red"])]),
            ("boss", [.init(kind: .any, access: .admin, labels: ["team=red"])]),
        ] {
            let token = AccessToken(id: id, createdAt: start, name: id, hash: "x", policy: AccessPolicy(rules: rules))
            try await cluster.write { try $0.put(token) }
        }
        let red = try AccessView(cluster.snapshot, tokenID: "red")
        #expect(try red.container("web.1", for: .read).taskID == "aaa2")
        #expect(try red.container("web.2", for: .write).taskID == "bbb1")
        let error = #expect(throws: Refusal.self) { try red.container("web.1", for: .write) }
        #expect(error?.code == .forbidden)
        let boss = try AccessView(cluster.snapshot, tokenID: "boss")
        #expect(try boss.container("web.1", for: .write).taskID == "aaa2")
    }

    @Test func waitForAContainerEndsWhenItsTokenLosesTheRight() async throws {
        let cluster = try await cluster()
        try await cluster.change(Service.self, "web") { $0.spec.labels = ["team": "red"] }
        let token = AccessToken(
            id: "red", createdAt: start, name: "red", hash: "x",
            policy: AccessPolicy(rules: [.init(kind: .container, access: .write, labels: ["team=red"])]))
        try await cluster.write { try $0.put(token) }
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        let container = try manager.container("web.1", for: .write, tokenID: "red")
        // It runs up to its first wait before anything changes, and returns the service's labels at the end of the wait.
        let waiting = Task.immediate {
            await manager.untilUnreachable(container, for: .write, tokenID: "red")
            return cluster.snapshot.get(Service.self, "web")?.spec.labels
        }
        try await cluster.change(Service.self, "webshop") { $0.spec.labels = ["team": "blue"] }
        try await cluster.change(Service.self, "web") { $0.spec.labels = ["team": "blue"] }
        #expect(await waiting.value == ["team": "blue"])
        // It returns at once if the right is gone already.
        await manager.untilUnreachable(container, for: .write, tokenID: "red")
    }
}
