import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// A plan takes over most of the one before it, and only some nodes look at it. Neither may change what nodes are told.
@Suite(.timeLimit(.minutes(10))) struct NetworkEndpointsTests {
    private static let nodes = ["n1", "n2", "n3", "n4"]

    private func cluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        for (index, id) in Self.nodes.enumerated() { try await cluster.addNode(id, address: "192.0.2.\(index + 1)") }
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addNetwork("other", subnet: "10.2.0.0/24", vni: 5001)
        try await cluster.addService("web", networks: ["app"])
        try await cluster.addService("db", networks: ["other"])
        try await cluster.addService("side")
        return cluster
    }

    private func change(_ cluster: TestCluster, step: Int, _ random: inout Seeded) async throws {
        func one<Value>(of values: [Value]) -> Value { values[Int(random.next() % UInt64(values.count))] }
        let (id, node, flag) = ("t\(one(of: Array(1...8)))", one(of: Self.nodes), one(of: [true, false]))
        switch one(of: Array(0...16)) {
        case 0, 1, 2:
            let (service, network, subnet) = one(of: [("web", "app", 1), ("db", "other", 2)])
            var addresses = [network: "10.\(subnet).0.\(step % 250 + 2)/24"]
            if one(of: Array(0...3)) == 0 { addresses["ingressnet"] = "10.255.1.\(step % 250 + 2)/16" }
            try await cluster.addTask(id, service: service, node: node, addresses: addresses)
        case 3: try await cluster.write { $0.delete(ClusterTask.self, id) }
        case 4:
            let state = one(of: [TaskState.starting, .running, .failed])
            try await cluster.change(ClusterTask.self, id) { $0.status.state = state }
        case 5: try await cluster.change(ClusterTask.self, id) { $0.desiredState = flag ? .running : .shutdown }
        case 6:
            let silent = step % 4 == 0 ? NodeMark.daemonSilent : .down(hostAnswers: step % 3 > 0)
            let mark = flag ? NodeMark.ready : silent
            try await cluster.change(Node.self, node) { mark.apply(to: &$0.status) }
        case 7: try await cluster.change(Node.self, node) { $0.dataPathAddress = "192.0.2.\(step % 250 + 1)" }
        case 8:
            try await cluster.change(Service.self, "web") {
                $0.serving = flag ? ServingVersions(from: ObjectVersion(index: .max)) : nil
            }
        case 9: try await cluster.change(Service.self, "side") { $0.spec.labels = flag ? ["martlet.group": "db"] : nil }
        case 10:
            guard let main = cluster.snapshot.get(ClusterTask.self, id) else { return }
            try await cluster.addTask("side-\(id)", service: "side", node: node, state: flag ? .running : .starting)
            try await cluster.change(ClusterTask.self, "side-\(id)") { $0.join(main) }
        case 11 where flag: try await cluster.addNetwork("other", subnet: "10.2.0.0/24", vni: 5001)
        case 11: try await cluster.write { $0.delete(Network.self, "other") }
        case 12 where flag: try await cluster.addNode("n4", address: "192.0.2.4")
        case 12: try await cluster.write { $0.delete(Node.self, "n4") }
        case 13:
            let network = flag ? "app" : "other"
            try await cluster.change(Service.self, one(of: ["web", "db"])) {
                $0.spec.taskTemplate.networks = [.init(target: network)]
                $0.endpoint.virtualIPs = [.init(networkID: network, address: "10.1.0.\(step % 250 + 2)/24")]
            }
        case 14: try await cluster.change(Network.self, "app") { $0.options = flag ? ["encrypted": ""] : [:] }
        case 15:
            try await cluster.change(Node.self, node) {
                $0.description.tunnelEnd = TunnelEnd(publicKey: "k\(step)", port: 1)
            }
        default:
            try await cluster.change(Network.self, "ingressnet") { network in
                network.nodeAddresses = network.nodeAddresses ?? [:]
                network.nodeAddresses?[node] = flag ? "10.255.0.\(step % 250 + 2)/16" : nil
            }
        }
    }

    @Test(arguments: [false, true])
    func taskOfADownNodeGetsRequestsOnlyAsTheLastOneOnALiveHost(hostAnswers: Bool) async throws {
        let cluster = try await cluster()
        var endpoints: NetworkEndpoints?
        func ready() -> [String] {
            let next = NetworkEndpoints(cluster.snapshot, after: endpoints)
            endpoints = next
            return next["app"].filter(\.isReady).map(\.taskID)
        }
        try await cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.2/24"])
        #expect(ready() == ["t1"])
        try await cluster.change(Node.self, "n1") { NodeMark.down(hostAnswers: hostAnswers).apply(to: &$0.status) }
        let last = hostAnswers ? ["t1"] : []
        #expect(ready() == last)
        #expect(endpoints?.lostAddresses(on: "app") == nil)

        try await cluster.addTask("t2", node: "n2", state: .starting, addresses: ["app": "10.1.0.3/24"])
        try await cluster.change(ClusterTask.self, "t2") { $0.replaces = "t1" }
        #expect(ready() == last)
        #expect(endpoints?.lostAddresses(on: "app") == (hostAnswers ? nil : [IPv4Address(10, 1, 0, 2)]))
        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .running }
        #expect(ready() == ["t2"])
        try await cluster.change(ClusterTask.self, "t2") { $0.status.isUnhealthy = true }
        #expect(ready() == last)
    }

    @Test(arguments: [NodeMark.daemonSilent, .down(hostAnswers: true), .down(hostAnswers: false)], [false, true])
    func taskThatNoDaemonCanStopGetsRequestsUntilItsSuccessorIsReady(mark: NodeMark, hasVolume: Bool) async throws {
        let cluster = try await cluster()
        var endpoints: NetworkEndpoints?
        func ready() -> [String] {
            let next = NetworkEndpoints(cluster.snapshot, after: endpoints)
            endpoints = next
            return next["app"].filter(\.isReady).map(\.taskID)
        }
        try await cluster.addTask("t1", node: "n1", desired: .shutdown, addresses: ["app": "10.1.0.2/24"])
        try await cluster.change(ClusterTask.self, "t1") {
            // The volume has been released. The directory is a share.
            $0.spec.containerSpec?.mounts = [
                Mount(type: hasVolume ? .volume : .bind, source: hasVolume ? "data" : "/share", target: "/data")
            ]
        }
        let node = try #require(cluster.snapshot.get(Node.self, "n1"))
        let share = ClusterVolume(NodeVolume(folder: "/share", .shared), on: node, state: .present, at: start)
        try await cluster.write { try $0.put(share) }
        try await cluster.addTask("t2", node: "n2", state: .ready, desired: .ready, addresses: ["app": "10.1.0.3/24"])
        #expect(ready() == [])
        try await cluster.change(Node.self, "n1") { mark.apply(to: &$0.status) }
        #expect(ready() == (hasVolume || mark == .down(hostAnswers: false) ? [] : ["t1"]))

        try await cluster.change(Node.self, "n1") { NodeMark.ready.apply(to: &$0.status) }
        #expect(ready() == [])
        try await cluster.change(Node.self, "n1") { mark.apply(to: &$0.status) }
        try await cluster.change(ClusterTask.self, "t2") { ($0.status.state, $0.desiredState) = (.running, .running) }
        #expect(ready() == ["t2"])
    }

    @Test(arguments: [3, 30]) func workFollowsTheChangeInAClusterOfAnySize(size: Int) async throws {
        let cluster = try await cluster()
        for number in 10..<10 + size {
            let id = "x\(number)"
            try await cluster.addNode(id)
            try await cluster.addNetwork(id, subnet: "10.\(number).0.0/24", vni: UInt32(6000 + number))
            try await cluster.addTask(id, node: id, addresses: [id: "10.\(number).0.2/24"])
        }
        let first = AssignmentPlan(cluster.snapshot)
        try await cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.2/24"])
        try await cluster.addTask("t2", node: "n2", state: .starting, addresses: ["app": "10.1.0.3/24"])
        let placed = AssignmentPlan(cluster.snapshot, after: first)
        #expect(placed.networks.examined == ["app"])
        let sent = ["n1", "n2"].flatMap { id -> [SharedNetworkChanges] in
            let told = first.assignment(of: id).networks
            return placed.assignment(of: id).networks.changes(since: told)?.sharedNetworks ?? []
        }
        #expect(sent.count == 2 && sent.first === sent.last, "both nodes get one encoding")

        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .running }
        try await cluster.addTask("t3", node: "n3", addresses: ["other": "10.2.0.2/24"])
        let started = AssignmentPlan(cluster.snapshot, after: placed)
        #expect(started.nodesWithOtherNetworks(than: placed) == .some(["n1", "n2", "n3"]))
        #expect(started.nodesWithOtherNetworks(than: placed, onlyUrgent: true) == .some(["n3"]))

        try await cluster.addNode("n5")
        #expect(AssignmentPlan(cluster.snapshot, after: started).networks.examined == ["ingressnet"])
    }

    @Test(arguments: [1, 2, 3]) func nodesEndWithWhatAFreshPlanSays(seed: UInt64) async throws {
        var random = Seeded(seed)
        let cluster = try await cluster()
        var plan = AssignmentPlan(cluster.snapshot)
        var assignments = Self.nodes.map { plan.assignment(of: $0) }
        var told = assignments.map(\.networks)
        var held = told.map(\.state)
        for step in 0..<425 {
            let (before, former) = (cluster.snapshot, plan)
            try await change(cluster, step: step, &random)
            plan = AssignmentPlan(cluster.snapshot, after: former)
            let fresh = AssignmentPlan(cluster.snapshot)
            #expect(plan.leaving == fresh.leaving, "seed \(seed), step \(step)")
            for (index, id) in Self.nodes.enumerated() {
                var isWoken = before.taskSet(onNode: id).stamp != cluster.snapshot.taskSet(onNode: id).stamp
                switch plan.nodesWithOtherNetworks(than: former) {
                case .all: isWoken = true
                case .some(let ids): isWoken = isWoken || ids.contains(id)
                }
                let assignment = plan.assignment(of: id, after: assignments[index])
                #expect(assignment.needs == TaskNeeds(assignment.all))
                if step % 3 == 0 { assignments[index] = assignment }
                let networks = assignment.networks
                if isWoken, !networks.says(told[index]) {
                    let message = AssignmentChanges(sequence: 1, networkChanges: networks.changes(since: told[index]))
                    held[index] = try #require(message.unpacked.networkChanges.flatMap(held[index].applying))
                    told[index] = networks
                }
                let wanted = fresh.assignment(of: id).networks.state.networks
                #expect(held[index].networks == wanted, "seed \(seed), step \(step), \(id)")
                #expect(networks.size == wanted.reduce(0) { $0 + $1.endpoints.count + $1.nodePeers.count })
            }
        }
    }
}
