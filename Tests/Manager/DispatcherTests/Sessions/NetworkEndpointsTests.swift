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
        switch one(of: Array(0...11)) {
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
        case 6: try await cluster.change(Node.self, node) { $0.status.state = flag ? .ready : .down }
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
        default:
            try await cluster.change(Network.self, "ingressnet") { network in
                network.nodeAddresses = network.nodeAddresses ?? [:]
                network.nodeAddresses?[node] = flag ? "10.255.0.\(step % 250 + 2)/16" : nil
            }
        }
    }

    @Test(arguments: [1, 2, 3]) func nodesEndWithWhatAFreshPlanSays(seed: UInt64) async throws {
        var random = Seeded(seed)
        let cluster = try await cluster()
        var plan = AssignmentPlan(cluster.snapshot)
        var told = Self.nodes.map { plan.assignment(of: $0).networks }
        var held = told.map(\.state)
        for step in 0..<300 {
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
                let networks = plan.assignment(of: id).networks
                if isWoken, !networks.says(told[index]) {
                    held[index] = try #require(
                        networks.changes(since: told[index], packs: false).flatMap(held[index].applying))
                    told[index] = networks
                }
                let wanted = fresh.assignment(of: id).networks.state.networks
                #expect(held[index].networks == wanted, "seed \(seed), step \(step), \(id)")
                #expect(networks.size == wanted.reduce(0) { $0 + $1.endpoints.count + $1.nodePeers.count })
            }
        }
    }
}
