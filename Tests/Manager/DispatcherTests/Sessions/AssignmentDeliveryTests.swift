import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite struct AssignmentDeliveryTests {
    /// Two nodes, a network, and a service with a task on each: `t1` runs, `t2` is starting.
    private func cluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1", address: "192.0.2.1")
        try await cluster.addNode("n2", address: "192.0.2.2")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addService("web", replicas: 2, networks: ["app"])
        try await cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.3/24"])
        try await cluster.addTask("t2", node: "n2", state: .starting, addresses: ["app": "10.1.0.4/24"])
        return cluster
    }

    @Test func onlyAgentsOfALargeClusterAreToldToStandBy() {
        let managers = ["m1", "m2"].map { ManagerEndpoint(nodeID: $0, address: "192.0.2.9:2377") }
        let large = DispatchLimits.nodesWithoutStandby + 1
        var current = AssignmentDelivery(abilities: [])
        #expect(current.standby(at: managers, nodeCount: large - 1) == nil)
        #expect(current.standby(at: managers, nodeCount: large) == .standBy(managers))
        #expect(current.standby(at: managers, nodeCount: large) == nil)
        #expect(current.standby(at: [managers[0]], nodeCount: large) == .standBy([managers[0]]))
    }

    @Test func localPortIsMarkedAsLocal() async throws {
        let cluster = try await cluster()
        let port = { PortConfig(transport: .tcp, targetPort: 80, publishedPort: $0, publishMode: .ingress) }
        try await cluster.change(Service.self, "web") { service in
            service.endpoint.ports = [port(5432), port(8080)]
            service.spec.labels = [Label.localPorts.name: "5432"]
        }
        let plan = AssignmentPlan(cluster.snapshot)
        var agent = Agent("n1")
        try agent.hear(plan)
        #expect(agent.networks.publishedPorts.map(\.port) == [5432, 8080])
        #expect(agent.networks.publishedPorts.allSatisfy { ($0.isLocal == true) == ($0.port == 5432) })
    }

    @Test func portWithAddressesIsSentAndTheSitesAreSentOnce() async throws {
        let cluster = try await cluster()
        let port = { PortConfig(transport: .tcp, targetPort: 80, publishedPort: $0, publishMode: .ingress) }
        try await cluster.change(Service.self, "web") { service in
            service.endpoint.ports = [port(5432), port(8080)]
            service.spec.labels = [Label.portAddresses.name: "192.0.2.1:5432"]
        }
        let plan = AssignmentPlan(cluster.snapshot)
        var agent = Agent("n1")
        try agent.hear(plan)
        #expect(agent.networks.publishedPorts.map(\.port) == [5432, 8080])
        #expect(agent.delivery.sites(in: plan).count == 1)
        #expect(agent.delivery.sites(in: plan).isEmpty)
    }

    @Test func policyIsSentAtOnceAndClosesItsPortOnAgentsThatCannotEnforceIt() async throws {
        let cluster = try await cluster()
        try await cluster.change(Service.self, "web") {
            $0.endpoint.ports = [
                PortConfig(transport: .tcp, targetPort: 80, publishedPort: 8080, publishMode: .ingress)
            ]
        }
        var (lacking, able) = (Agent("n1", abilities: [.ipv6]), Agent("n1"))
        let first = AssignmentPlan(cluster.snapshot)
        try await cluster.change(Service.self, "web") { $0.spec.labels = ["martlet.allow.from": "none"] }
        let second = AssignmentPlan(cluster.snapshot, after: first)
        #expect(second.hasUrgentNews(since: first) && second.nodesWithOtherNetworks(than: first) == .all)
        for plan in [first, second] {
            try lacking.hear(plan)
            try able.hear(plan)
        }
        #expect(lacking.networks.policies == nil && lacking.networks.publishedPorts.isEmpty)
        #expect(able.networks.policies?.services.first?.isRestricted == true && able.networks.publishedPorts.count == 1)
    }

    @Test func encryptedNetworkFollowsTheKeysAndAddressesOfItsPeers() async throws {
        let cluster = try await cluster()
        try await cluster.change(Network.self, "app") { $0.options = ["encrypted": ""] }
        try await cluster.change(Node.self, "n2") { $0.description.tunnelEnd = TunnelEnd(publicKey: "k2", port: 1) }
        var able = Agent("n1")
        try able.hear(AssignmentPlan(cluster.snapshot))
        func app() -> OverlayNetwork? { able.networks.networks.first { $0.id == "app" } }
        #expect(app()?.isEncrypted == true && app()?.deviceVNI == 5000)
        #expect(app()?.encryptedPeers?.map(\.nodeID) == ["n2"])

        // Another key or address is followed.
        try await cluster.change(Node.self, "n2") { node in
            node.description.tunnelEnd = TunnelEnd(publicKey: "k3", port: 2)
            node.dataPathAddress = "192.0.2.3"
        }
        try able.hear(AssignmentPlan(cluster.snapshot))
        let peer = try #require(app()?.encryptedPeers?.first)
        #expect(peer.end == TunnelEnd(publicKey: "k3", port: 2) && peer.address == IPv4Address(192, 0, 2, 3))
    }

    /// Containers on other hosts would have IPv4 only.
    @Test func onlyAgentsWithIPv6AreToldOfANetworkThatHasIt() async throws {
        let cluster = try await cluster()
        try await cluster.change(Network.self, "app") { network in
            network.enableIPv6 = true
            network.ipam.config?.append(.init(subnet: "fd00:1::/64", gateway: "fd00:1::1"))
        }
        var (lacking, able) = (Agent("n1", abilities: [.bridgeFiltering]), Agent("n1"))
        try lacking.hear(AssignmentPlan(cluster.snapshot))
        #expect(lacking.networks.networks.filter { !$0.isIngress }.isEmpty)
        try able.hear(AssignmentPlan(cluster.snapshot))
        let app = try #require(able.networks.networks.first(where: { $0.id == "app" }))
        #expect("\(app.subnet)" == "10.1.0.0/24" && app.ipv6Subnet == IPv6Prefix("fd00:1::/64"))
    }

    /// An agent that holds what it was told.
    private struct Agent {
        let nodeID: String
        var delivery: AssignmentDelivery
        var tasks: [String: ClusterTask] = [:]
        var networks = NetworkState()
        var sequence: UInt64 = 0

        init(_ nodeID: String, abilities: [HostAbility] = TestCluster.abilities) {
            self.nodeID = nodeID
            delivery = AssignmentDelivery(abilities: abilities)
        }

        /// Takes what comes next; returns the messages, or nil if there is nothing to send now.
        @discardableResult
        mutating func hear(_ plan: AssignmentPlan, at now: Duration = .zero) throws -> [ManagerMessage]? {
            guard case .send(let messages) = delivery.next(plan, for: nodeID, at: now) else { return nil }
            for message in messages {
                switch message {
                case .assignments(let set):
                    sequence = set.sequence
                    tasks = Dictionary(uniqueKeysWithValues: set.tasks.map { ($0.id, $0) })
                    networks = set.completed(from: networks).networkState
                case .assignmentChanges(let changes):
                    #expect(changes.sequence == sequence + 1)
                    sequence = changes.sequence
                    if let changes = changes.unpacked.networkChanges {
                        networks = try #require(networks.applying(changes))
                    }
                    for task in changes.updatedTasks { tasks[task.id] = task }
                    for id in changes.removedTasks { tasks[id] = nil }
                case .files: continue
                default: Issue.record("\(message)")
                }
            }
            return messages
        }
    }

    private func changes(_ messages: [ManagerMessage]?) -> AssignmentChanges? {
        guard case .assignmentChanges(let changes)? = messages?.last else { return nil }
        return changes.unpacked
    }

    @Test func aStatusIsTheAgentsOwnWordAndSendsNothing() async throws {
        let cluster = try await cluster()
        var agent = Agent("n1")
        try agent.hear(AssignmentPlan(cluster.snapshot))
        try await cluster.change(ClusterTask.self, "t1") { $0.status.message = "still here" }
        #expect(try agent.hear(AssignmentPlan(cluster.snapshot)) == nil)
    }

    @Test func changesSayWhatIsNewAndWhatIsGone() async throws {
        let cluster = try await cluster()
        var agent = Agent("n1")
        try agent.hear(AssignmentPlan(cluster.snapshot))
        try await cluster.addTask("t5", node: "n1", state: .assigned)
        try await cluster.write { $0.delete(ClusterTask.self, "t1") }
        let first = try #require(changes(try agent.hear(AssignmentPlan(cluster.snapshot))))
        #expect(first.sequence == 2)
        #expect(first.updatedTasks.map(\.id) == ["t5"])
        #expect(first.removedTasks == ["t1"])
        #expect(first.networkChanges?.removedNetworks == ["app"])
        try await cluster.change(ClusterTask.self, "t5") { $0.desiredState = .shutdown }
        let second = try #require(changes(try agent.hear(AssignmentPlan(cluster.snapshot))))
        #expect(second.updatedTasks.map(\.desiredState) == [.shutdown])
        #expect(second.networkChanges == nil)
    }

    // MARK: What can wait

    @Test func moreCapacityWaitsForCompanyAndEverythingElseGoesAtOnce() async throws {
        let cluster = try await cluster()
        var agent = Agent("n1")
        var plan = AssignmentPlan(cluster.snapshot)
        try agent.hear(plan)
        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .running }
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        let pause = DispatchLimits.endpointPause * 2
        guard case .wait(let wait) = agent.delivery.next(plan, for: "n1", at: .milliseconds(5)) else {
            Issue.record("one more task of a service that is served does not wait")
            return
        }
        #expect(wait == pause - .milliseconds(5))
        #expect(try agent.hear(plan, at: .milliseconds(6)) == nil)
        agent.delivery.resume()
        #expect(changes(try agent.hear(plan, at: pause))?.networkChanges?.networks.first?.ready == ["t2"])

        // It leaves the balance right afterwards, and everybody hears of it.
        try await cluster.change(ClusterTask.self, "t2") { $0.desiredState = .shutdown }
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        #expect(changes(try agent.hear(plan, at: pause))?.networkChanges?.networks.first?.unready == ["t2"])
        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .shutdown }
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        #expect(try agent.hear(plan, at: pause) == nil, "the place of a task without traffic can wait")
        try await cluster.addTask("t3", node: "n2", state: .assigned, addresses: ["app": "10.1.0.5/24"])
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        let last = changes(try agent.hear(plan, at: pause))?.networkChanges?.networks.first
        #expect(last?.endpoints.map(\.taskID) == ["t3"])
        #expect(last?.removedEndpoints == ["t2"])
    }

    @Test func urgentNewsDuringAPauseStartsNoSecondTimer() async throws {
        let cluster = try await cluster()
        var (agent, plan) = (Agent("n1"), AssignmentPlan(cluster.snapshot))
        var timers = 0
        for id in ["t5", "t6", "t7"] {
            try await cluster.addTask(
                id, node: "n2", state: .starting, addresses: ["app": "10.1.0.\(id.dropFirst())/24"])
            plan = AssignmentPlan(cluster.snapshot, after: plan)
            #expect(try agent.hear(plan) != nil)
            try await cluster.change(ClusterTask.self, id) { $0.status.state = .running }
            plan = AssignmentPlan(cluster.snapshot, after: plan)
            if case .wait = agent.delivery.next(plan, for: "n1", at: .zero) { timers += 1 }
        }
        #expect(timers == 1)
        agent.delivery.resume()
        if case .wait = agent.delivery.next(plan, for: "n1", at: .zero) { timers += 1 }
        #expect(timers == 2, "a timer that ends early is followed by another")
    }

    @Test func theFirstTaskOfAServiceDoesNotWait() async throws {
        let cluster = try await cluster()
        try await cluster.change(ClusterTask.self, "t1") { $0.status.state = .starting }
        var agent = Agent("n1")
        var plan = AssignmentPlan(cluster.snapshot)
        try agent.hear(plan)
        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .running }
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        #expect(changes(try agent.hear(plan))?.networkChanges?.networks.first?.ready == ["t2"])
    }

    /// A thousand nodes that join would each have all others told of it.
    @Test func otherNodesOnTheIngressNetworkMatterOnceATaskIsThere() async throws {
        let cluster = try await cluster()
        func join(_ nodes: Int) async throws {
            try await cluster.change(Network.self, "ingressnet") { network in
                let places = (1...nodes).map { ("n\($0)", "10.255.0.\($0 + 1)/16") }
                network.nodeAddresses = Dictionary(uniqueKeysWithValues: places)
            }
        }
        try await join(2)
        var agent = Agent("n1")
        var plan = AssignmentPlan(cluster.snapshot)
        try agent.hear(plan)
        try await cluster.addNode("n3", address: "192.0.2.3")
        try await join(3)
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        #expect(try agent.hear(plan) == nil)
        #expect(agent.networks.networks.first { $0.isIngress }?.nodePeers.map(\.nodeID) == ["n2"])
        try await cluster.addTask("t9", node: "n2", state: .assigned, addresses: ["ingressnet": "10.255.0.9/16"])
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        try agent.hear(plan)
        #expect(agent.networks.networks.first { $0.isIngress }?.nodePeers.map(\.nodeID) == ["n2", "n3"])
        try await cluster.addNode("n4", address: "192.0.2.4")
        try await join(4)
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        try agent.hear(plan)
        #expect(agent.networks.networks.first { $0.isIngress }?.nodePeers.count == 3)
    }

    @Test func nodeKeepsItsAcquaintancesUntilANodeLeaves() async throws {
        let cluster = try await cluster()
        var (agent, plan) = (Agent("n1"), AssignmentPlan(cluster.snapshot))
        func peers(among numbers: [Int]) async throws -> [String]? {
            try await cluster.change(Network.self, "ingressnet") { network in
                network.nodeAddresses = Dictionary(
                    uniqueKeysWithValues: numbers.map { ("n\($0)", "10.255.0.\($0 + 1)/16") })
            }
            plan = AssignmentPlan(cluster.snapshot, after: plan)
            try agent.hear(plan)
            return agent.networks.networks.first { $0.isIngress }?.nodePeers.map(\.nodeID)
        }
        for number in 10...60 { try await cluster.addNode("n\(number)", address: "192.0.2.\(number)") }
        try await cluster.addTask("t9", node: "n2", state: .assigned, addresses: ["ingressnet": "10.255.0.99/16"])
        let first = try await peers(among: [1] + Array(20...60))
        #expect(first == (20..<52).map { "n\($0)" })
        #expect(try await peers(among: [1] + Array(10...60)) == first)
        #expect(try await peers(among: [1] + Array(10...59)) == (10..<42).map { "n\($0)" })
    }

    @Test func newLeaderSendsOnlyTheEndpointsThatHaveChanged() async throws {
        let cluster = try await cluster()
        try await cluster.addTask("t3", node: "n2", addresses: ["app": "10.1.0.5/24"])
        var agent = Agent("n1")
        try agent.hear(AssignmentPlan(cluster.snapshot))
        try await cluster.change(ClusterTask.self, "t2") { $0.status.state = .running }
        try await cluster.write { $0.delete(ClusterTask.self, "t3") }
        agent.delivery = AssignmentDelivery(abilities: TestCluster.abilities, held: agent.networks.endpointDigests)
        let plan = AssignmentPlan(cluster.snapshot)
        var sent: [String] = []
        for case .assignments(let set) in try agent.hear(plan) ?? [] {
            sent += set.networkState.networks.flatMap(\.endpoints).map(\.taskID)
        }
        #expect(sent == ["t2"])
        #expect(agent.networks == plan.assignment(of: "n1").networks.state)
    }

    // MARK: What was applied

    @Test func aStateIsAppliedWhenTheAgentSaysSoOrItIsNoneOfItsBusiness() async throws {
        let cluster = try await cluster()
        try await cluster.addNode("n3")
        var (concerned, other) = (Agent("n1"), Agent("n3"))
        var plan = AssignmentPlan(cluster.snapshot)
        #expect(!concerned.delivery.hasApplied(plan.revision))
        try concerned.hear(plan)
        try other.hear(plan)
        #expect(!concerned.delivery.hasApplied(plan.revision))
        concerned.delivery.acknowledge(plan.revision)
        other.delivery.acknowledge(plan.revision)
        #expect(concerned.delivery.hasApplied(plan.revision))
        try await cluster.change(ClusterTask.self, "t1") { $0.desiredState = .shutdown }
        plan = AssignmentPlan(cluster.snapshot, after: plan)
        #expect(!other.delivery.hasApplied(plan.revision), "nobody has looked whether it concerns the node")
        try concerned.hear(plan)
        #expect(try other.hear(plan) == nil)
        #expect(!concerned.delivery.hasApplied(plan.revision))
        #expect(other.delivery.hasApplied(plan.revision))
        concerned.delivery.acknowledge(plan.revision)
        #expect(concerned.delivery.hasApplied(plan.revision))
    }

    // MARK: Size

    /// After a restart of its daemon a node with 18 such tasks was told nothing: their list did not fit in a frame.
    @Test func largeTasksComeInSeveralMessages() async throws {
        let cluster = try await cluster()
        let ids = (10..<28).map { "large\($0)" }
        for id in ids {
            try await cluster.addTask(id, node: "n1")
            try await cluster.change(ClusterTask.self, id) {
                $0.spec.containerSpec?.env = ["A=" + String(repeating: "x", count: 1 << 20)]
            }
        }
        var agent = Agent("n1")
        let first = try #require(try agent.hear(AssignmentPlan(cluster.snapshot)))
        #expect(agent.tasks.keys.sorted() == ids + ["t1"])
        guard case .assignments(let set) = first.first else {
            Issue.record("\(first.count) messages")
            return
        }
        #expect((set.tasks.map(\.id) + (set.laterTasks ?? [])).sorted() == ids + ["t1"])
        for id in ids { try await cluster.change(ClusterTask.self, id) { $0.desiredState = .shutdown } }
        let second = try #require(try agent.hear(AssignmentPlan(cluster.snapshot)))
        #expect(agent.tasks.values.filter { $0.desiredState == .shutdown }.count == ids.count)
        for message in first + second {
            #expect(try JSON.encode(message).count < DispatchLimits.taskBytesPerMessage + 2 << 20)
        }
    }

    // MARK: All of it together

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func whateverHappensAnAgentEndsUpWithItsAssignment(_ seed: UInt64) async throws {
        let cluster = try await cluster()
        var random = SeededRandom(seed: seed)
        var agents = ["n1", "n2"].map { Agent($0) }
        var plan = AssignmentPlan(cluster.snapshot)
        var now: Duration = .zero
        let states: [TaskState] = [.assigned, .starting, .running, .running, .failed]
        for step in 0..<300 {
            let id = "task\(random.below(8))"
            if cluster.snapshot.get(ClusterTask.self, id) == nil {
                let node = random.chance(50) ? "n1" : "n2"
                try await cluster.addTask(
                    id, node: node, state: .assigned, addresses: ["app": "10.1.0.\(10 + random.below(90))/24"])
            } else if random.chance(15) {
                try await cluster.write { $0.delete(ClusterTask.self, id) }
            } else {
                let state = random.pick(states) ?? .running
                let desired: TaskState = random.chance(30) ? .shutdown : .running
                try await cluster.change(ClusterTask.self, id) { task in
                    task.status.state = state
                    task.desiredState = desired
                }
            }
            if random.chance(5) { try await cluster.change(Network.self, "app") { $0.options["x"] = "\(step)" } }
            if random.chance(50) { now += .milliseconds(random.below(100)) }
            plan = AssignmentPlan(cluster.snapshot, after: plan)
            for index in agents.indices where random.chance(60) {
                if random.chance(5) {
                    agents[index].delivery = AssignmentDelivery(
                        abilities: TestCluster.abilities, held: agents[index].networks.endpointDigests)
                }
                agents[index].delivery.resume()
                try agents[index].hear(plan, at: now)
            }
        }
        for var agent in agents {
            agent.delivery.resume()
            try agent.hear(plan, at: now + DispatchLimits.networkInterval)
            let assignment = AssignmentPlan(cluster.snapshot).assignment(of: agent.nodeID)
            #expect(agent.tasks.keys.sorted() == assignment.tasks.map(\.id))
            #expect(assignment.tasks.allSatisfy { agent.tasks[$0.id]?.desiredState == $0.desiredState })
            #expect(agent.networks.networks == assignment.networks.state.networks)
        }
    }
}
