import DockerAPI
import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite struct AssignmentPlanTests {
    /// Two nodes, a network, a service with a task on each.
    private func cluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1", address: "192.0.2.1")
        try await cluster.addNode("n2", address: "192.0.2.2")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addNetwork("other", subnet: "10.2.0.0/24", vni: 5001)
        try await cluster.addService("web", replicas: 2, networks: ["app"])
        try await cluster.change(Service.self, "web") {
            $0.endpoint.virtualIPs = [.init(networkID: "app", address: "10.1.0.2/24")]
        }
        try await cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.3/24"])
        try await cluster.addTask("t2", node: "n2", addresses: ["app": "10.1.0.4/24"])
        return cluster
    }

    private func assignment(_ cluster: TestCluster, _ node: String) -> AssignmentPlan.Assignment {
        AssignmentPlan(cluster.snapshot).assignment(of: node)
    }

    private func network(_ id: String, _ assignment: AssignmentPlan.Assignment) -> OverlayNetwork? {
        assignment.networks.state.networks.first { $0.id == id }
    }

    @Test func aNodeGetsItsTasksAndTheirNetworksAlone() async throws {
        let cluster = try await cluster()
        try await cluster.addNode("n3", address: "192.0.2.3")
        let first = assignment(cluster, "n1")
        #expect(first.tasks.map(\.id) == ["t1"])
        #expect(first.networks.state.networks.map(\.id) == ["app", "ingressnet"])
        #expect(first.networks.revision == cluster.snapshot.revision)
        let app = try #require(network("app", first))
        #expect(app.endpoints.map(\.taskID) == ["t1", "t2"])
        #expect(app.endpoints.map { "\($0.tunnelAddress)" } == ["192.0.2.1", "192.0.2.2"])
        #expect(app.services.map(\.name) == ["web"])
        #expect(app.services.first?.address == IPv4Address("10.1.0.2"))
        #expect(app.details?.isAttachable == false)
        let third = assignment(cluster, "n3")
        #expect(third.tasks.isEmpty)
        #expect(third.networks.state.networks.map(\.id) == ["ingressnet"])
    }

    @Test func aTaskWithoutAPlaceIsNobodys() async throws {
        let cluster = try await cluster()
        try await cluster.addTask("t3", node: nil, state: .pending, addresses: ["app": "10.1.0.5/24"])
        try await cluster.addTask("t4", node: "n1", state: .pending, addresses: ["app": "10.1.0.6/24"])
        let first = assignment(cluster, "n1")
        #expect(first.tasks.map(\.id) == ["t1"])
        #expect(network("app", first)?.endpoints.map(\.taskID) == ["t1", "t2"])
    }

    @Test func anUnhealthyTaskTakesNoRequests() async throws {
        let cluster = try await cluster()
        try await cluster.change(ClusterTask.self, "t2") { $0.status.isUnhealthy = true }
        let app = try #require(network("app", assignment(cluster, "n1")))
        #expect(app.endpoints.map(\.isReady) == [true, false])
    }

    struct Readiness: Sendable {
        let state: TaskState
        let desired: TaskState
        let node: NodeState
        /// Nil: no endpoint at all.
        let isReady: Bool?
    }

    static let readiness = [
        Readiness(state: .running, desired: .running, node: .ready, isReady: true),
        Readiness(state: .running, desired: .running, node: .unknown, isReady: true),
        Readiness(state: .running, desired: .running, node: .down, isReady: false),
        Readiness(state: .running, desired: .shutdown, node: .ready, isReady: false),
        Readiness(state: .running, desired: .remove, node: .ready, isReady: false),
        Readiness(state: .starting, desired: .running, node: .ready, isReady: false),
        Readiness(state: .ready, desired: .ready, node: .ready, isReady: false),
        Readiness(state: .assigned, desired: .running, node: .ready, isReady: false),
        Readiness(state: .pending, desired: .running, node: .ready, isReady: nil),
        Readiness(state: .failed, desired: .running, node: .ready, isReady: nil),
        Readiness(state: .orphaned, desired: .shutdown, node: .ready, isReady: nil),
    ]

    @Test(arguments: readiness) func onlyWhatRunsAndShouldTakesTraffic(_ example: Readiness) async throws {
        let cluster = try await cluster()
        try await cluster.change(Node.self, "n2") { $0.status.state = example.node }
        try await cluster.change(ClusterTask.self, "t2") { task in
            task.status.state = example.state
            task.desiredState = example.desired
        }
        let endpoint = network("app", assignment(cluster, "n1"))?.endpoints.first { $0.taskID == "t2" }
        #expect(endpoint?.isReady == example.isReady)
    }

    @Test func publishedPortsAreOpenEverywhereOrWhereTheTaskIs() async throws {
        let cluster = try await cluster()
        let ingress = PortConfig(targetPort: 80, publishedPort: 8080, publishMode: .ingress)
        let host = PortConfig(transport: .udp, targetPort: 53, publishedPort: 5353, publishMode: .host)
        try await cluster.change(Service.self, "web") { $0.endpoint.ports = [ingress, host] }
        try await cluster.change(ClusterTask.self, "t1") { $0.ports = [ingress, host] }
        #expect(assignment(cluster, "n1").networks.publishedPorts.map(\.port) == [8080, 5353])
        #expect(assignment(cluster, "n1").networks.publishedPorts.map(\.hostTaskID) == [nil, "t1"])
        #expect(assignment(cluster, "n2").networks.publishedPorts.map(\.port) == [8080])
        try await cluster.change(ClusterTask.self, "t1") { $0.desiredState = .shutdown }
        #expect(assignment(cluster, "n1").networks.publishedPorts.map(\.port) == [8080])
    }

    @Test func allNodesAreToldOfClientAddressesAndSpreadPorts() async throws {
        let cluster = try await cluster()
        try await cluster.change(Service.self, "web") {
            $0.endpoint.ports = [PortConfig(targetPort: 80, publishedPort: 8080)]
        }
        let before = AssignmentPlan(cluster.snapshot)
        let plain = try #require(before.assignment(of: "n2").networks.publishedPorts.first)
        #expect(plain.keepsClientAddress == nil && plain.isSpread == nil)
        try await cluster.change(Cluster.self, "cluster") { $0.keepsClientAddresses = true }
        try await cluster.change(Service.self, "web") { $0.spec.labels = [Label.spreadPorts.name: "true"] }
        let after = AssignmentPlan(cluster.snapshot, after: before)
        #expect(after.nodesWithOtherNetworks(than: before) == .all)
        let port = try #require(after.assignment(of: "n2").networks.publishedPorts.first)
        #expect(port.keepsClientAddress == true && port.isSpread == true)
    }

    @Test func onlyMoreCapacityIsNoUrgentNews() async throws {
        let cluster = try await cluster()
        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .starting }
        var plan = AssignmentPlan(cluster.snapshot)
        var former = plan
        func isUrgent(_ change: (inout ClusterTask) -> Void) async throws -> Bool {
            try await cluster.change(ClusterTask.self, "t2", change)
            let next = AssignmentPlan(cluster.snapshot, after: plan)
            defer { plan = next }
            return next.hasUrgentNews(since: plan)
        }
        #expect(try await !isUrgent { $0.status.message = "soon" })
        #expect(plan.nodesWithOtherNetworks(than: former) == .none)
        former = plan
        #expect(try await !isUrgent { $0.status.state = .running })
        #expect(plan.nodesWithOtherNetworks(than: former) == .some(["n1", "n2"]))
        #expect(try await isUrgent { $0.desiredState = .shutdown })
        try await cluster.addNetwork("new", subnet: "10.9.0.0/24", vni: 5009)
        #expect(AssignmentPlan(cluster.snapshot, after: plan).hasUrgentNews(since: plan))
    }

    @Test func peersOfTheIngressNetworkAreTheOtherNodes() async throws {
        let cluster = try await cluster()
        try await cluster.change(Network.self, "ingressnet") {
            $0.nodeAddresses = ["n1": "10.255.0.2/16", "n2": "10.255.0.3/16", "gone": "10.255.0.4/16"]
        }
        let ingress = try #require(network("ingressnet", assignment(cluster, "n1")))
        #expect(ingress.nodeAddress == IPv4Address("10.255.0.2"))
        #expect(ingress.nodePeers.map(\.nodeID) == ["n2"])
    }

    /// All of ten thousand nodes would each be told of all others.
    @Test func aNodeWithoutTasksOnTheIngressNetworkKnowsSomeOthers() async throws {
        let cluster = try await cluster()
        let ids = (10..<60).map { "n\($0)" }
        for id in ids { try await cluster.addNode(id, address: "192.0.2.\(id.dropFirst())") }
        try await cluster.change(Network.self, "ingressnet") { network in
            let places = ids.map { ($0, "10.255.0.\($0.dropFirst())/16") }
            network.nodeAddresses = Dictionary(uniqueKeysWithValues: places)
        }
        func peers(_ id: String) throws -> [String] {
            try #require(network("ingressnet", assignment(cluster, id))).nodePeers.map(\.nodeID)
        }
        #expect(try peers("n10") == (11..<43).map { "n\($0)" })
        #expect(try peers("n50") == (10..<33).map { "n\($0)" } + (51..<60).map { "n\($0)" })
        try await cluster.addTask("t9", node: "n50", state: .assigned, addresses: ["ingressnet": "10.255.0.99/16"])
        #expect(try peers("n50") == ids.filter { $0 != "n50" }, "it answers requests that came in on any of them")
        #expect(try peers("n10").count == 32)
    }

    // MARK: Secrets and configs

    @Test func aNodeGetsWhatItsOwnTasksUseAlone() async throws {
        let cluster = try await cluster()
        try await cluster.addSecret("s1", "one")
        try await cluster.addSecret("s2", "two")
        try await cluster.addSecret("unused", "three")
        try await cluster.addConfig("c1", "four")
        try await cluster.use(secrets: ["s1"], configs: ["c1"], in: "t1")
        try await cluster.use(secrets: ["s2", "gone"], configs: ["c1"], in: "t2")
        #expect(assignment(cluster, "n1").files == ["c1", "s1"])
        #expect(assignment(cluster, "n2").files == ["c1", "s2"])
        // A task that ended needs nothing any more, one that is only asked to end does.
        try await cluster.change(ClusterTask.self, "t1") { $0.desiredState = .shutdown }
        #expect(assignment(cluster, "n1").files == ["c1", "s1"])
        let before = assignment(cluster, "n1")
        try await cluster.change(ClusterTask.self, "t1") { $0.status.state = .shutdown }
        #expect(assignment(cluster, "n1").files.isEmpty)
        let changes = assignment(cluster, "n1").taskChanges(since: before, sequence: 2)
        #expect(changes.removedFiles == ["c1", "s1"])
        #expect(assignment(cluster, "n2").files == ["c1", "s2"])
    }

    /// A login at the registry reaches the nodes that run the service, and goes with it.
    @Test func nodesOfAServiceGetItsLogin() async throws {
        let cluster = try await cluster()
        try await cluster.addService("other")
        try await cluster.addTask("t3", service: "other", node: "n2")
        let first = RegistryCredentials(username: "ann", password: "secret")
        try await cluster.write { try $0.keep(first, of: "other") }
        #expect(assignment(cluster, "n1").files.isEmpty)
        let file = try #require(assignment(cluster, "n2").files.first)
        let sent = AssignmentPlan(cluster.snapshot).messages(with: [file]).flatMap(\.self)
        #expect(sent.map(\.content.bytes) == [Array(first.headerValue.utf8)])
        try await cluster.write { try $0.keep(first, of: "other") }
        #expect(assignment(cluster, "n2").files == [file], "it is the same")
        try await cluster.write { try $0.keep(RegistryCredentials(username: "ann", password: "new"), of: "other") }
        #expect(assignment(cluster, "n2").files.count == 1 && assignment(cluster, "n2").files != [file])
        try await cluster.write { transaction in
            try transaction.get(Service.self, "other").map { try transaction.remove($0) }
        }
        #expect(cluster.snapshot.all(ServiceLogin.self).isEmpty && assignment(cluster, "n2").files.isEmpty)
    }

    @Test func filesGoInMessagesOfABoundedSize() async throws {
        let cluster = try await cluster()
        let ids = (10..<20).map { "s\($0)" }
        for id in ids { try await cluster.addSecret(id, String(repeating: "x", count: 400 << 10)) }
        let messages = AssignmentPlan(cluster.snapshot).messages(with: ids)
        #expect(messages.flatMap { $0 }.map(\.id) == ids)
        for message in messages {
            #expect(message.reduce(0) { $0 + $1.content.bytes.count } <= DispatchLimits.fileBytesPerMessage)
        }
        #expect(AssignmentPlan(cluster.snapshot).messages(with: []).isEmpty)
    }

    // MARK: Leaving

    @Test func aHeldTaskIsOutOfTheBalanceAndNotToldYet() async throws {
        let cluster = try await cluster()
        try await cluster.change(ClusterTask.self, "t1") { $0.desiredState = .shutdown }
        let plan = AssignmentPlan(cluster.snapshot)
        #expect(plan.leaving == ["t1"])
        let held = plan.assignment(of: "n1", holding: plan.leaving)
        #expect(held.tasks.map(\.desiredState) == [.running])
        #expect(network("app", held)?.endpoints.map(\.isReady) == [false, true])
        #expect(plan.assignment(of: "n1").tasks.map(\.desiredState) == [.shutdown])
        try await cluster.write { $0.delete(Service.self, "web") }
        #expect(AssignmentPlan(cluster.snapshot).leaving.isEmpty, "nobody comes to a service that is gone")
    }
}
