import Model
import Platform
import Raft
import RaftSimulation
import Store

@testable import ControlAPI
@testable import Manager
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

extension ControlPlaneSimulation {
    /// The manager that plans.
    var leader: ManagerHost? {
        managers.filter { $0.life?.leading != nil }.max { ($0.life?.leading ?? 0) < ($1.life?.leading ?? 0) }
    }

    /// Makes a cluster, and disturbs it for 20, 30 or 40 s.
    func disturb() throws {
        for manager in managers { try manager.start() }
        try found()
        for node in nodes { try node.start() }
        note("the workload has \(kinds.map { "\($0)" }.joined(separator: ", "))")
        try deployWorkload()
        let end = elapsed + .seconds(20 + (seed &+ 1) / 2 % 3 * 10)
        while elapsed < end {
            if random.below(3) > 0 { command() } else { try befall() }
            if random.below(3) == 0 { try workloadCommand() }
            if kinds.contains(.backups), random.below(3) > 0 { dataCommand() }
            try run(for: .milliseconds(Int64(random.below(1_500))))
        }
    }

    /// Ends the faults, and judges what is left.
    func recover() throws {
        try heal()
        try wait(atMost: .seconds(120)) { taskOnDrainedNode() }
        try mend()
        try endSchedules()
        try waitForServices()
        if kinds.contains(.backups) { try exerciseData() }
        try loseNode()
        try judge()
    }

    /// Has the leader write something; users hear where that fails, and may try again.
    func write(_ what: String, _ body: @escaping @Sendable (inout Transaction) throws -> Void) {
        guard let host = leader, let manager = host.life?.manager else { return }
        let now = host.clock.wall
        Task { [self] in
            do {
                _ = try await manager.store.update(through: manager.proposer, at: now, body)
                note("done: \(what)")
            } catch { note("not done: \(what): \(error)") }
        }
    }

    private func found() throws {
        while state.snapshot.count(Node.self) == 0 {
            write("the cluster") { [nodes] transaction in
                let now = transaction.now
                try transaction.put(
                    Cluster(
                        id: "cluster", createdAt: now, spec: ClusterSpec(name: "default"), dataPathPort: 4789,
                        defaultAddressPool: ["10.0.0.0/8"], subnetSize: 24))
                try transaction.put(
                    Network(
                        id: "ingressnet", createdAt: now, name: "ingress",
                        ipam: .init(config: [.init(subnet: "10.255.0.0/16", gateway: "10.255.0.1")]), ingress: true))
                try transaction.put(Network(id: "appnet", createdAt: now, name: "app"))
                for host in nodes {
                    var node = Node(
                        id: host.id, createdAt: now, spec: NodeSpec(role: .worker),
                        description: TestCluster.description(host.id), status: NodeStatus(state: .unknown))
                    node.abilities = TestCluster.abilities
                    try transaction.put(node)
                }
            }
            try run(for: .seconds(1))
            if elapsed > .seconds(60) { return fail("no leader within a minute") }
        }
    }

    // MARK: The end

    private func heal() throws {
        note("everything works again")
        cuts = [:]
        network.repair()
        (network.lossPercent, network.slowPercent, network.repeatPercent) = (0, 0, 0)
        for host in managers {
            host.disk.operationsUntilStall = nil
            host.clock.error = .zero
            try host.start()
        }
        for host in nodes {
            host.clock.error = .zero
            host.endTrouble()
            try host.start()
        }
        try run(for: .seconds(15))
    }

    /// Names a task that is on a drained node, although it has no data there and is not reported as unable to move.
    private func taskOnDrainedNode() -> String? {
        let snapshot = state.snapshot
        for node in snapshot.all(Node.self) where node.isDrained {
            for task in snapshot.tasks(onNode: node.id)
            where task.desiredState <= .running && !task.status.state.isTerminal && !task.hasData {
                let main = task.mainTask.flatMap { snapshot.get(ClusterTask.self, $0.id) } ?? task
                if main.status.reason != .cannotMove { return "\(task.id) stays on \(node.id), which is drained" }
            }
        }
        return nil
    }

    /// Users mend what they broke.
    private func mend() throws {
        for _ in 0..<2 {
            write("all nodes are active") { transaction in
                for var node in transaction.snapshot.all(Node.self) where node.spec.availability != .active {
                    node.spec.availability = .active
                    try transaction.put(node)
                }
            }
            createMissingServices()
            for service in state.snapshot.all(Service.self)
            where service.spec.drillID == nil && Self.mended(service) != service.spec {
                apply(to: service, "as it should be") { rules, service, _ in
                    try rules.change(service, to: Self.mended(service))
                }
            }
            try run(for: .seconds(15))
        }
    }

    /// Waits until all is as it should be; the time is for updates that are under way.
    private func waitForServices() throws { try wait(atMost: .seconds(600)) { difference() } }

    /// A machine breaks down. Others take its tasks, apart from those with volumes, and it gives up what it had once it is back.
    private func loseNode() throws {
        let lost = nodes[Int(random.below(UInt64(nodes.count)))]
        note("\(lost.id) is lost")
        lost.beginTrouble()
        lost.stop(byPowerLoss: true)
        try run(for: .seconds(20))
        for service in state.snapshot.all(Service.self) {
            let waiting = state.snapshot.tasks(onNode: lost.id).count {
                $0.serviceID == service.id && $0.desiredState == .running && $0.hasData
            }
            let wanted = wantedTasks(of: service, nodes: nodes.count - 1) - waiting
            let running = state.snapshot.tasks(ofService: service.id).count {
                $0.desiredState == .running && $0.nodeID != lost.id && containers.running[$0.id] != nil
            }
            if running != wanted { fail("\(running) tasks of \(service.id) run without \(lost.id), not \(wanted)") }
        }
        lost.endTrouble()
        try lost.start()
        try run(for: .seconds(5))
    }

    /// Waits until all is as it should be and nothing changes any more, not even when the planners look at everything again.
    private func judge() throws {
        try waitForServices()
        let quiet = UInt64((ControlPlane.Limits.fullInterval + .seconds(5)).nanoseconds)
        let deadline = elapsed + .seconds(120)
        while time.now - lastChange < quiet, elapsed < deadline { try run(for: .seconds(5)) }
        if time.now - lastChange < quiet { fail("planning does not settle") }
        if let difference = difference() { fail(difference) }
        for milestone in kinds.flatMap(\.milestones) where milestones[milestone] == nil {
            fail("\(milestone) has not happened")
        }
        for host in nodes {
            let left = host.containers.taskIDs.subtracting(state.snapshot.tasks(onNode: host.id).map(\.id)).sorted()
            if !left.isEmpty { fail("\(host.id) keeps containers of removed tasks: \(left.joined(separator: " "))") }
        }
        try run(for: .zero)
    }
}

extension ClusterTask {
    /// Whether a volume keeps its slot on its node. Every image declares one here.
    fileprivate var hasData: Bool { slot != nil && (spec.hasLocalVolume || passesAnonymousVolumes) }
}
